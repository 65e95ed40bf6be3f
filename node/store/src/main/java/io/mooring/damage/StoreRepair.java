package io.mooring.damage;

import io.mooring.api.internalpb.PeerMessage;
import io.mooring.api.internalpb.RepairRequest;
import io.mooring.eventloop.Loop;
import io.mooring.log.LogException;
import io.mooring.log.SegmentLog;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import io.mooring.snapshot.EngineDirectories;
import io.mooring.snapshot.ReplacementStore;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.util.function.LongFunction;

/**
 * Puts a store from another member in the place of a damaged one, before Raft runs. The member
 * keeps its id, term and vote. The damaged files stay: the next opening of the directory removes
 * them. A crash at any point leaves a log and a store that fit, and the mark, so the next start
 * repairs again. Works on the transfer loop, and blocks there.
 */
public final class StoreRepair implements ReplacementStore.Installer {

  private final Loop work;
  private final Damage.Kind kind;
  private final EngineDirectories directories;
  private final LongFunction<SegmentLog> openLog;
  private final Promise<EntryId> installed;

  /**
   * Prepares a repair.
   *
   * @param openLog opens the log at an anchor, with {@code work} as its background loop
   */
  public StoreRepair(
      Loop work,
      Damage.Kind kind,
      EngineDirectories directories,
      LongFunction<SegmentLog> openLog) {
    this.work = work;
    this.kind = kind;
    this.directories = directories;
    this.openLog = openLog;
    this.installed = work.promise();
  }

  /**
   * Checks the whole log, on which the repaired member is going to rely. Any thread.
   *
   * @return the request for a store; fails if the log is damaged, too
   */
  public Future<RepairRequest> checkLog() {
    Promise<RepairRequest> request = work.promise();
    work.execute(
        () -> {
          try {
            request.complete(readLog());
          } catch (RuntimeException e) {
            request.fail(e);
          }
        });
    return request.future();
  }

  private RepairRequest readLog() {
    SegmentLog whole = openLog.apply(0);
    whole.close(false);
    SegmentLog log = openLog.apply(whole.commitIndex());
    log.close(false);
    EntryId committed = log.anchor();
    if (committed == null) {
      throw LogException.damaged(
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

  /** The last entry of the new store, once that is live. A failure may prove a graver damage. */
  public Future<EntryId> installed() {
    return installed.future();
  }

  @Override
  public boolean install(EntryId last) {
    try {
      boolean taken = switchTo(last);
      if (taken) {
        work.execute(() -> installed.tryComplete(last)); // after the closed log's own tasks
      }
      return taken;
    } catch (IOException | RuntimeException e) {
      installed.tryFail(e);
      return true; // the log may rely on the new store already, so the next start decides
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
        throw Damage.contradictedAt(last.index()).exception();
      }
      directories.announce(last);
      if (fit == RepairDecision.Fit.RESTART_LOG) {
        HardState own = log.hardState();
        log.restart(last, own.term() >= last.term() ? own : new HardState(last.term(), 0));
      }
      directories.adopt();
      return true;
    } finally {
      log.close(false);
    }
  }
}
