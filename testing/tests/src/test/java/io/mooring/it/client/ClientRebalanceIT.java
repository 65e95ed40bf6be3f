package io.mooring.it.client;

import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.ClientBuilder;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.VertxClients;
import io.mooring.client.WatchEvent;
import io.mooring.client.internal.Internals;
import io.mooring.client.internal.Stats;
import io.mooring.testing.MetricsPage;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringExtension;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Clients spread out when they fail over, lose nothing, and otherwise stay where they are. */
@Tag("gate")
class ClientRebalanceIT {

  /** A random choice gives a member under 10% of these in fewer than 1 of 100,000 runs. */
  private static final int CLIENTS = 100;

  private static final String PREFIX = "/events/";

  @RegisterExtension
  static final MooringExtension MOORING = MooringExtension.of(MooringCluster.builder().members(3));

  private final MooringCluster cluster = MOORING.cluster();
  private final Vertx vertx = Vertx.vertx();

  @AfterEach
  void closeClients() {
    vertx.close().await();
  }

  @Test
  void aRollingRestartSpreadsClientsAndThenNoneMoves() {
    List<MooringClient> clients = Stream.generate(this::newClient).limit(CLIENTS).toList();
    List<Recorder> watches = clients.stream().map(client -> Recorder.of(client, PREFIX)).toList();
    List<Hold> locks =
        IntStream.range(0, CLIENTS)
            .mapToObj(i -> clients.get(i).lock("/locks/" + i).acquire())
            .toList()
            .stream()
            .map(Waits::get)
            .toList();
    MooringClient writer = clients.get(0);

    long connections = 0;
    for (ClusterMember member : cluster.members()) {
      member.stop();
      get(writer.executeOnce(Put.of(PREFIX + member.name(), "")));
      clients.stream().map(client -> client.get("/any")).toList().forEach(Waits::get);
      connections = total(clients, stats -> stats.connections);
      member.restart();
    }

    assertThat(cluster.members().subList(0, 2))
        .allMatch(member -> connections(member) >= CLIENTS * 0.1);
    long calls = total(clients, stats -> stats.calls);
    eventually("several member lists for each client")
        .until(() -> total(clients, stats -> stats.calls) > calls + 3 * CLIENTS);
    assertThat(total(clients, stats -> stats.connections)).isEqualTo(connections);
    get(writer.executeOnce(Put.of(PREFIX + "tick", "")));
    long end = Recorder.mark(writer, PREFIX);
    List<Long> expected = revisions(Recorder.of(writer, PREFIX), end);
    assertThat(expected).hasSizeGreaterThan(cluster.members().size());
    watches.forEach(watch -> assertThat(revisions(watch, end)).isEqualTo(expected));
    assertThat(locks).noneMatch(lock -> lock.ended().isDone());
    assertThat(get(writer.execute(Get.prefix("/locks/").countOnly())).count()).isEqualTo(CLIENTS);
  }

  private static long total(List<MooringClient> clients, Function<Stats, LongAdder> counter) {
    return clients.stream()
        .mapToLong(it -> counter.apply(Internals.transport(it).stats).sum())
        .sum();
  }

  private static List<Long> revisions(Recorder watch, long endRevision) {
    return watch.before(endRevision).stream().map(WatchEvent::revision).toList();
  }

  private MooringClient newClient() {
    ClientBuilder builder =
        VertxClients.runOn(vertx, MooringClient.builder())
            .endpoints(cluster.endpoints())
            .executor(Runnable::run)
            .sessionTtl(Waits.LIMIT)
            .timeout(Waits.LIMIT)
            .failoverTimeout(Waits.LIMIT);
    Internals.settings(builder).memberSyncIntervalNs = Duration.ofSeconds(1).toNanos();
    return builder.build();
  }

  private static double connections(ClusterMember member) {
    return MetricsPage.of(member.clientUrl().getPort()).value("mooring_client_connections");
  }
}
