package io.mooring.background;

import io.mooring.api.error.EtcdError;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.background.HistorySizes.Position;
import io.mooring.background.HistorySizes.Slice;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;

/**
 * Decides how much history fits, for {@link AutoCompaction}. Sizes are those of keys and values,
 * which are the same on every engine.
 *
 * <pre>
 *   0                                                          limit of the fullest member
 *   | live data | history                           | step | margin |
 *               |------------------- budget ------------------------|
 * </pre>
 *
 * <p>When the history reaches the margin, its oldest part is dropped: the excess, and one step. The
 * margin takes the writes that arrive until all engines have freed that part, which a backup or a
 * slow watcher can delay. Since both are parts of the budget, a store that is nearly full of live
 * data still keeps recent history.
 *
 * <p>Confined to the background loop, except for {@link #historyShare}.
 */
public final class HistoryBudget {

  /** No compaction is needed. */
  static final long NO_REVISION = 0;

  /** The step, and the smallest margin, are this part of the budget. Each step costs a walk. */
  private static final int STEP_PART = 8;

  /** A margin for a burst that begins without warning, but at most a quarter of the budget. */
  private static final long BURST_BYTES = 64 << 20;

  /** The margin also takes the writes of this time, but is at most half of the budget. */
  private static final long LEAD_NS = TimeUnit.MINUTES.toNanos(1);

  /** No margin is reached below half of the limit, so reading begins at this part of it. */
  private static final int READ_FROM_PART = 3;

  /** Once this part of the store is known to be history, a decision need not wait for the rest. */
  private static final int ENOUGH_PART = 4;

  /** How long a decision waits for the engine to complete a compaction of unknown size. */
  private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(10);

  private final Loop loop;
  private final ReaderPool readers;
  private final Supplier<View> view;
  private final LongUnaryOperator limitBytes;
  private final HistoryReach reach;
  private final HistorySizes sizes = new HistorySizes();

  /** When {@link #sizes} began at the compact revision. */
  private long restartedNs;

  /** As of the check before: an engine's size may fall a moment later than this rises. */
  private long reclaimedRevision;

  private boolean behind;
  private volatile double historyShare;

  /**
   * Creates a budget, which reads nothing while the store is far from its limit.
   *
   * @param limitBytes returns the size of the store at which the first member is full, given the
   *     size of the live data; never blocks
   */
  public HistoryBudget(
      Loop loop,
      ReaderPool readers,
      Supplier<View> view,
      LongUnaryOperator limitBytes,
      HistoryReach reach) {
    this.loop = loop;
    this.readers = readers;
    this.view = view;
    this.limitBytes = limitBytes;
    this.reach = reach;
  }

  /**
   * Returns the part of the store that is history, from 0 to 1. It is 0 unless this member leads,
   * and the store is near enough to a limit for its history to be measured. Any thread.
   */
  public double historyShare() {
    return historyShare;
  }

  /** Notes that another member decides now. */
  void follow() {
    historyShare = 0;
  }

  /** Returns the revision to compact to, or {@link #NO_REVISION}. One call at a time. */
  Future<Long> check() {
    MvccEngine engine = view.get().engine().base();
    long reclaimed = reclaimedRevision;
    reclaimedRevision = engine.reclaimedRevision();
    if (engine.state().logicalBytes() < limitBytes.applyAsLong(0) / READ_FROM_PART) {
      historyShare = 0;
      behind = false;
      return Future.succeededFuture(NO_REVISION);
    }
    Position position = sizes.position();
    return readers
        .submit(loop, () -> HistorySizes.read(engine, position), EtcdError.TOO_MANY_REQUESTS)
        .onFailure(cause -> readers.failed(engine, cause))
        .map(slice -> decide(slice, reclaimed));
  }

  /** Whether the last check has left changes unread, so that the next one should follow at once. */
  boolean isBehind() {
    return behind;
  }

  private long decide(Slice slice, long reclaimed) {
    sizes.add(slice);
    sizes.forgetBefore(reclaimed);
    behind = !slice.complete();
    if (slice.restarted()) {
      restartedNs = loop.nowNs();
    }
    EngineState state = slice.state();
    long historyBytes = sizes.bytesAfter(state.compactRevision());
    // What is compacted and not yet freed is not live either. Unread history counts as live, which
    // can only make the part that is dropped smaller.
    long deadBytes = Math.min(state.logicalBytes(), sizes.bytesAfter(reclaimed));
    long liveBytes = state.logicalBytes() - deadBytes;
    historyShare = (double) deadBytes / Math.max(1, state.logicalBytes());
    boolean awaitsEngine =
        !sizes.reachesBackTo(reclaimed) && loop.nowNs() - restartedNs < PATIENCE_NS;
    boolean awaitsReading = behind && historyBytes < state.logicalBytes() / ENOUGH_PART;
    if (awaitsEngine || awaitsReading || historyBytes == 0) {
      return NO_REVISION;
    }
    long budgetBytes = Math.max(0, limitBytes.applyAsLong(liveBytes) - liveBytes);
    long recentBytes = sizes.bytesAfter(reach.revisionAgo(LEAD_NS));
    long excessBytes = historyBytes - (budgetBytes - marginBytes(budgetBytes, recentBytes));
    return excessBytes > 0
        ? sizes.revisionThatFrees(excessBytes + budgetBytes / STEP_PART, state.compactRevision())
        : NO_REVISION;
  }

  private static long marginBytes(long budgetBytes, long recentBytes) {
    long forBurst = Math.min(BURST_BYTES, budgetBytes / 4);
    long forRate = Math.min(recentBytes, budgetBytes / 2);
    return Math.max(budgetBytes / STEP_PART, Math.max(forBurst, forRate));
  }
}
