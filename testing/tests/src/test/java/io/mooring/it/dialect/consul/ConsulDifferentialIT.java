package io.mooring.it.dialect.consul;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Seed;
import io.mooring.it.dialect.KnownDifferences;
import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Sends the same calls to the real Consul and to Mooring. Their answers and their visible state
 * must agree, except in the {@linkplain ConsulDifference listed differences}.
 *
 * <p>Each sequence has its own seed, and begins with empty servers. {@code -Ddifferential.seed=…}
 * sets the first seed, and {@code -Ddifferential.sequences=…} their number.
 */
@Tag("gate")
class ConsulDifferentialIT {

  private static final int USUAL_SEQUENCES = 24;
  private static final int SEQUENCES =
      Integer.getInteger("differential.sequences", USUAL_SEQUENCES);
  private static final int CALLS_PER_SEQUENCE = 100;

  private final KnownDifferences<ConsulDifference> known =
      new KnownDifferences<>(ConsulDifference.class);
  private final Coverage coverage = new Coverage();
  private final Map<String, String> failures = new LinkedHashMap<>();

  @Test
  void answersLikeConsul() {
    try (MooringCluster mooring = MooringCluster.builder().consul().healthChecks().start()) {
      JsonObject agent =
          new JsonClient(mooring.member(0).consulUrl().resolve("/v1/"))
              .call("GET agent/self")
              .getJsonObject("Config");
      String node = agent.getString("NodeName");
      try (RealConsul consul = new RealConsul(node, agent.getString("NodeID"))) {
        compareAll(() -> {
          consul.reset();
          mooring.reset();
          return new Comparison(
              new Server(consul.url(), node),
              new Server(mooring.member(0).consulUrl(), node),
              known,
              coverage);
        });
      }
    }
    assertThat(failures).withFailMessage("Failed: %s%n%s", failures.keySet(), failures).isEmpty();
    if (SEQUENCES >= USUAL_SEQUENCES) { // fewer may miss a route, or a difference
      coverage.assertComplete();
      known.assertAllOccurred();
    }
  }

  private void compareAll(Supplier<Comparison> emptyServers) {
    long firstSeed = Seed.of("differential.seed");
    for (int i = 0; i < SEQUENCES; i++) {
      long seed = firstSeed + i;
      run("-Ddifferential.seed=" + seed, emptyServers, servers -> randomCalls(seed, servers));
    }
    run("Unusual requests", emptyServers, FixedCalls::unusualRequests);
    run("Checks in real time", emptyServers, FixedCalls::checksInRealTime);
    for (ConsulDifference difference : ConsulDifference.values()) {
      if (!difference.example().isEmpty()) {
        run("The example of " + difference, emptyServers, servers -> example(difference, servers));
      }
    }
  }

  /** Goes on after a failure, so that one run shows all that is wrong. */
  private void run(String name, Supplier<Comparison> emptyServers, Consumer<Comparison> sequence) {
    try {
      sequence.accept(emptyServers.get());
    } catch (AssertionError different) {
      failures.put(name, "\n" + different.getMessage());
    }
  }

  private static void randomCalls(long seed, Comparison servers) {
    Dice dice = new Dice(seed);
    KvCalls kv = new KvCalls(dice, "seed" + seed + "/", servers::sessionCount);
    RegistryCalls registry = new RegistryCalls(dice, kv, Tools.freePort());
    List<Supplier<Call>> kinds = List.of(kv::next, registry::nextOfAgent, registry::nextOfCatalog);
    Supplier<Call> calls = kinds.get(Math.floorMod(seed, kinds.size()));
    for (int i = 0; i < CALLS_PER_SEQUENCE; i++) {
      servers.step(calls.get());
    }
  }

  /** The calls before the last one prepare the difference, and the last one must show it. */
  private void example(ConsulDifference difference, Comparison servers) {
    List<Call> calls = difference.example();
    calls.subList(0, calls.size() - 1).forEach(servers::send);
    calls.forEach(coverage::addParameters);
    List<Mismatch> found = servers.mismatches(calls.get(calls.size() - 1));
    assertThat(found).anyMatch(difference::isShownBy);
    known.occurred(difference);
  }
}
