package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What the console shows is current, or labeled as out of date. */
@Tag("gate")
@ExtendWith(ConsoleExtension.class)
class StaleDataIT {

  private static final String ROWS = ".key-list tbody tr";

  @Test
  void longListsAndSearchesFollowChanges(Browser browser, ConsoleCluster cluster) {
    cluster.putMany("/followed/", 150);
    browser.open(cluster.url(0), "keys?prefix=/followed/");
    browser.click("mc-key-list .list-end button");
    browser.find(ROWS + ":nth-child(150)");
    cluster.put("/followed/99", "changed");
    browser.awaitText(ROWS + ":nth-child(150)", "changed");

    browser.type("[type=search]", "/99");
    browser.awaitText("mc-key-list", "1 found");
    deleteFolder(cluster, "/followed");
    browser.awaitText("mc-key-list", "No matching keys");
  }

  @Test
  void aSearchOfManyKeysSaysThatItIsOutOfDate(Browser browser, ConsoleCluster cluster) {
    cluster.putMany("/scanned/" + "long-name-".repeat(14), 1100);
    browser.open(cluster.url(0), "keys?prefix=/scanned/&q=-109");
    browser.awaitText("mc-key-list", "11 found", "name-1099");
    JsonObject header =
        cluster.rpc("kv/put", JsonClient.key("/scanned/unrelated")).getJsonObject("header");
    browser.awaitText(".page-header", "Current revision: " + header.getString("revision"));
    assertThat(browser.count(".stale")).isZero();
    deleteFolder(cluster, "/scanned");
    browser.awaitText(".stale", "Out of date");
    browser.checkAccessibility();
    browser.press("Refresh");
    browser.awaitText("mc-key-list", "No matching keys");
    browser.awaitGone(".stale");
  }

  @Test
  void aTimelineOrListThatFailsToLoadSaysSoAndRetries(Browser browser, ConsoleCluster cluster) {
    cluster.put("/namespaces/retry/services/pay/a", "{\"Addr\":\"h:1\"}");
    browser.open(cluster.url(0), "nowhere");
    browser.loseResponses("/changes");
    browser.script("location.hash = '#/services?namespace=retry'");
    browser.awaitText("mc-timeline", "Earlier changes could not be loaded");
    assertThat(browser.text("mc-timeline")).doesNotContain("No recent changes");
    browser.releaseResponses();
    browser.awaitText("mc-timeline", "h:1 of pay registered");
    browser.awaitGone(".stale");

    browser.open(cluster.url(0), "nowhere");
    browser.loseResponses("/instances");
    browser.script("location.hash = '#/services?namespace=retry'");
    browser.awaitText(".instances", "not responding");
    browser.releaseResponses();
    browser.awaitText(".instances", "h:1");
  }

  @Test
  void quotasThatFailToLoadSaySo(Browser browser, ConsoleCluster cluster) {
    browser.open(cluster.url(0), "nowhere");
    browser.loseResponses("/quotas");
    browser.press("Overview");
    browser.awaitText("main", "The usage of the quotas is unknown", "not responding");
    browser.releaseResponses();
    browser.awaitNoText("main", "not responding");
  }

  @Test
  void gapsAndPermissionChangesAreAnnounced(Browser browser) {
    browser.allowFailedRequests();
    try (ConsoleCluster cluster = ConsoleCluster.start(1)) {
      cluster.put("/ann/note", "hers");
      cluster.enableAuth("/ann/");
      browser.open(cluster.url(0), "keys?prefix=/ann/");
      browser.logIn("ann");
      browser.awaitText(".changes", "hers");
      browser.press("Pause");
      cluster.put("/ann/missed", "");
      cluster.put("/other", "");
      JsonObject last = cluster.rpc("kv/put", JsonClient.key("/other")).getJsonObject("header");
      cluster.rpc("kv/compaction", JsonObject.of("revision", last.getString("revision")));
      browser.press("Resume");
      browser.awaitText(".changes li:first-child", "skipped");

      JsonObject revoke = JsonObject.of("name", "ann", "role", "ann");
      cluster.rpc("auth/user/revoke", revoke);
      browser.awaitText(".toast", "Your permissions have changed");
      browser.awaitText(".keys-main", "No keys visible to you", "permission to read");
      browser.script("location.hash = '#/keys?key=/ann/note'");
      browser.awaitText(".keys-main", "Permission denied");
      cluster.rpc("auth/user/grant", JsonObject.of("user", "ann", "role", "ann"));
      browser.awaitText("pre.value", "hers");

      browser.press("Log out");
      browser.find("mc-login");
      assertThat(browser.text(".toast")).isEmpty();
      assertThat(browser.script("return location.hash")).isEqualTo("#/keys");
    }
  }

  @Test
  void withoutAQuorumPagesAndBackupsSayThatTheyMayBeStale(Browser browser) {
    browser.allowFailedRequests();
    try (ConsoleCluster cluster = ConsoleCluster.start(2)) {
      long lease = cluster.grant(600);
      cluster.put("/lock/" + Long.toHexString(lease), "", lease);
      cluster.put("/key", "value");
      browser.open(cluster.url(0), "keys?key=/key");
      browser.awaitText("pre.value", "value");
      cluster.kill(1);
      browser.awaitText(".connection", "has no leader", "may be out of date");
      browser.press("Edit");
      browser.type("textarea", "new");
      browser.press("Save");
      browser.find(".editor-notes .notice");
      assertThat(browser.text(".editor-notes")).containsAnyOf("Outcome unknown", "No leader");
      browser.press("Cancel");
      browser.press("Discard");

      browser.press("Leases");
      browser.awaitText("main", "may be out of date", "expiry times are unavailable", "Holder");
      browser.click(".lease-lists tbody a");
      browser.awaitText(".place-facts", "Unknown", "1 key");

      browser.press("Cluster");
      browser.press("Download backup");
      browser.awaitText("dialog", "The backup may be stale");
      browser.press("Cancel");
    }
  }

  private static void deleteFolder(ConsoleCluster cluster, String name) {
    JsonObject range = JsonClient.key(name + "/").put("range_end", JsonClient.base64(name + "0"));
    cluster.rpc("kv/deleterange", range);
  }
}
