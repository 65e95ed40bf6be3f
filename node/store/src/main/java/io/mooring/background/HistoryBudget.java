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
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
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
 * <p>History is dropped only where that lets a write fit: after a put, or to end NOSPACE. So what a
 * mistaken delete has removed can still be reverted.
 *
 * <p>Confined to the background loop, except for {@link #historyShare}.
 */
public final class HistoryBudget {

  /** A compaction that is needed, and the limit that calls for it. */
  record Drop(long revision, StoreLimit limit) {}

  /** The step, and the smallest margin, are this part of the budget. */
  private static final int STEP_PART = 8;

  /** A margin for a burst that begins without warning, but at most a quarter of the budget. */
  private static final long BURST_BYTES = 64 << 20;

  /** No margin is reached below half of the limit, so reading begins at this part of it. */
  private static final int READ_FROM_PART = 3;

  /** Once this part of the store is known to be history, a decision need not wait for the rest. */
  private static final int ENOUGH_PART = 4;

  /** How long a decision waits for the engine to complete a compaction of unknown size. */
  private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(10);

  private final Loop loop;
  private final ReaderPool readers;
  private final Supplier<View> view;
  private final LongFunction<StoreLimit> limit;
  private final LongSupplier putBytes;
  private final RecentWrites recent = new RecentWrites();
  private final HistorySizes sizes = new HistorySizes();

  /** When {@link #sizes} began at the compact revision. */
  private long restartedNs;

  /** As of the check before: an engine's size may fall a moment later than this rises. */
  private long reclaimedRevision;

  /** Whether there was a put since the history was last found to fit. */
  private boolean grown;

  private boolean behind;
  private volatile double historyShare;

  /**
   * Creates a budget, which reads nothing while the store is far from its limit.
   *
   * @param limit returns that of the member which is full first, given the size of the live data;
   *     never blocks
   * @param putBytes returns the keys and values of all puts so far
   */
  public HistoryBudget(
      Loop loop,
      ReaderPool readers,
      Supplier<View> view,
      LongFunction<StoreLimit> limit,
      LongSupplier putBytes) {
    this.loop = loop;
    this.readers = readers;
    this.view = view;
    this.limit = limit;
    this.putBytes = putBytes;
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
    grown = recent.sample(loop.nowNs(), putBytes.getAsLong());
    historyShare = 0;
  }

  /** Returns the compaction that is needed, if any. One call at a time. */
  Future<Optional<Drop>> check() {
    grown |= recent.sample(loop.nowNs(), putBytes.getAsLong());
    MvccEngine engine = view.get().engine().base();
    long reclaimed = reclaimedRevision;
    reclaimedRevision = engine.reclaimedRevision();
    if (engine.state().logicalBytes() < limit.apply(0).bytes() / READ_FROM_PART) {
      historyShare = 0;
      behind = false;
      grown = false;
      return Future.succeededFuture(Optional.empty());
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

  private Optional<Drop> decide(Slice slice, long reclaimed) {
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
    if (awaitsEngine || awaitsReading) {
      return Optional.empty();
    }
    StoreLimit fullest = limit.apply(liveBytes);
    long budgetBytes = Math.max(0, fullest.bytes() - liveBytes);
    long excessBytes = historyBytes - (budgetBytes - marginBytes(fullest, liveBytes));
    boolean fits = historyBytes == 0 || excessBytes <= 0;
    if (!behind) {
      recent.recordLive(liveBytes);
      grown &= !fits;
    }
    if (fits || !(grown || endsAlarm(fullest, budgetBytes))) {
      return Optional.empty();
    }
    recent.forgetLive(); // writes need the space after all, and so the whole margin
    long dropBytes = excessBytes + budgetBytes / STEP_PART;
    return Optional.of(
        new Drop(sizes.revisionThatFrees(dropBytes, state.compactRevision()), fullest));
  }

  /** On the heap, history of few bytes may take much space, so its loss is always worth a try. */
  private boolean endsAlarm(StoreLimit fullest, long budgetBytes) {
    return view.get().alarms().noSpace()
        && (budgetBytes > 0 || fullest.kind() == StoreLimit.Kind.HEAP);
  }

  /** A delete enlarges the budget, but must not move the margin into the history that undoes it. */
  private long marginBytes(StoreLimit fullest, long liveBytes) {
    long budgetBytes = Math.max(0, fullest.bytes() - Math.max(liveBytes, recent.mostLiveBytes()));
    long forBurst = Math.min(BURST_BYTES, budgetBytes / 4);
    long forRate = Math.min(recent.putBytes(), budgetBytes / 2);
    return Math.max(budgetBytes / STEP_PART, Math.max(forBurst, forRate));
  }
}
