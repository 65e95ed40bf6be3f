package io.mooring.it.dialect;

import static io.mooring.it.dialect.ConsulClient.indexOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import io.mooring.testkit.MooringCluster;
import java.net.http.HttpResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the reads of blocking queries: a change costs nothing for those it does not concern. */
@Tag("gate")
class WatchCostIT {

  private static final String REREADS = "mooring_dialect_query_rereads_total{dialect=\"consul\"} ";
  private static final String INSTANCE =
      "{'Node':'%s','Address':'10.0.0.1','Service':{'Service':'%s'}}";
  private static final int CHANGES = 20;

  private final MooringCluster cluster = MooringCluster.builder().consul().start();
  private final ConsulClient consul = ConsulClient.of(cluster.member(0));
  private final Map<String, Long> indexes = new LinkedHashMap<>();
  private final Map<String, CompletableFuture<HttpResponse<String>>> waiting =
      new LinkedHashMap<>();

  @AfterEach
  void stop() {
    cluster.close();
  }

  private long rereads() {
    return new JsonClient(cluster.member(0).clientUrl().getPort())
        .get("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(REREADS))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(REREADS.length())))
        .sum();
  }

  private void block(List<String> paths) {
    paths.forEach(path -> indexes.put(path, consul.index(path)));
    indexes.forEach((path, index) -> waiting.put(path, consul.block(path, index)));
  }

  /** Makes a change, and waits until a query has seen it. */
  private void changeWatched(String path, Runnable change) {
    var query = consul.block(path);
    change.run();
    query.orTimeout(40, TimeUnit.SECONDS).join();
  }

  /** The busy query reads once for each change. Any query does so if a change crosses its start. */
  private void assertFewRereads() {
    assertThat(rereads()).isLessThanOrEqualTo(waiting.size() + 2L * CHANGES);
  }

  private void assertAllAnswer() {
    waiting.forEach((path, query) ->
        assertThat(indexOf(query.orTimeout(40, TimeUnit.SECONDS).join()))
            .as(path)
            .isGreaterThan(indexes.get(path)));
  }

  @Test
  void queriesOfTheCatalogueSleepThroughTheChangesOfOtherServicesNodesAndNamespaces() {
    consul.put("catalog/register", INSTANCE.formatted("quiet", "pay"));
    consul.put("catalog/register?ns=test", INSTANCE.formatted("quiet", "pay"));
    consul.put("catalog/register", INSTANCE.formatted("busy", "mail"));
    consul.get("catalog/nodes"); // builds the index of nodes
    block(
        List.of(
            "health/service/pay",
            "health/service/PAY?consistent",
            "catalog/service/pay",
            "health/node/quiet",
            "catalog/node/quiet",
            "catalog/node-services/quiet",
            "catalog/nodes?ns=test",
            "catalog/services?ns=test&node-meta=rack:moved",
            "health/state/any?ns=test"));

    for (int i = 0; i < CHANGES; i++) {
      String node = "{'Node':'busy','Address':'10.0.0.1','NodeMeta':{'turn':'" + i + "'}}";
      String instance =
          "{'Node':'busy','SkipNodeUpdate':true,'Service':{'Service':'mail','Port':"
              + (2 + i)
              + "}}";
      String change = i % 2 == 0 ? node : instance;
      changeWatched("health/service/mail", () -> consul.put("catalog/register", change));
    }
    assertFewRereads();
    waiting.forEach((path, query) -> assertThat(query).as(path).isNotDone());
    indexes.forEach((path, index) -> assertThat(consul.index(path)).as(path).isEqualTo(index));

    String node =
        "{'Node':'quiet','Address':'10.0.0.1','NodeMeta':{'rack':'moved'},'Check':{'Name':'c'}}";
    consul.put("catalog/register", node);
    consul.put("catalog/register?ns=test", node);
    assertAllAnswer();
  }

  @Test
  void queriesOfSessionsAndKeysSleepThroughTheChangesOfOthers() {
    consul.put("kv/quiet/a", "1");
    String own = consul.session("{'Node':'quiet'}");
    consul.put("session/create?ns=test", "");
    block(
        List.of(
            "session/info/" + own,
            "session/node/quiet",
            "session/node/quiet?stale",
            "session/list?ns=test",
            "kv/quiet/a",
            "kv/quiet/?recurse"));

    for (int i = 0; i < CHANGES; i++) {
      consul.put("kv/busy/" + i, "1");
      changeWatched("session/node/busy", () -> consul.session("{'Node':'busy'}"));
    }
    assertFewRereads();

    // All sessions have one index, as in Consul. So a query that came late has its answer already.
    block(List.copyOf(indexes.keySet()));
    consul.put("kv/quiet/a", "2");
    consul.put("session/destroy/" + own, "");
    consul.put("session/create?ns=test", "");
    assertAllAnswer();
  }
}
