package io.mooring.it.client;

import static io.mooring.it.client.Waits.LIMIT;
import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Put;
import io.mooring.client.PutResult;
import io.mooring.it.cluster.ClientProxies;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/**
 * Sixteen clients that strain every {@link Guarantee} at once, and the faults to inject meanwhile.
 * Each fault checks that it has hit, and that all work gets on in spite of it.
 */
final class Proof implements AutoCloseable {

  private static final int CLIENTS = 16;

  private final Target target;
  private final ClientProxies proxies;

  /** Reaches the members without the proxies. */
  private final MooringClient judge;

  private final List<MooringClient> clients = new ArrayList<>();
  private final List<Guarantee> guarantees = new ArrayList<>();
  private final List<Thread> loops = new ArrayList<>();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private volatile boolean running = true;
  private int rounds;

  Proof(Target target) {
    this.target = target;
    this.proxies = new ClientProxies(target.clientPorts());
    this.judge = target.client().timeout(LIMIT).build();
  }

  void start() {
    while (clients.size() < CLIENTS) {
      clients.add(connect());
    }
    guarantees.add(new ExactCounters(judge));
    guarantees.add(new CompleteWatches(clients));
    guarantees.add(new FencedHolders("/lock/", 1));
    guarantees.add(new FencedHolders("/semaphore/", 3));
    guarantees.add(new FaithfulRegistry(clients.get(0), clients.get(1)));
    guarantees.forEach(guarantee -> guarantee.steps(clients).forEach(this::loop));
    awaitProgress();
  }

  private MooringClient connect() {
    return MooringClient.builder()
        .endpoints(proxies.urls())
        .discoverMembers(false)
        .timeout(LIMIT)
        .failoverTimeout(Duration.ofSeconds(1))
        .sessionTtl(LIMIT.multipliedBy(2))
        .build();
  }

  private void loop(Runnable step) {
    Thread thread =
        new Thread(
            () -> {
              while (running) {
                step.run();
              }
            },
            "proof-" + loops.size());
    thread.setUncaughtExceptionHandler((dead, failure) -> failures.add(failure));
    loops.add(thread);
    thread.start();
  }

  void killLeader() {
    int leader = target.leader();
    target.kill(leader);
    awaitSuccessorOf(leader);
    target.restart(leader);
    awaitProgress();
  }

  void pauseLeader() {
    int leader = target.leader();
    target.pause(leader);
    awaitSuccessorOf(leader);
    target.resume(leader);
    awaitProgress();
  }

  void cutOffLeader() {
    int leader = target.leader();
    target.isolate(leader);
    awaitSuccessorOf(leader);
    target.heal();
    awaitProgress();
  }

  private void awaitSuccessorOf(int leader) {
    assertThat(target.leader()).isNotEqualTo(leader);
    awaitProgress();
  }

  /**
   * Drops all connections between writes and their responses. Besides the work that is under way,
   * each client begins a plain write and an exactly-once write when no response can pass any more.
   * So each of these that the judge sees before the drop has certainly lost its response.
   */
  void loseResponses() {
    // Under load, a client may be between two connections and send nothing.
    eventually("lost responses of both kinds of write").until(this::loseResponsesOnce);
    awaitProgress();
  }

  private boolean loseResponsesOnce() {
    String prefix = "/lost/" + ++rounds + "/";
    proxies.holdResponses();
    List<CompletableFuture<PutResult>> plain = new ArrayList<>();
    List<CompletableFuture<PutResult>> once = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      plain.add(clients.get(i).put(prefix + "plain/" + i, ""));
      once.add(clients.get(i).executeOnce(Put.of(prefix + "once/" + i, ""), LIMIT));
    }
    // These writes of the judge take as long as the clients' writes.
    IntStream.range(0, 3).forEach(i -> get(judge.executeOnce(Put.of(prefix + "judge", ""))));
    List<KeyValue> lostPlain = read(prefix + "plain/");
    List<KeyValue> lostOnce = read(prefix + "once/");
    proxies.dropConnections();

    for (KeyValue applied : lostPlain) {
      assertFails(plain.get(clientOf(applied)), Reason.OUTCOME_UNKNOWN);
    }
    plain.forEach(write -> get(write.exceptionally(unknown -> null)));
    once.forEach(Waits::get);
    assertThat(read(prefix + "plain/")).allMatch(written -> written.version() == 1);
    assertThat(read(prefix + "once/"))
        .hasSize(CLIENTS)
        .allMatch(written -> written.version() == 1)
        .allMatch(written -> get(once.get(clientOf(written))).revision() == written.modRevision());
    return !lostPlain.isEmpty() && !lostOnce.isEmpty();
  }

  private List<KeyValue> read(String prefix) {
    return get(judge.execute(Get.prefix(prefix))).keyValues();
  }

  private static int clientOf(KeyValue written) {
    String key = written.key().toString();
    return Integer.parseInt(key.substring(key.lastIndexOf('/') + 1));
  }

  private void awaitProgress() {
    for (Guarantee guarantee : guarantees) {
      // The first step may have been complete before the fault.
      long goal = guarantee.progress() + 2;
      eventually("progress of " + guarantee.getClass().getSimpleName())
          .until(() -> !failures.isEmpty() || guarantee.progress() >= goal);
      assertThat(failures).isEmpty();
    }
  }

  /** Ends the work, and checks every guarantee. */
  void check() throws InterruptedException {
    running = false;
    for (Thread loop : loops) {
      loop.join();
    }
    assertThat(failures).isEmpty();
    guarantees.forEach(guarantee -> guarantee.check(judge));
  }

  @Override
  public void close() {
    running = false;
    clients.stream().map(MooringClient::closeAsync).toList().forEach(Waits::get);
    judge.close();
    proxies.close();
  }
}
