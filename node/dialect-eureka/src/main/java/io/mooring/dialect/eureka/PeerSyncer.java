package io.mooring.dialect.eureka;

import io.mooring.catalogue.store.Consistency;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.eureka.InitialSync.State;
import io.mooring.dialect.eureka.PeerList.Entry;
import io.mooring.dialect.eureka.SyncRound.ServerLists;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the Eureka servers' lists and runs a {@link SyncRound} with them.
 *
 * <p>Every member does this at startup, until its {@link InitialSync} is done. After that, one
 * member repeats it every 30 s as a {@link LeaderTask}, because Eureka's own replication leaves
 * gaps. A Eureka server replicates nothing until it is configured with Mooring's URL. Even then, it
 * sends a previously registered instance only if that instance renews its lease. Rounds on
 * different members may overlap safely, because they write the same data. Confined to its event
 * loop.
 */
final class PeerSyncer implements LeaderTask.Job {

  private static final Logger LOG = LoggerFactory.getLogger(PeerSyncer.class);

  static final long TICK_NS = TimeUnit.SECONDS.toNanos(1);

  private static final long ROUND_INTERVAL_MS = TimeUnit.SECONDS.toMillis(30);

  /**
   * After this many rounds with failed writes, for example because the store is full, the member
   * serves the instances that it has.
   */
  private static final int MAX_FAILED_ROUNDS = 3;

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final List<PeerClient> servers;
  private final InstanceOperations instances;
  private final PeerRejectionLog rejections;
  private final InitialSync initialSync;

  /** The servers whose last fetch failed, for which a warning has already been logged. */
  private final Set<PeerClient> unreachable = new HashSet<>();

  private int failedRounds;
  private long lastRoundMs;
  private boolean stopped;

  PeerSyncer(
      RegistryAccess registry,
      DialectLoop loop,
      List<PeerClient> servers,
      InstanceOperations instances,
      PeerRejectionLog rejections,
      InitialSync initialSync) {
    this.registry = registry;
    this.loop = loop;
    this.servers = servers;
    this.instances = instances;
    this.rejections = rejections;
    this.initialSync = initialSync;
  }

  /** Starts the initial sync, and registers the periodic task. */
  void open() {
    loop.onStop(() -> stopped = true);
    loop.execute(this::syncUntilDone);
    loop.scheduleLeaderTask(TICK_NS, this);
  }

  private void syncUntilDone() {
    if (!stopped) {
      sync()
          .onComplete(ended -> {
            if (initialSync.state() != State.DONE) {
              loop.timer(retryDelayNs(), this::syncUntilDone);
            }
          });
    }
  }

  /**
   * Returns the delay before the next attempt. An unreachable server is retried quickly, because
   * polling it is cheap. Repeated write failures cause a backoff, because each retry fetches the
   * full lists again.
   */
  private long retryDelayNs() {
    return failedRounds < MAX_FAILED_ROUNDS
        ? TICK_NS
        : TimeUnit.MILLISECONDS.toNanos(ROUND_INTERVAL_MS);
  }

  @Override
  public Future<?> tick() {
    // Use the absolute value, because the clock may have been set back.
    boolean due = Math.abs(registry.unixMs() - lastRoundMs) >= ROUND_INTERVAL_MS;
    return due && initialSync.state() == State.DONE ? sync() : Future.succeededFuture();
  }

  /**
   * Runs one round. Catches up with the leader first, because the round compares the lists with
   * this member's catalog.
   */
  private Future<?> sync() {
    lastRoundMs = registry.unixMs();
    return registry
        .read(registry.store().root(), Consistency.LINEARIZABLE)
        .compose(caughtUp -> fetchAll())
        .compose(responses -> write(responses).mapEmpty());
  }

  /** Fetches from all servers, and returns the results of those that respond. */
  private Future<List<ServerLists>> fetchAll() {
    List<Future<ServerLists>> fetches = servers.stream().map(this::fetch).toList();
    return Future.join(fetches)
        .otherwiseEmpty()
        .map(ended -> fetches.stream().filter(Future::succeeded).map(Future::result).toList());
  }

  private Future<ServerLists> fetch(PeerClient server) {
    return server
        .fetchList("apps/", rejections)
        .compose(list ->
            server
                .fetchList("apps/delta", rejections)
                .otherwise(List.<Entry>of()) // deltas may be disabled on the server
                .map(delta -> new ServerLists(server, list, delta)))
        .andThen(fetched -> {
          if (fetched.succeeded() && unreachable.remove(server)) {
            LOG.info("fetching the registry from Eureka server {} has resumed", server.name());
          } else if (fetched.failed() && !stopped && unreachable.add(server)) {
            LOG.warn(
                "cannot fetch the registry from Eureka server {}: {}",
                server.name(),
                fetched.cause().toString());
          }
        });
  }

  private Future<?> write(List<ServerLists> responses) {
    if (responses.isEmpty()) {
      initialSync.transitionTo(State.FAILED);
      return Future.succeededFuture();
    }
    if (failedRounds < MAX_FAILED_ROUNDS && !initialSync.allowsLists(registry)) {
      // In state FAILED, the member would serve a partial list once the first instance is copied.
      initialSync.transitionTo(State.UNDER_WAY);
    }
    return new SyncRound(registry, loop, instances, rejections)
        .run(responses)
        .andThen(ended -> {
          if (ended.succeeded()) {
            onRoundSucceeded();
          } else {
            onRoundFailed(ended.cause());
          }
        });
  }

  private void onRoundSucceeded() {
    failedRounds = 0;
    if (initialSync.state() != State.DONE) {
      initialSync.transitionTo(State.DONE);
      LOG.info("copied the instances from the Eureka servers");
    }
  }

  private void onRoundFailed(Throwable cause) {
    failedRounds++;
    if (failedRounds == MAX_FAILED_ROUNDS && !stopped) {
      initialSync.transitionTo(State.FAILED);
      LOG.warn("cannot copy the instances from the Eureka servers: {}", cause.toString());
    }
  }
}
