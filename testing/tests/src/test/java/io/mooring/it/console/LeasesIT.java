package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.BlockingClient;
import io.mooring.client.DistributedLock;
import io.mooring.client.MooringClient;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The page of leases, locks and elections, on a follower, which must ask the leader for times. */
@Tag("gate")
@ExtendWith(ConsoleExtension.class)
class LeasesIT {

  @Test
  void theNextCandidateLeadsAfterARevocation(Browser browser, ConsoleCluster cluster) {
    long north = cluster.grant(7000);
    long south = cluster.grant(3000);
    cluster.rpc(
        "election/campaign",
        JsonObject.of(
            "name", bytes("/vote/boss"), "lease", "" + north, "value", bytes("<b>north")));
    cluster.put("/vote/boss/" + Long.toHexString(south), "south", south);
    browser.open(follower(cluster), "leases?prefix=/vote/");
    browser.awaitText(".queue", "/vote/boss", "Election", "south");
    browser.awaitText(".queue li:first-child", "Leader", "<b>north", "min");
    browser.awaitText("tbody tr:first-child", Long.toHexString(south), "min");
    browser.checkAccessibility();

    browser.click("tbody tr:last-child a");
    browser.awaitText(".lease-keys", "/vote/boss/" + Long.toHexString(north));
    browser.press("Revoke");
    browser.awaitText("dialog", "1 key");
    assertThat(ttl(cluster, north)).isPositive();
    browser.allowFailedRequests(); // the page may just be asking for the lease
    browser.click("dialog .primary");
    browser.awaitGone("mc-lease");
    browser.type("[type=search]", "/vote/");
    browser.awaitText(".queue li:first-child", "Leader", "south");
    assertThat(ttl(cluster, north)).isEqualTo(-1);
  }

  @Test
  void aSemaphoreOfTheJavaClientIsOneQueue(Browser browser, ConsoleCluster cluster) {
    try (MooringClient client = MooringClient.connect(cluster.url(0))) {
      BlockingClient store = client.blocking();
      DistributedLock exports = client.semaphore("/permits/exports", 2);
      long first = store.acquire(exports).token();
      store.acquire(exports);
      var _ = exports.acquire();
      browser.open(follower(cluster), "leases?prefix=/permits/");
      browser.awaitText(".queue li:nth-child(3)", "Waiting");
      browser.click(".queue h3 a");
      browser.awaitText("tbody tr:first-child", "Holder", Long.toString(first));
      browser.type(".permits input", "2");
      browser.awaitText("tbody tr:nth-child(2)", "Holder");
      browser.awaitText("tbody tr:nth-child(3)", "Waiting");
    }
  }

  @Test
  void locksWhoseNamesEndInANumberAreSeparate(Browser browser, ConsoleCluster cluster) {
    long seven = cluster.grant(600);
    long eight = cluster.grant(600);
    cluster.put("/locks/order/7/" + Long.toHexString(seven), "", seven);
    cluster.put("/locks/order/8/" + Long.toHexString(eight), "", eight);
    browser.open(cluster.url(0), "leases?prefix=/locks/order/");
    browser.awaitText(".queues", "/locks/order/7", "/locks/order/8");
    assertThat(browser.text(".queues")).doesNotContain("Waiting");
    browser.checkAccessibility();
    browser.click(".lease-lists [type=checkbox]");
    browser.awaitText(".queue li:last-child", "Waiting", Long.toHexString(eight));

    browser.open(cluster.url(0), "leases?prefix=/locks/order/8&numbers=requests");
    browser.awaitText(".queue li:first-child", "Holder", Long.toHexString(eight));
    assertThat(browser.text(".queues")).doesNotContain("Waiting");

    browser.type("[type=search]", "/locks/none");
    browser.awaitText(".lease-lists", "No matching locks or elections", "No matching leases");

    browser.type("[type=search]", Long.toString(eight));
    browser.press("Open lease " + Long.toHexString(eight));
    browser.awaitText(".lease-keys", "/locks/order/8/");

    browser.allowFailedRequests();
    browser.script("location.hash = '#/leases?lease=-1a'");
    browser.awaitText("main", "Lease not found");
  }

  private static String follower(ConsoleCluster cluster) {
    return cluster.url((cluster.leader() + 1) % 3);
  }

  private static long ttl(ConsoleCluster cluster, long lease) {
    JsonObject reply = cluster.rpc("lease/timetolive", JsonObject.of("ID", Long.toString(lease)));
    return Long.parseLong(reply.getString("TTL"));
  }

  private static String bytes(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }
}
