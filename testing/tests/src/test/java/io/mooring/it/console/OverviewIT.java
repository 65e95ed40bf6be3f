package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The first page, on a cluster that is well and on one that is not. */
@Tag("gate")
@ExtendWith(ConsoleExtension.class)
class OverviewIT {

  private static final String MEMBERS = "[aria-label=Members] tbody";
  private static final String BANNERS = "return document.querySelectorAll('.notice').length";

  @Test
  void aFollowerShowsTheWholeCluster(Browser browser, ConsoleCluster cluster) {
    String markup = "!<img src=x onerror=alert(1)>"; // sorts before the services of other tests
    JsonObject instance = JsonObject.of("id", "1", "name", markup, "Addr", "10.0.0.1:80");
    cluster.put(
        "/services/" + markup + "/1",
        instance.put("endpoints", List.of("http://10.0.0.1:80")).encode());

    cluster.put("/mooring/quotas/prefixes//services/" + markup, "{\"keys\":1}");

    browser.visit(cluster.url((cluster.leader() + 1) % 3) + "/");
    browser.awaitText("[aria-label=Quotas]", "prefix /services/" + markup, "100%", "1 / 1");
    browser.awaitText(".verdict", "Needs attention");
    browser.awaitText(".notice", markup + " has used 100% of its key limit", "are rejected");
    cluster.put("/mooring/quotas/prefixes//services/" + markup, "{\"keys\":2}");
    browser.awaitText(
        ".verdict", "Healthy", "3 of 3 voting members are up. The cluster can tolerate 1 failure");
    browser.awaitText(MEMBERS, "lmdb", "rocksdb", "memory", "Leader");
    browser.awaitText(".tiles", markup, "1 up");
    browser.find("mc-chart canvas");
    Object baselines =
        browser.script(
            """
            document.querySelector('.summary .hint').append(' that wraps'.repeat(9));
            const numbers = [...document.querySelectorAll('.summary .value')];
            return new Set(numbers.map(number => number.getBoundingClientRect().top)).size;
            """);
    assertThat(baselines).as("the numbers line up, however long a hint is").isEqualTo(1L);
    browser.checkAccessibility();

    browser.click(".tiles a");
    browser.awaitText("mc-services-page", markup, "10.0.0.1:80");
    cluster.rpc(
        "kv/deleterange", JsonObject.of("key", JsonClient.base64("/services/" + markup + "/1")));
  }

  @Test
  void theChartsShowRatesAndQuantilesOfAllMembers(Browser browser, ConsoleCluster cluster) {
    browser.open(cluster.url(0), "overview");
    Object points =
        browser.script(
            """
            const {History} = await import('./pages/overview/traffic.js');
            const took = (fast, slow) =>
                ({bounds: [1, 3], counts: [fast, slow, 0], seconds: fast + 3 * slow});
            const member = (id, uptimeSeconds, fast, slow) => ({id, uptimeSeconds,
                traffic: {reads: took(0, 0), writes: took(fast, slow), renewals: 0, failed: 0}});
            const history = new History();
            history.add([member('a', 10, 500, 0), member('b', 50, 0, 7)], 100);
            history.add([member('a', 12, 598, 0), member('b', 52, 0, 9)], 102);
            history.add([member('a', 14, 600, 0), member('b', 1, 0, 0)], 104); // b has restarted
            history.add([member('a', 74, 999, 0)], 164); // the tab was hidden
            return history.points.map(p =>
                [p.time, p.writes, p.writeMean, p.writeP99, p.readMean].join());
            """);
    assertThat(points).isEqualTo(List.of("102,50,1.04,2,", "104,25,1,0.99,", "164,,,,"));

    Object recalled =
        browser.script(
            """
            const {History} = await import('./pages/overview/traffic.js');
            const took = n => ({bounds: [1], counts: [n, 0], seconds: n});
            const member = (rate, ages) => ({samples: ages.map(ageSeconds => ({ageSeconds,
                uptimeSeconds: 99 - ageSeconds, traffic: {reads: took(0),
                writes: took(rate * (99 - ageSeconds)), renewals: 0, failed: 0}}))});
            const history = new History();
            history.recall(
                {steady: member(10, [27, 22, 17, 12, 7, 2]), frozen: member(0, [31, 26, 1])}, 100);
            return history.points.map(p => `${p.time}:${p.writes}`).join(' ');
            """);
    assertThat(recalled).isEqualTo("70:0 75:10 80:10 85:10 90:10 95:10");
  }

  @Test
  void theAdviceBeginsWithWhatTakesTheSpace(Browser browser, ConsoleCluster cluster) {
    browser.open(cluster.url(0), "overview");
    Object found =
        browser.script(
            """
            const {findings} = await import('./pages/overview/health.js');
            const {render} = await import('lit');
            const MiB = 1024 ** 2;
            const judge = (figures, alarms = []) => findings({alarms,
                tolerance: {voters: 1, up: 1, quorum: 1}, members: [{id: 'a', name: 'm',
                leader: true, reachable: true, state: 'up', diskFull: false, diskSize: 2048 * MiB,
                quota: 512 * MiB, quotaUsed: 39, dbSize: MiB, ...figures}]}).map(finding => {
              const text = document.createElement('p');
              render(finding.advice, text);
              return `${finding.title}. ${text.textContent}`.replaceAll(/\\s+/g, ' ');
            })[0] ?? '';
            return [
              judge({diskFree: 231 * MiB}),
              judge({diskFree: 231 * MiB, dbSize: 1500 * MiB}),
              judge({diskFree: 900 * MiB, quotaUsed: 512 * MiB}, [{member: 'a', type: 'NOSPACE'}]),
              judge({diskFree: 100_000 * MiB, diskSize: 1_000_000 * MiB})];
            """);
    List<String> advice = ((List<?>) found).stream().map(String::valueOf).toList();
    assertThat(advice.get(0))
        .contains("m is running out of disk space", "231 MiB of 2 GiB free", "Remove other files")
        .doesNotContain("delete keys");
    assertThat(advice.get(1)).contains("Expand the disk, or delete keys");
    assertThat(advice.get(2)).contains("512 MiB of its quota", "mooring compact");
    assertThat(advice.get(3)).isEmpty();
  }

  @Test
  void aLossOfQuorumIsOneFinding(Browser browser, ConsoleCluster cluster) {
    browser.open(cluster.url(0), "overview");
    Object titles =
        browser.script(
            """
            const {findings} = await import('./pages/overview/health.js');
            const dangers = ['low-tolerance', 'unknown-setting'].map(id => ({id, title: id}));
            const down = name => ({id: name, name, reachable: false, state: 'down'});
            const self = {id: 'a', name: 'a', reachable: true, state: 'up', dangers};
            return findings({alarms: [], leaderlessSeconds: 20,
                tolerance: {voters: 3, up: 1, quorum: 2}, members: [self, down('b'), down('c')]})
                .map(finding => finding.title.split(':')[0]);
            """);
    assertThat(titles).isEqualTo(List.of("Quorum lost", "unknown-setting"));
  }

  @Test
  void anAlarmOfSeveralMembersIsOneFinding(Browser browser, ConsoleCluster cluster) {
    browser.open(cluster.url(0), "overview");
    Object titles =
        browser.script(
            """
            const {findings} = await import('./pages/overview/health.js');
            const ids = ['a', 'b'];
            return findings({alarms: ids.map(member => ({member, type: 'NOSPACE'})),
                tolerance: {voters: 2, up: 2, quorum: 2},
                members: ids.map(id => ({id, reachable: true, leader: id === 'a'}))})
                .map(finding => finding.title);
            """);
    assertThat(titles).isEqualTo(List.of("Alarm NOSPACE: a and b are out of space"));
  }

  @Test
  void itReportsAnAlarmAKilledLeaderAndTheLossOfItsOwnMember(Browser browser) {
    browser.allowFailedRequests();
    try (ConsoleCluster cluster = ConsoleCluster.start(3)) {
      int leader = cluster.leader();
      int follower = (leader + 1) % 3;
      browser.open(cluster.url(leader), "overview");
      browser.awaitText(".verdict", "Healthy");

      cluster.kill(leader);
      browser.awaitText(".connection", "Lost connection to", "Open this page on");
      browser.awaitText(".verdict", "Unknown");
      browser.checkAccessibility();
      cluster.restart(leader);
      browser.awaitText(".verdict", "Healthy");
      browser.awaitNoText(".connection", "Lost connection");

      String id = Long.toUnsignedString(cluster.servers().memberId(follower));
      JsonObject alarm = JsonObject.of("action", "ACTIVATE", "memberID", id, "alarm", "CORRUPT");
      cluster.rpc("maintenance/alarm", alarm);
      browser.awaitText("main", "Rejecting writes", "Alarm CORRUPT", "mooring alarm disarm");
      cluster.rpc("maintenance/alarm", alarm.put("action", "DEACTIVATE"));
      browser.awaitText(".verdict", "Healthy");

      int next = cluster.leader();
      int watching = (next + 1) % 3;
      browser.open(cluster.url(watching), "overview");
      cluster.kill(next);
      browser.awaitText(
          ".verdict", "Needs attention", "2 of 3 voting members are up", "is the leader");
      browser.awaitText(".verdict", "One more failure will cause a loss of quorum");
      browser.awaitText(MEMBERS, "Unreachable", "Leader");
      browser.awaitText("main", "has been unreachable since ", "mooring member remove");

      cluster.kill((next + 2) % 3);
      browser.awaitText("main", "Unavailable", "Quorum lost: no leader since ");
      browser.awaitText(".notice", "a quorum requires 2 of the 3", "mooring recover");
      assertThat(browser.script(BANNERS)).isEqualTo(1L);
      assertThat(browser.text("main")).doesNotContain("member remove");

      browser.press("Cluster");
      browser.awaitText("main", "Quorum lost", "1 of 3 voting members", "Storage engines");
      assertThat(browser.script(BANNERS)).isEqualTo(1L);

      cluster.kill(watching);
      browser.awaitText("main", "Lost connection", "The current state of the members is unknown");
      assertThat(browser.text("main")).doesNotContain("1 of 3 voting members");
      assertThat(browser.text(".member-card .badge").lines()).containsOnly("Unknown");
    }
  }
}
