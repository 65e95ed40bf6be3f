package io.mooring.apply;

import io.mooring.api.internalpb.Command;
import io.mooring.base.Check;
import io.mooring.base.DurationsByResult;
import io.mooring.base.Histogram;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;

/** Metrics for an {@link ApplyDriver}. Readable from any thread. */
public final class ApplyMeter {

  private static final long NONE = Long.MIN_VALUE;

  private final Map<Command.BodyCase, DurationsByResult> applyNs =
      new EnumMap<>(Command.BodyCase.class);

  /** The number of commands that took longer than {@link ApplyDriver.Settings#slowThresholdNs}. */
  public final LongAdder slowCommands = new LongAdder();

  /** The total size of the keys and values put since startup. */
  public final LongAdder putBytes = new LongAdder();

  /**
   * The durations of engine commits in nanoseconds, including the wait for a full write-behind
   * buffer.
   */
  public final Histogram commitNs = Histogram.doubling(100_000, 20);

  /**
   * The durations of the apply thread's busy periods, in nanoseconds. An entry that arrives during
   * one has to wait.
   */
  public final Histogram busyPeriodNs = Histogram.doubling(100_000, 20);

  /**
   * The durations of compactions in milliseconds, from being applied until the engine had removed
   * the old revisions.
   */
  public final Histogram compactionMs = Histogram.doubling(100, 14);

  private volatile long compactionEndedNs = NONE;
  private volatile boolean largeDeleteRunning;
  private long compactingTo;
  private long compactionBeganNs;

  ApplyMeter() {
    for (Command.BodyCase kind : Command.BodyCase.values()) {
      applyNs.put(kind, DurationsByResult.ofSteps());
    }
  }

  void recordApplied(Command.BodyCase kind, boolean succeeded, long tookNs) {
    durations(kind).record(succeeded, tookNs);
  }

  private DurationsByResult durations(Command.BodyCase kind) {
    return Check.present(applyNs.get(kind), "no duration histogram for this command type");
  }

  void recordCommit(long tookNs, long batchPutBytes) {
    commitNs.record(tookNs);
    putBytes.add(batchPutBytes);
  }

  void largeDeleteRunning(boolean running) {
    largeDeleteRunning = running;
  }

  /** Returns whether a large delete is running on its own thread. */
  public boolean largeDeleteRunning() {
    return largeDeleteRunning;
  }

  /**
   * Records that a compaction was applied. If another is still running, the two are timed as one.
   */
  void recordCompactionStart(long revision, long nowNs) {
    if (compactingTo == 0) {
      compactionBeganNs = nowNs;
    }
    compactingTo = revision;
  }

  /** Records that the engine has removed everything below a revision. */
  void recordReclaimed(long revision, long nowNs) {
    if (compactingTo != 0 && revision >= compactingTo) {
      compactingTo = 0;
      compactionMs.record((nowNs - compactionBeganNs) / 1_000_000);
      compactionEndedNs = nowNs;
    }
  }

  /** Calls the visitor with the durations of each kind of command. */
  public void forEachKind(BiConsumer<Command.BodyCase, DurationsByResult> visitor) {
    applyNs.forEach(visitor);
  }

  /** Returns the total time that this member has spent applying lease expirations. */
  public long totalExpiryNs() {
    return durations(Command.BodyCase.EXPIRE_LEASES).succeeded.sum();
  }

  /**
   * Returns when the last compaction finished, on the apply loop's clock. Valid only if {@link
   * #hasFinishedCompaction} is true.
   */
  public long compactionEndedNs() {
    return compactionEndedNs;
  }

  /** Returns whether any compaction has finished since startup. */
  public boolean hasFinishedCompaction() {
    return compactionEndedNs != NONE;
  }
}
