package io.mooring.member;

import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.member.datadir.StateAgeFile;
import io.mooring.raft.Consensus;
import io.mooring.raft.RaftDriver;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries {@link Consensus#stateAgeNs} across restarts in a {@link StateAgeFile}, so that a process
 * that restarts during a partition still knows how stale it is, and {@code mooring recover} can
 * show how stale a read replica was. The age at startup is also the length of this member's outage.
 * The time between two runs is measured by the wall clock. Runs on the log-files thread.
 */
final class StateAgeKeeper extends Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(StateAgeKeeper.class);

  /** After a crash, the state appears up to this much older than it is. */
  private static final long SAVE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);

  private final RaftDriver raft;
  private final Path root;
  private final Clock clock;
  private final Loop files;

  /** Restores the age that the previous run saved. Blocks. */
  private StateAgeKeeper(MemberCore core) {
    super(core.loops().files(), SAVE_INTERVAL_NS);
    this.raft = core.raft();
    this.root = core.opened.storage.directory().root();
    this.clock = core.opened.clock;
    this.files = core.loops().files();
    StateAgeFile saved = StateAgeFile.read(root);
    long nowMs = clock.unixMs();
    // A time in the future means that the clock was set back, by an unknown amount.
    if (saved != null && saved.unixMs() > 0 && saved.unixMs() <= nowMs) {
      long ageNs = TimeUnit.MILLISECONDS.toNanos(nowMs - saved.unixMs());
      raft.restoreStateAge(saved.index(), ageNs);
      core.store().outages().restoreDowntime(ageNs);
    }
  }

  /** Restores the age, and saves it until the components are closed. Blocks. */
  static void start(MemberCore core, StartedComponents components) {
    StateAgeKeeper keeper = new StateAgeKeeper(core);
    keeper.start();
    String action = "saving the age of the data";
    components.add(
        action,
        () -> {
          Future<Void> saved = keeper.close(core.loops().caller());
          BlockingFutures.await(core.opened.fatal.failOnFatalError(saved).otherwiseEmpty(), action);
        });
  }

  @Override
  protected void tick() {
    long nowMs = clock.unixMs();
    long ageNs = raft.stateAgeNs();
    if (ageNs == Consensus.UNKNOWN_AGE) {
      return;
    }
    // The index is read after the age, so that it is at least the one that the age refers to.
    long index = raft.view().appliedIndex();
    try {
      new StateAgeFile(index, nowMs - TimeUnit.NANOSECONDS.toMillis(ageNs)).write(root);
    } catch (IOException e) {
      LOG.debug("data-dir: {}: failed to save the age of the data: {}", root, e.getMessage());
    }
  }

  /** Saves the age for the last time. The future completes on the caller's loop. */
  private Future<Void> close(Loop caller) {
    stop();
    Promise<Void> saved = caller.promise();
    files.execute(() -> {
      tick();
      saved.complete();
    });
    return saved.future();
  }
}
