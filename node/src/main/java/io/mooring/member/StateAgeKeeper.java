package io.mooring.member;

import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.member.datadir.StateAgeFile;
import io.mooring.raft.Consensus;
import io.mooring.raft.RaftDriver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries {@link Consensus#stateAgeNs} across restarts in a {@link StateAgeFile}, so that a process
 * that restarts during a partition still knows how stale it is, and {@code mooring recover} can
 * show how stale a read replica was. The time between two runs is measured by the wall clock.
 */
final class StateAgeKeeper extends Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(StateAgeKeeper.class);

  /** After a crash, the state appears up to this much older than it is. */
  private static final long SAVE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);

  private final RaftDriver raft;
  private final Path root;
  private final Clock clock;

  /** Guarded by this object's monitor. */
  private boolean closed;

  private StateAgeKeeper(RaftDriver raft, Path root, Clock clock, Loop files) {
    super(files, SAVE_INTERVAL_NS);
    this.raft = raft;
    this.root = root;
    this.clock = clock;
  }

  /**
   * Restores the age, and starts saving it. Blocks.
   *
   * @return an action that saves it for the last time, and blocks
   */
  static Runnable start(MemberCore core) {
    Path root = core.opened.storage.directory().root();
    StateAgeFile saved = StateAgeFile.read(root);
    Clock clock = core.opened.clock;
    long nowMs = clock.unixMs();
    // A time in the future means that the clock was set back, by an unknown amount.
    if (saved != null && saved.unixMs() > 0 && saved.unixMs() <= nowMs) {
      core.raft()
          .restoreStateAge(saved.index(), TimeUnit.MILLISECONDS.toNanos(nowMs - saved.unixMs()));
    }
    StateAgeKeeper keeper = new StateAgeKeeper(core.raft(), root, clock, core.loops().files());
    keeper.start();
    return keeper::close;
  }

  @Override
  protected synchronized void tick() {
    long nowMs = clock.unixMs();
    long ageNs = raft.stateAgeNs();
    if (closed || ageNs == Consensus.UNKNOWN_AGE) {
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

  private synchronized void close() {
    stop();
    tick();
    closed = true;
  }
}
