package io.mooring.background;

import io.mooring.admission.StoreLimit;
import io.mooring.api.error.EtcdError;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.background.HistorySizes.Position;
import io.mooring.background.HistorySizes.Slice;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Decides for {@link AutoCompaction} how much history fits in the store. Sizes count the bytes of
 * keys and values, so they are the same on every engine.
 *
 * <pre>
 *   0                                                          limit of the fullest member
 *   | live data | history                           | step | margin |
 *               |------------------- budget ------------------------|
 * </pre>
 *
 * <p>When the history grows into the margin, its oldest part is compacted: the excess plus one
 * step. The margin absorbs the writes that arrive until every engine has reclaimed that space,
 * which a backup or a slow watcher can delay. The step and the margin are both fractions of the
 * budget, so a store that is nearly full of live data still retains recent history.
 *
 * <p>A step is 1/8 of the budget. The margin is the largest of 1/8 of the budget for normal writes,
 * 64 MiB for a sudden burst (at most a quarter of the budget), and the last minute's puts for a
 * sustained high rate (at most half). A burst that fills the margin between two checks still raises
 * NOSPACE, which the next compaction clears.
 *
 * <p>History is compacted only to make room for writes: after a put, or to clear NOSPACE. An
 * accidental delete can therefore still be reverted.
 *
 * <p>A restart or an upgrade discards nothing, however full the store is. History that is already
 * in the margin at startup stays until new puts have used half of the space that was left, and an
 * alarm stays until a client tries to write.
 *
 * <p>Confined to the background event loop, except for {@link #historyShare}.
 */
public final class HistoryBudget {

  /** A required compaction, and the limit that requires it. */
  record RequiredCompaction(long revision, StoreLimit limit) {}

  /** The step and the minimum margin are each 1/8 of the budget. */
  private static final int STEP_DIVISOR = 8;

  /** Margin for a sudden burst of writes, capped at a quarter of the budget. */
  private static final long BURST_BYTES = 64 << 20;

  /**
   * The history is measured only once the store size reaches 1/3 of the limit. That is early
   * enough, because the margin always lies in the upper half of the limit.
   */
  private static final int MEASURE_THRESHOLD_DIVISOR = 3;

  /**
   * Once the measured history reaches 1/4 of the store size, a decision need not wait for the rest
   * to be measured.
   */
  private static final int ENOUGH_HISTORY_DIVISOR = 4;

  /** Maximum time that a decision waits for the engine to finish a compaction of unknown size. */
  private static final long MAX_ENGINE_WAIT_NS = TimeUnit.SECONDS.toNanos(10);

  private final Loop loop;
  private final ReaderPool readers;
  private final Supplier<View> view;
  private final LongFunction<StoreLimit> limit;
  private final LongSupplier putBytes;
  private final BooleanSupplier hasBlockedWrite;
  private final RecentWrites recentWrites = new RecentWrites();
  private final HistorySizes sizes = new HistorySizes();

  /** When {@link #sizes} last restarted from the compact revision. */
  private long restartedNs;

  /**
   * The engine's reclaimed revision as of the previous check. The current value isn't used, because
   * it may advance shortly before the engine's size drops.
   */
  private long reclaimedRevision;

  /** Whether a put has been applied since the history was last found to fit. */
  private boolean hasGrown;

  private boolean changesUnread;
  private volatile double historyShare;

  /**
   * Creates a budget. It reads no history while the store is far from its limit.
   *
   * @param limit given the size of the live data, returns the limit of the member that fills up
   *     first; must not block
   * @param putBytes returns the total key and value bytes of the puts since this member began to
   *     serve, which excludes those that it replayed from the log
   * @param hasBlockedWrite whether any member has had no space for a write
   */
  public HistoryBudget(
      Loop loop,
      ReaderPool readers,
      Supplier<View> view,
      LongFunction<StoreLimit> limit,
      LongSupplier putBytes,
      BooleanSupplier hasBlockedWrite) {
    this.loop = loop;
    this.readers = readers;
    this.view = view;
    this.limit = limit;
    this.putBytes = putBytes;
    this.hasBlockedWrite = hasBlockedWrite;
  }

  /**
   * Returns the fraction of the store that is history, from 0 to 1. Returns 0 unless this member is
   * the leader and the store is close enough to a limit for its history to be measured. Any thread.
   */
  public double historyShare() {
    return historyShare;
  }

  /**
   * Keeps tracking the write rate while another member is the leader. Called instead of {@link
   * #check}.
   */
  void sampleAsFollower() {
    hasGrown = recentWrites.sample(loop.nowNs(), putBytes.getAsLong());
    historyShare = 0;
  }

  /** Returns the required compaction, if any. Calls must not overlap. */
  Future<Optional<RequiredCompaction>> check() {
    hasGrown |= recentWrites.sample(loop.nowNs(), putBytes.getAsLong());
    MvccEngine engine = view.get().engine().base();
    long reclaimed = reclaimedRevision;
    reclaimedRevision = engine.reclaimedRevision();
    if (engine.state().logicalBytes() < limit.apply(0).bytes() / MEASURE_THRESHOLD_DIVISOR) {
      historyShare = 0;
      changesUnread = false;
      hasGrown = false;
      return Future.succeededFuture(Optional.empty());
    }
    Position position = sizes.position();
    return readers
        .submit(loop, () -> HistorySizes.read(engine, position), EtcdError.TOO_MANY_REQUESTS)
        .onFailure(cause -> readers.reportFailure(engine, cause))
        .map(slice -> decide(slice, reclaimed));
  }

  /** Whether the last check left changes unread, in which case the next should run immediately. */
  boolean hasUnreadChanges() {
    return changesUnread;
  }

  private Optional<RequiredCompaction> decide(Slice slice, long reclaimed) {
    sizes.add(slice);
    sizes.discardBefore(reclaimed);
    changesUnread = !slice.complete();
    if (slice.restarted()) {
      restartedNs = loop.nowNs();
    }
    EngineState state = slice.state();
    long historyBytes = sizes.bytesAfter(state.compactRevision());
    // History that is compacted but not yet reclaimed isn't live data either. Unread history counts
    // as live, which can only reduce the amount that is compacted.
    long deadBytes = Math.min(state.logicalBytes(), sizes.bytesAfter(reclaimed));
    long liveBytes = state.logicalBytes() - deadBytes;
    historyShare = (double) deadBytes / Math.max(1, state.logicalBytes());
    boolean awaitsEngine =
        !sizes.reachesBackTo(reclaimed) && loop.nowNs() - restartedNs < MAX_ENGINE_WAIT_NS;
    boolean awaitsReading =
        changesUnread && historyBytes < state.logicalBytes() / ENOUGH_HISTORY_DIVISOR;
    if (awaitsEngine || awaitsReading) {
      return Optional.empty();
    }
    StoreLimit fullestLimit = limit.apply(liveBytes);
    long budgetBytes = Math.max(0, fullestLimit.bytes() - liveBytes);
    long excessBytes = historyBytes - (budgetBytes - marginBytes(fullestLimit, liveBytes));
    boolean fits = historyBytes == 0 || excessBytes <= 0;
    if (!changesUnread) {
      recentWrites.recordLive(liveBytes);
      hasGrown &= !fits;
    }
    boolean putsNeedSpace = hasGrown && putBytes.getAsLong() >= budgetBytes - historyBytes;
    if (fits || !(putsNeedSpace || mayClearAlarm(fullestLimit, budgetBytes))) {
      return Optional.empty();
    }
    recentWrites.resetPeakLiveBytes(); // writes do need the space, so restore the full margin
    long bytesToFree = excessBytes + budgetBytes / STEP_DIVISOR;
    return Optional.of(
        new RequiredCompaction(
            sizes.revisionThatFrees(bytesToFree, state.compactRevision()), fullestLimit));
  }

  /**
   * Whether clients are writing, and a compaction could clear NOSPACE for them. On the heap, even a
   * small history can use a lot of memory, so compacting is always worth trying.
   */
  private boolean mayClearAlarm(StoreLimit fullestLimit, long budgetBytes) {
    return view.get().alarms().noSpace()
        && (putBytes.getAsLong() > 0 || hasBlockedWrite.getAsBoolean())
        && (budgetBytes > 0 || fullestLimit.kind() == StoreLimit.Kind.HEAP);
  }

  /**
   * Sizes the margin from the recent peak of live data. A delete enlarges the budget, but the
   * margin must not grow into the history that is needed to revert that delete.
   */
  private long marginBytes(StoreLimit fullestLimit, long liveBytes) {
    long budgetBytes =
        Math.max(0, fullestLimit.bytes() - Math.max(liveBytes, recentWrites.peakLiveBytes()));
    long forBurst = Math.min(BURST_BYTES, budgetBytes / 4);
    long forRate = Math.min(recentWrites.putBytes(), budgetBytes / 2);
    return Math.max(budgetBytes / STEP_DIVISOR, Math.max(forBurst, forRate));
  }
}
