package io.mooring.it.dialect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.it.Release;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consul's nodes in a cluster that is led by a member whose release does not know them. */
@Tag("releases")
class ConsulUpgradeIT {

  private static final int PRESENT = 0;
  private static final int PREVIOUS = 1;
  private static final String PASSING = "health/service/pay?passing";

  @TempDir Path temp;

  private final int presentPort = Tools.freePort();
  private final int previousPort = Tools.freePort();
  private final ConsulClient present = clientOf(presentPort);
  private final ConsulClient previous = clientOf(previousPort);

  @Test
  void theEarlierReleaseObeysANodeAndShowsItAfterItsUpgrade() {
    List<Program> programs =
        List.of(
            Program.mooring("lmdb", listening(presentPort)),
            Program.of(Release.DIALECTS, temp, "lmdb", listening(previousPort)),
            Program.mooring("memory"));
    try (ServerCluster cluster = ServerCluster.start(temp, programs)) {
      cluster.makeLeader(PREVIOUS);
      previous.put("agent/service/register", "{'Name':'pay','ID':'a'}");
      // The value gets a failedAtRevision, which the earlier release does not know.
      present.put("agent/check/register", "{'Name':'ready','ServiceID':'a','TTL':'300s'}");
      present.put("agent/check/pass/ready", "");
      present.put("catalog/register", "{'Node':'db','Address':'10.0.0.2','NodeMeta':{'a':'b'}}");
      present.put("agent/check/register", "{'Name':'beat','TTL':'300s','Status':'passing'}");
      String session = present.session("{'Checks':['beat']}");
      assertThat(previous.ok("PUT kv/leader?acquire=" + session, "a")).isEqualTo("true");
      assertThat(new JsonObject(previous.get("catalog/services?consistent")).fieldNames())
          .containsExactly("pay");
      assertThat(previous.ids(PASSING)).containsExactly("a");

      present.put("agent/check/fail/beat", "");
      await().untilAsserted(() -> assertThat(previous.ids(PASSING)).isEmpty());
      cluster.makeLeader(PRESENT);
      await().untilAsserted(() -> assertThat(previous.get("session/list")).isEqualTo("[]"));

      cluster.sigterm(PREVIOUS);
      cluster.becomes(PREVIOUS, Program.mooring("lmdb", listening(previousPort)));
      cluster.restart(PREVIOUS);
      cluster.awaitLeader();
      assertThat(previous.get("catalog/node/db?consistent")).contains("\"Meta\":{\"a\":\"b\"}");
      previous.put("agent/check/pass/beat", "");
      assertThat(previous.ids(PASSING)).containsExactly("a");
    }
  }

  private static String listening(int port) {
    return "--listen-consul=127.0.0.1:" + port;
  }

  private static ConsulClient clientOf(int port) {
    return new ConsulClient(new JsonClient(URI.create("http://127.0.0.1:" + port + "/v1/")));
  }
}
