package io.mooring.dialect.eureka;

import io.mooring.catalogue.store.Consistency;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.eureka.CopyRound.Answer;
import io.mooring.dialect.eureka.FirstCopy.State;
import io.mooring.dialect.eureka.PeerList.Entry;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the Eureka servers' lists and runs a {@link CopyRound} with them.
 *
 * <p>Every member does this at startup, until its {@link FirstCopy} is done. After that, the member
 * responsible for the task repeats it every 30 s, because a server replicates nothing until it is
 * configured with Mooring's URL, and never sends an old instance that does not renew. Rounds on
 * different members may overlap safely, because they write the same data. Confined to its event
 * loop.
 */
final class PeerCopier implements LeaderTask.Duty {

  private static final Logger LOG = LoggerFactory.getLogger(PeerCopier.class);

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
  private final Instances instances;
  private final PeerRefusals refusals;
  private final FirstCopy firstCopy;

  /** The servers whose last fetch failed, for which a warning has already been logged. */
  private final Set<PeerClient> away = new HashSet<>();

  private int failedRounds;
  private long lastRoundMs;
  private boolean stopped;

  PeerCopier(
      RegistryAccess registry,
      DialectLoop loop,
      List<PeerClient> servers,
      Instances instances,
      PeerRefusals refusals,
      FirstCopy firstCopy) {
    this.registry = registry;
    this.loop = loop;
    this.servers = servers;
    this.instances = instances;
    this.refusals = refusals;
    this.firstCopy = firstCopy;
  }

  /** Starts the initial sync, and registers the periodic task. */
  void open() {
    loop.onStop(() -> stopped = true);
    loop.execute(this::copyUntilDone);
    loop.whileLeading(TICK_NS, this);
  }

  private void copyUntilDone() {
    if (!stopped) {
      copy()
          .onComplete(
              ended -> {
                if (firstCopy.state() != State.DONE) {
                  loop.timer(retryPauseNs(), this::copyUntilDone);
                }
              });
    }
  }

  /**
   * Returns the delay before the next attempt. Polling an unreachable server is cheap, but every
   * round with failed writes fetches full lists, so those back off.
   */
  private long retryPauseNs() {
    return failedRounds < MAX_FAILED_ROUNDS
        ? TICK_NS
        : TimeUnit.MILLISECONDS.toNanos(ROUND_INTERVAL_MS);
  }

  @Override
  public Future<?> tick() {
    // Use the absolute value, because the clock may have been set back.
    boolean due = Math.abs(registry.unixMs() - lastRoundMs) >= ROUND_INTERVAL_MS;
    return due && firstCopy.state() == State.DONE ? copy() : Future.succeededFuture();
  }

  /**
   * Runs one round. Catches up with the leader first, because the round compares the lists with
   * this member's catalog.
   */
  private Future<?> copy() {
    lastRoundMs = registry.unixMs();
    return registry
        .read(registry.store().root(), Consistency.LINEARIZABLE)
        .compose(caughtUp -> fetchAll())
        .compose(answers -> write(answers).mapEmpty());
  }

  /** Fetches from all servers, and returns the results of those that respond. */
  private Future<List<Answer>> fetchAll() {
    List<Future<Answer>> fetches = servers.stream().map(this::fetch).toList();
    return Future.join(fetches)
        .otherwiseEmpty()
        .map(ended -> fetches.stream().filter(Future::succeeded).map(Future::result).toList());
  }

  private Future<Answer> fetch(PeerClient server) {
    return server
        .list("apps/", refusals)
        .compose(
            list ->
                server
                    .list("apps/delta", refusals)
                    .otherwise(List.<Entry>of()) // deltas may be disabled on the server
                    .map(delta -> new Answer(server, list, delta)))
        .andThen(
            fetched -> {
              if (fetched.succeeded() && away.remove(server)) {
                LOG.info("fetching the registry from Eureka server {} has resumed", server.name());
              } else if (fetched.failed() && !stopped && away.add(server)) {
                LOG.warn(
                    "cannot fetch the registry from Eureka server {}: {}",
                    server.name(),
                    fetched.cause().toString());
              }
            });
  }

  private Future<?> write(List<Answer> answers) {
    if (answers.isEmpty()) {
      firstCopy.enter(State.FAILED);
      return Future.succeededFuture();
    }
    if (failedRounds < MAX_FAILED_ROUNDS && !firstCopy.allowsLists(registry)) {
      firstCopy.enter(State.UNDER_WAY); // keep lists blocked after the first instance is copied
    }
    return new CopyRound(registry, loop, instances, refusals)
        .run(answers)
        .andThen(
            ended -> {
              if (ended.succeeded()) {
                succeeded();
              } else {
                failed(ended.cause());
              }
            });
  }

  private void succeeded() {
    failedRounds = 0;
    if (firstCopy.state() != State.DONE) {
      firstCopy.enter(State.DONE);
      LOG.info("copied the instances from the Eureka servers");
    }
  }

  private void failed(Throwable cause) {
    failedRounds++;
    if (failedRounds == MAX_FAILED_ROUNDS && !stopped) {
      firstCopy.enter(State.FAILED);
      LOG.warn("cannot copy the instances from the Eureka servers: {}", cause.toString());
    }
  }
}
