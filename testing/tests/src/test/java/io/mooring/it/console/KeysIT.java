package io.mooring.it.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Base64;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.Keys;

/** The page Keys. In the keys and values of these tests, each character is a byte. */
@Tag("gate")
@ExtendWith(ConsoleExtension.class)
class KeysIT {

  private static final String TREE = "[role=tree]";
  private static final String FOCUSED = "[role=treeitem]:focus";

  @Test
  void theTreeFollowsChangesAndTheKeyboard(Browser browser, ConsoleCluster cluster) {
    put(cluster, "tree/a/1", "first");
    put(cluster, "tree/b", "{\"n\":1}");
    browser.open(cluster.url(0), "keys?prefix=tree/");
    browser.awaitText(".key-list", "a/1", "first");
    put(cluster, "tree/c", "a Needle");
    browser.awaitText(".changes .fresh", "Created", "a Needle");
    browser.awaitText("[aria-selected=true]", "tree/", "3");
    browser.awaitText(".place", "3 keys");
    browser.checkAccessibility();

    browser.find("[aria-selected=true]").sendKeys(Keys.ARROW_DOWN, Keys.ARROW_RIGHT);
    browser.awaitText("[aria-level='3']", "1");
    browser.find(FOCUSED).sendKeys(Keys.ARROW_RIGHT, Keys.ENTER);
    browser.awaitText("pre.value", "first");
    browser.find(FOCUSED).sendKeys(Keys.ARROW_LEFT, Keys.ARROW_LEFT, "b", Keys.ENTER);
    browser.awaitText("pre.value", "\"n\": 1");
    browser.awaitGone("[aria-level='3']");

    browser.type("[type=search]", "needle");
    browser.awaitText(".keys-main", "No matching keys");
    browser.click("[type=checkbox]");
    browser.awaitText(".key-list", "tree/c");
  }

  @Test
  void aScanShowsWhatUsesTheSpaceAndCanBeCanceled(Browser browser, ConsoleCluster cluster) {
    put(cluster, "space/many/1", "1");
    put(cluster, "space/many/2", "2");
    put(cluster, "space/<img src=x>/a", "x".repeat(340 << 10));
    put(cluster, "space/<img src=x>/a", "x".repeat(120 << 10));
    browser.open(cluster.url(0), "keys?prefix=space/");
    browser.holdResponses("usage");
    browser.press("Measure");
    browser.awaitText("mc-key-usage", "Scanning");
    browser.awaitHeldResponse();
    browser.press("Cancel scan");
    browser.releaseResponses();
    browser.awaitText("mc-key-usage", "Find out which");

    browser.press("Measure");
    browser.awaitText("mc-key-usage tbody tr:first-child", "<img src=x>/", "120", "340");
    browser.awaitText("mc-key-usage", "Total keys: 3");
    browser.checkAccessibility();
    browser.click("mc-key-usage tbody tr:last-child a");
    browser.awaitText(".place", "many/", "2 keys");

    cluster.putMany("space/many/more-", 100);
    browser.press("Measure");
    browser.awaitText("mc-key-usage tbody tr:last-child", "All others");
    assertThat(
            browser.text("mc-key-usage td:nth-child(2)").lines().mapToInt(Integer::parseInt).sum())
        .isEqualTo(102);
  }

  @Test
  void markupAndBinaryBytesAreShownAsTextAndEditedWhole(Browser browser, ConsoleCluster cluster) {
    String key = "odd//<img src=x>\377\0";
    put(cluster, key, "\377\0<b>");
    put(cluster, "odd/", "<script>document.title='run'</script>");
    browser.open(cluster.url(0), "keys?prefix=odd/");
    browser.awaitText(".key-list", "<img src=x>\\xff\\x00", "<script>");
    assertThat(browser.script("return document.querySelector('main :is(img, script, b)')"))
        .isNull();

    browser.click(".key-list tr:last-child a");
    browser.awaitText("pre.value", "ff 00 3c 62 3e");
    browser.press("Edit");
    browser.press("Text");
    browser.awaitText(".editor", "not valid UTF-8");
    browser.find("textarea").sendKeys(" f");
    browser.press("Save");
    browser.awaitText(".editor", "Odd number of hex digits");
    browser.find("textarea").sendKeys("e");
    save(browser);
    assertThat(value(cluster, key)).isEqualTo("\377\0<b>\376");
  }

  @Test
  void aSaveKeepsLineEndsNumbersAndTheLease(Browser browser, ConsoleCluster cluster) {
    long lease = cluster.grant(600);
    String json = "{\"id\":12345678901234567890,\"id\":1.0,\"s\":\"\\u0041\\\"}\"}\r\n";
    cluster.put("exact", json, lease);
    browser.open(cluster.url(0), "keys?key=exact");
    browser.awaitText("pre.value", "12345678901234567890", "1.0");
    browser.press("Edit");
    browser.find("textarea").sendKeys("x");
    browser.press("Save");
    browser.awaitText(".editor", "Invalid JSON");
    browser.find("textarea").sendKeys(Keys.BACK_SPACE);
    browser.press("Indent");
    save(browser);
    assertThat(value(cluster, "exact"))
        .isEqualTo(
            "{\r\n  \"id\": 12345678901234567890,\r\n  \"id\": 1.0,\r\n"
                + "  \"s\": \"\\u0041\\\"}\"\r\n}");
    assertThat(entries(cluster, "exact").getJsonObject(0).getString("lease"))
        .isEqualTo(Long.toString(lease));
    browser.press("Delete");
    browser.awaitText("dialog", "cannot be undone");
    browser.press("Cancel");

    browser.open(cluster.url(0), "keys?new=1");
    browser.type("[name=key]", "exact");
    browser.press("Create");
    browser.awaitText(".editor", "already exists", "remains attached to its lease");
    browser.click(".editor .danger");
    browser.awaitText(".toast", "Saved. The key remains attached to its lease");
  }

  @Test
  void aMegabyteIsEditedAndCompared(Browser browser, ConsoleCluster cluster) {
    String large = ("0123456789abcde".repeat(17) + "\n").repeat(4096);
    put(cluster, "large", large);
    browser.open(cluster.url(0), "keys?key=large");
    browser.awaitText(".place-facts", "MiB");
    browser.press("Edit");
    browser.find("textarea").sendKeys("!");
    save(browser);
    assertThat(value(cluster, "large").equals(large + "!")).isTrue();
    browser.press("History");
    browser.awaitText(".diff .added", "!");
  }

  @Test
  void aConflictKeepsTheText(Browser browser, ConsoleCluster cluster) {
    put(cluster, "conflict", "old");
    browser.open(cluster.url(0), "keys?key=conflict");
    browser.press("Edit");
    browser.type("textarea", "mine");
    long theirs = put(cluster, "conflict", "theirs");
    browser.awaitText(".editor", "modified after you started editing"); // this moves the button
    browser.press("Save");
    browser.awaitText(".editor", "Not saved: this key was modified", "theirs");
    assertThat(value(cluster, "conflict")).isEqualTo("theirs");
    browser.checkAccessibility();

    long again = put(cluster, "conflict", "theirs again");
    browser.press("Overwrite revision " + theirs);
    browser.awaitText(".diff", "theirs again");
    browser.press("Overwrite revision " + again);
    browser.awaitText("pre.value", "mine");
    assertThat(value(cluster, "conflict")).isEqualTo("mine");
  }

  @Test
  void keysAreCreatedDeletedAndRestored(Browser browser, ConsoleCluster cluster) {
    put(cluster, "life/other", "");
    put(cluster, "life0", "beside");
    browser.open(cluster.url(0), "keys?prefix=life/");
    browser.press("New key");
    browser.type("[name=key]", "life/\\x01");
    browser.type("textarea", "born");
    browser.press("Create");
    browser.awaitText("pre.value", "born");
    String born = entries(cluster, "life/\1").getJsonObject(0).getString("mod_revision");

    browser.press("Delete");
    browser.awaitText("dialog", "Delete this key?");
    assertThat(value(cluster, "life/\1")).isEqualTo("born");
    browser.click("dialog .primary");
    browser.awaitText(".keys-main", "This key does not exist");
    browser.press("History");
    browser.awaitText(".history", "Deleted", "Created", "born");
    browser.press("Restore");
    browser.click("dialog .primary");
    browser.awaitText(".history .present", "born");
    browser.checkAccessibility();

    browser.click(".path a");
    browser.press("Delete all");
    browser.press("Delete 2 keys");
    browser.awaitText(".keys-main", "No keys found");
    assertThat(entries(cluster, "life/other")).isEmpty();
    assertThat(value(cluster, "life0")).isEqualTo("beside");

    browser.press("Earlier revisions");
    browser.type(".revision-bar [type=number]", born);
    browser.awaitText(".key-list", "born", "other");
    browser.awaitText(TREE, "life/");
  }

  @Test
  void keysAndLeasesStayInTheSelectedNamespace(Browser browser, ConsoleCluster cluster) {
    String key = "/config/scoped/a.txt";
    String root = "/namespaces/keys-only";
    long lease = cluster.grant(600);
    cluster.put(key, "of default", lease);
    cluster.put(root + key, "of the team", lease);
    cluster.put("/config/scoped/unrelated", "", cluster.grant(600));
    browser.open(cluster.url(0), "keys?namespace=keys-only&key=" + key);
    browser.awaitText("pre.value", "of the team");
    browser.press("Edit");
    browser.type("textarea", "edited");
    save(browser);
    browser.press("New key");
    browser.type("[name=key]", "/scoped-new");
    browser.awaitText(".editor-name", "Stored as " + root + "/scoped-new");
    browser.checkAccessibility();
    browser.press("Create");
    browser.awaitText(TREE, "config/", "scoped-new");
    assertThat(browser.text(TREE)).doesNotContain("namespaces/", "unrelated");
    assertThat(cluster.get(root + key)).isEqualTo("edited");
    assertThat(cluster.get("/scoped-new")).isNull();

    browser.press("Leases");
    browser.awaitText(".stats", "With keys in this namespace");
    assertThat(browser.count(".lease-lists tbody tr")).isOne();
    browser.press(Long.toHexString(lease));
    browser.press(key);
    browser.awaitText("pre.value", "of default");
    browser.press("/");
    browser.press("Delete all");
    browser.awaitText("dialog", "This includes every other namespace");
    browser.press("Cancel");

    browser.press("Overview");
    browser.click(".namespaces option[value=keys-only]");
    browser.awaitText("main", "No services yet", "Healthy");
  }

  @Test
  void aKeyThatKeepsChangingCanBeInspectedAndDeleted(Browser browser, ConsoleCluster cluster) {
    put(cluster, "busy", "inspected");
    put(cluster, "busy", "second");
    browser.open(cluster.url(0), "keys?key=busy&tab=history");
    browser.click(".history li:nth-child(2) button");
    browser.awaitText(".history-details .added", "inspected");
    for (int i = 1; i <= 31; i++) {
      put(cluster, "busy", "rewrite " + i);
    }
    browser.awaitText(".history .present", "rewrite 31");
    browser.awaitText(".history-details .added", "inspected");

    browser.press("Delete");
    browser.awaitText("dialog", "You can restore it");
    put(cluster, "busy", "unseen");
    browser.press("Delete");
    browser.awaitText("dialog", "Not deleted: this key was modified");
    assertThat(value(cluster, "busy")).isEqualTo("unseen");
    put(cluster, "busy", "unseen again");
    browser.press("Delete anyway");
    browser.awaitText(".toast", "Deleted");
    assertThat(entries(cluster, "busy")).isEmpty();
  }

  @Test
  void aUserWithFewRightsSeesItsOwnKeysAndLeases(Browser browser) {
    try (ConsoleCluster cluster = ConsoleCluster.start(1)) {
      long own = cluster.grant(600);
      cluster.put("/ann/note", "hers", own);
      cluster.put("/hidden/key", "secret", cluster.grant(600));
      long compacted = put(cluster, "/ann/motto", "old");
      put(cluster, "/ann/motto", "new");
      cluster.rpc("kv/compaction", JsonObject.of("revision", compacted));
      browser.allowFailedRequests();
      browser.open(cluster.url(0), "keys?key=/ann/motto");
      browser.press("Edit");
      browser.type("textarea", "unsaved");
      cluster.enableAuth("/ann/");
      browser.logIn("ann");
      assertThat(browser.find("textarea").getDomProperty("value")).isEqualTo("unsaved");
      browser.press("All keys");
      browser.awaitText(".notice", "Unsaved changes");
      browser.checkAccessibility();
      browser.click(".notice a");
      assertThat(browser.find("textarea").getDomProperty("value")).isEqualTo("unsaved");
      browser.press("Log out");
      browser.awaitText("dialog", "discards your unsaved changes to 1 key: /ann/motto");
      browser.press("Discard and log out");
      browser.logIn("ann");
      browser.awaitText(TREE, "ann/", "note");
      browser.awaitText(".keys-main", "2 keys visible to you", "hers");
      assertThat(browser.text("main")).doesNotContain("hidden", "secret");

      browser.script("location.hash = '#/keys?key=/ann/motto&tab=history'");
      browser.awaitText(".history-end", "History before revision", "has been compacted");
      browser.script("location.hash = '#/keys?key=/hidden/key'");
      browser.awaitText(".keys-main", "Permission denied");
      browser.script("location.hash = '#/leases'");
      browser.awaitText(".lease-lists", Long.toHexString(own), "/ann/note");
      assertThat(browser.text("main")).contains("keys visible to you").doesNotContain("hidden");

      browser.script("location.hash = '#/keys?prefix=/ann/&new=1'");
      browser.awaitText(".editor-writable", "User ann can write keys under /ann/");
      browser.type("textarea", "private");
      cluster.rpc("auth/user/changepw", JsonObject.of("name", "ann", "password", "ann"));
      browser.find("dialog.again[open]");
      browser.logIn("bob");
      browser.awaitGone(".editor");
      browser.script("location.hash = '#/keys?prefix=/ann/&new=1'");
      assertThat(browser.find("textarea").getDomProperty("value")).isEmpty();
    }
  }

  private static void save(Browser browser) {
    browser.press("Save");
    browser.awaitGone(".editor");
  }

  /** Returns the revision of the put. */
  private static long put(ConsoleCluster cluster, String key, String value) {
    JsonObject reply =
        cluster.rpc("kv/put", JsonObject.of("key", bytes(key), "value", bytes(value)));
    return Long.parseLong(reply.getJsonObject("header").getString("revision"));
  }

  private static String value(ConsoleCluster cluster, String key) {
    String value = entries(cluster, key).getJsonObject(0).getString("value");
    return new String(Base64.getDecoder().decode(value), ISO_8859_1);
  }

  private static JsonArray entries(ConsoleCluster cluster, String key) {
    return cluster
        .rpc("kv/range", JsonObject.of("key", bytes(key)))
        .getJsonArray("kvs", new JsonArray());
  }

  private static String bytes(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(ISO_8859_1));
  }
}
