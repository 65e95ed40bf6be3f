package io.mooring.it.cluster;

import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.testing.Volume;
import io.mooring.check.Change;
import io.mooring.check.CommittedLog;
import io.mooring.check.HistoryChecker;
import io.mooring.check.Operation;
import io.mooring.check.RecordedLease;
import io.mooring.check.RecordedWatch;
import io.mooring.check.Report;
import io.mooring.sim.KeySpace;
import io.mooring.sim.WorkloadRequests;
import io.mooring.testing.RawClient.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;

/**
 * A recorded load on one or more servers. Clients use registers and lists, watchers continue across
 * servers, and some leases are left to expire. The test that uses the workload injects the faults.
 *
 * <pre>
 *   try (Workload load = Workload.start(ports, seed, 16)) {
 *     load.awaitAnswers(500);
 *     ... faults ...
 *     Report report = load.judge();
 *   }
 * </pre>
 *
 * <p>The clients run at full speed while the test awaits answers, and for a second afterwards,
 * which is when it injects a fault. In the short form they slow down for the rest of the time.
 * Otherwise they would compete for the CPUs with the members that are restarting.
 */
public final class Workload implements AutoCloseable {

  private static final long CALL_TIMEOUT_MS = 1_000;
  private static final long LOYAL_TIMEOUT_MS = 30_000;
  private static final Duration SILENCE = Duration.ofSeconds(2);
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration POLL = Duration.ofMillis(20);
  private static final Duration FULL_SPEED = Duration.ofSeconds(1);
  private static final long THINK_TIME_MS = Volume.of(200, 0);

  private final List<Integer> ports;
  private final long seed;
  private final KeySpace keys = new KeySpace();
  private final CountDownLatch stop = new CountDownLatch(1);
  private final AtomicLong answered = new AtomicLong();
  private final AtomicReference<Throwable> crash = new AtomicReference<>();
  private final List<LoadClient> clients = new ArrayList<>();
  private final List<WatchFollower> watchers = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private final LeaseUser leaseUser;
  private volatile long lastAwaitedNs = System.nanoTime();

  private Workload(List<Integer> ports, long seed, int clientCount) {
    this.ports = List.copyOf(ports);
    this.seed = seed;
    for (int i = 0; i < clientCount; i++) {
      clients.add(
          new LoadClient(i, seed + i, keys, endpoints(i), stop, answered, this::thinkTimeMs));
    }
    watchers.add(new WatchFollower("watch all", "", 1, endpoints(0)));
    watchers.add(new WatchFollower("watch lists", "l/", 1, endpoints(1)));
    watchers.add(new WatchFollower("watch registers", "r/", 1, endpoints(2)));
    this.leaseUser = new LeaseUser(endpoints(1), stop);
  }

  /**
   * Starts the workload on empty servers.
   *
   * @param ports the client ports of one cluster
   * @param seed determines the clients' choices; the servers' behavior still differs from run to
   *     run
   */
  public static Workload start(List<Integer> ports, long seed, int clientCount) {
    Workload load = new Workload(ports, seed, clientCount);
    load.clients.forEach(client -> load.thread("client", client));
    load.thread("leases", load.leaseUser);
    load.thread("watchers", load::keepWatching);
    return load;
  }

  /**
   * Adds one more client for each server. These clients use only that server and wait a long time
   * for an answer, so their calls are still open when a paused server resumes. Call this at most
   * once.
   */
  public void addLoyalClients() {
    for (int port : ports) {
      Endpoints endpoints = new Endpoints(List.of(port), 0, LOYAL_TIMEOUT_MS);
      int id = clients.size();
      LoadClient client =
          new LoadClient(id, seed + id, keys, endpoints, stop, answered, this::thinkTimeMs);
      clients.add(client);
      thread("client", client);
    }
  }

  /** Returns the number of answers that all clients have received so far. */
  public long answered() {
    return answered.get();
  }

  /** Waits for more answers, which proves that the load is running. */
  public void awaitAnswers(long more) {
    long target = answered.get() + more;
    Awaitility.await()
        .atMost(LIMIT)
        .pollInterval(POLL)
        .failFast(this::failIfCrashed)
        .until(() -> {
          lastAwaitedNs = System.nanoTime();
          return answered.get() >= target;
        });
  }

  private long thinkTimeMs() {
    return System.nanoTime() - lastAwaitedNs < FULL_SPEED.toNanos() ? 0 : THINK_TIME_MS;
  }

  /**
   * Ends the load, waits until every watcher has received all events, and checks the whole history.
   * All servers must be healthy again. Each server must return the same committed log.
   */
  public Report judge() {
    stopClients();
    long last = lastWrite();
    CommittedLog log = new CommittedLog(changesOf(ports.get(0), last));
    for (WatchFollower watcher : watchers) {
      long through = lastRevisionUnder(watcher.tape().prefix(), log);
      Awaitility.await(watcher.tape().name() + " to revision " + through)
          .atMost(LIMIT)
          .pollInterval(POLL)
          .until(() -> {
            watcher.keepGoing(SILENCE);
            return watcher.refusal() != null || watcher.lastRevision() >= through;
          });
    }
    List<Operation> history = new ArrayList<>();
    clients.forEach(client -> history.addAll(client.history()));
    List<RecordedWatch> tapes = watchers.stream().map(each -> upTo(last, each.tape())).toList();
    List<RecordedLease> leases = leaseUser.leases();
    Report report = HistoryChecker.check(history, log, tapes, leases);
    for (WatchFollower watcher : watchers) {
      report.addChecked("watch streams", watcher.streams());
      report.check(watcher.refusal() == null, "P13 refused: %s", watcher.refusal());
    }
    for (int port : ports.subList(1, ports.size())) {
      report.check(
          changesOf(port, last).equals(log.changes()), "P25 the log differs on port %d", port);
    }
    return report;
  }

  @Override
  public void close() {
    stopClients();
    watchers.forEach(WatchFollower::close);
  }

  private void stopClients() {
    stop.countDown();
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
    failIfCrashed();
  }

  private void failIfCrashed() {
    Throwable cause = crash.get();
    if (cause != null) {
      throw new IllegalStateException("a client of the workload failed", cause);
    }
  }

  private void keepWatching() {
    try {
      do {
        watchers.forEach(watcher -> watcher.keepGoing(SILENCE));
      } while (!stop.await(POLL.toMillis(), java.util.concurrent.TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Writes once more and returns the revision. All earlier writes have a lower revision. */
  private long lastWrite() {
    AtomicLong revision = new AtomicLong();
    try (Endpoints endpoints = endpoints(0)) {
      Awaitility.await("a last write")
          .atMost(LIMIT)
          .pollInterval(POLL)
          .until(() -> {
            Reply<PutResponse> reply =
                endpoints
                    .next()
                    .call(
                        "etcdserverpb.KV/Put",
                        WorkloadRequests.put("end", "end" + System.nanoTime(), false),
                        PutResponse.getDefaultInstance());
            if (reply.ok()) {
              revision.set(reply.value().getHeader().getRevision());
            }
            return reply.ok();
          });
    }
    return revision.get();
  }

  /**
   * Returns a recording without the events after the end of the log, such as the expiry of leases
   * since then.
   */
  private static RecordedWatch upTo(long last, RecordedWatch tape) {
    List<RecordedWatch.Response> kept =
        tape.responses().stream()
            .filter(each -> each.changes().isEmpty() || each.changes().get(0).revision() <= last)
            .map(each ->
                new RecordedWatch.Response(
                    each.seenNs(),
                    each.headerRevision(),
                    each.changes().stream().filter(one -> one.revision() <= last).toList()))
            .toList();
    return new RecordedWatch(tape.name(), tape.prefix(), tape.startRevision(), kept);
  }

  private static long lastRevisionUnder(String prefix, CommittedLog log) {
    return log.changes().stream()
        .filter(change -> change.key().startsWith(prefix))
        .mapToLong(Change::revision)
        .max()
        .orElse(0);
  }

  /** Returns the committed log of one server, up to a revision. */
  private List<Change> changesOf(int port, long through) {
    try (WatchFollower reader =
        new WatchFollower("log", "", 1, new Endpoints(List.of(port), 0, CALL_TIMEOUT_MS))) {
      Awaitility.await("log of port " + port + " to " + through)
          .atMost(LIMIT)
          .pollInterval(POLL)
          .until(() -> {
            reader.keepGoing(SILENCE);
            return reader.lastRevision() >= through;
          });
      return reader.tape().responses().stream()
          .flatMap(response -> response.changes().stream())
          .filter(change -> change.revision() <= through)
          .toList();
    }
  }

  private Endpoints endpoints(int first) {
    return new Endpoints(ports, first, CALL_TIMEOUT_MS);
  }

  private void thread(String name, Runnable task) {
    Thread thread = new Thread(task, "workload-" + name);
    thread.setDaemon(true);
    thread.setUncaughtExceptionHandler((where, cause) -> crash.compareAndSet(null, cause));
    threads.add(thread);
    thread.start();
  }
}
