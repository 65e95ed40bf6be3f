package io.mooring.damage;

import io.mooring.api.internalpb.PeerMessage;
import io.mooring.api.internalpb.RepairRequest;
import io.mooring.eventloop.Loop;
import io.mooring.log.LogException;
import io.mooring.log.SegmentLog;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import io.mooring.snapshot.EngineDirectories;
import io.mooring.snapshot.ReplacementStoreReceiver;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.util.function.LongFunction;

/**
 * Replaces a corrupt store with one from another member, before Raft starts. The member keeps its
 * ID, term and vote. The corrupt files are left in place, and are deleted when the directory is
 * next opened. A crash at any point leaves the corruption marker and a consistent Raft log and
 * store, so the next startup repeats the repair. Runs on the transfer loop, where it blocks.
 */
public final class StoreRepair implements ReplacementStoreReceiver.Installer {

  private final Loop transferLoop;
  private final Corruption.Kind kind;
  private final EngineDirectories directories;
  private final LongFunction<SegmentLog> openLog;
  private final Promise<EntryId> installed;

  /**
   * Creates a repair.
   *
   * @param openLog opens the Raft log at the given anchor, with {@code transferLoop} as its
   *     background loop
   */
  public StoreRepair(
      Loop transferLoop,
      Corruption.Kind kind,
      EngineDirectories directories,
      LongFunction<SegmentLog> openLog) {
    this.transferLoop = transferLoop;
    this.kind = kind;
    this.directories = directories;
    this.openLog = openLog;
    this.installed = transferLoop.promise();
  }

  /**
   * Checks the entire Raft log, because the repaired member will rely on it. Any thread.
   *
   * @return the request for a store; fails if the Raft log is also corrupt
   */
  public Future<RepairRequest> checkLog() {
    Promise<RepairRequest> request = transferLoop.promise();
    transferLoop.execute(() -> {
      try {
        request.complete(readLog());
      } catch (RuntimeException e) {
        request.fail(e);
      }
    });
    return request.future();
  }

  private RepairRequest readLog() {
    SegmentLog fullLog = openLog.apply(0);
    fullLog.close(false);
    SegmentLog log = openLog.apply(fullLog.commitIndex());
    log.close(false);
    EntryId committed = log.anchor();
    if (committed == null) {
      throw LogException.dataLoss(
          "Raft log lost entries: missing committed index " + log.commitIndex());
    }
    return RepairRequest.newBuilder()
        .setNeed(RepairRequest.Need.STORE)
        .setMinIndex(RepairDecision.minIndex(kind, log))
        .setCommitted(
            PeerMessage.LogPosition.newBuilder()
                .setIndex(committed.index())
                .setTerm(committed.term()))
        .build();
  }

  /**
   * Returns a future that completes with the new store's last entry once that store is live. A
   * failure may prove a more severe corruption.
   */
  public Future<EntryId> installed() {
    return installed.future();
  }

  @Override
  public boolean install(EntryId last) {
    try {
      boolean switched = switchTo(last);
      if (switched) {
        // Complete in a new task, which runs after the closed log's pending tasks.
        transferLoop.execute(() -> installed.tryComplete(last));
      }
      return switched;
    } catch (IOException | RuntimeException e) {
      installed.tryFail(e);
      return true; // the log may already rely on the new store, so let the next startup decide
    }
  }

  private boolean switchTo(EntryId last) throws IOException {
    SegmentLog log = openLog.apply(last.index());
    try {
      RepairDecision.Fit fit = RepairDecision.fit(kind, last, log);
      if (fit == RepairDecision.Fit.TOO_OLD) {
        return false;
      }
      if (fit == RepairDecision.Fit.OTHER_HISTORY) {
        throw Corruption.contradictedAt(last.index()).exception();
      }
      directories.markComplete(last);
      if (fit == RepairDecision.Fit.RESTART_LOG) {
        HardState hardState = log.hardState();
        log.resetToSnapshot(
            last, hardState.term() >= last.term() ? hardState : new HardState(last.term(), 0));
      }
      directories.switchToNext();
      return true;
    } finally {
      log.close(false);
    }
  }
}
