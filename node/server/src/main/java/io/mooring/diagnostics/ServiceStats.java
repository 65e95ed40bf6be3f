package io.mooring.diagnostics;

import io.mooring.api.error.EtcdException;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Check;
import io.mooring.base.DurationsByResult;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.ObjDoubleConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Service counters and durations, aggregated over all of a member's client event loops.
 * Thread-safe.
 */
public final class ServiceStats {

  private final SlowRequestLog slowRequestLog;

  /** The number of valid range requests. */
  public final LongAdder ranges = new LongAdder();

  /** The number of valid transactions. */
  public final LongAdder txns = new LongAdder();

  /** The number of proposals started. */
  public final LongAdder proposalsBegun = new LongAdder();

  public final LongAdder proposalsEnded = new LongAdder();

  /**
   * The number of proposals that got no outcome, because consensus rejected them or they timed out.
   */
  public final LongAdder proposalsFailed = new LongAdder();

  /** The number of {@code /health} checks that have passed. */
  public final LongAdder healthSuccesses = new LongAdder();

  /** The number of {@code /health} checks that have failed. */
  public final LongAdder healthFailures = new LongAdder();

  /** The durations of range requests, from arrival to response. */
  public final DurationsByResult rangeRequests = DurationsByResult.ofRequests();

  /** The durations of read-only transactions. */
  public final DurationsByResult readOnlyTxns = DurationsByResult.ofRequests();

  /** The durations of range requests, excluding the wait for a current view. */
  public final DurationsByResult scans = DurationsByResult.ofSteps();

  /** The number of learners that this member has promoted as the leader. */
  public final LongAdder promotions = new LongAdder();

  private final Map<String, LongAdder> promotionFailures = new ConcurrentHashMap<>();
  private final Map<Command.BodyCase, DurationsByResult> writes =
      new EnumMap<>(Command.BodyCase.class);
  private final Map<HealthProbes.Check, ProbeResults> live = results(HealthProbes.LIVENESS_CHECKS);
  private final Map<HealthProbes.Check, ProbeResults> ready =
      results(HealthProbes.READINESS_CHECKS);

  /** Counts a health check's passes and failures, and keeps its last result. */
  public static final class ProbeResults {
    public final LongAdder passed = new LongAdder();
    public final LongAdder failed = new LongAdder();
    private volatile boolean passing;

    private void add(boolean pass) {
      (pass ? passed : failed).increment();
      passing = pass;
    }

    /** Returns whether the last run passed, or false before the first run. */
    public boolean passing() {
      return passing;
    }
  }

  /** Creates an instance whose slow request log uses etcd's default thresholds. */
  public ServiceStats() {
    this(new SlowRequestLog(300_000_000, 100_000_000));
  }

  public ServiceStats(SlowRequestLog slowRequestLog) {
    this.slowRequestLog = slowRequestLog;
    for (Command.BodyCase kind : Command.BodyCase.values()) {
      writes.put(kind, DurationsByResult.ofRequests());
    }
  }

  private static Map<HealthProbes.Check, ProbeResults> results(
      Iterable<HealthProbes.Check> checks) {
    Map<HealthProbes.Check, ProbeResults> results = new EnumMap<>(HealthProbes.Check.class);
    checks.forEach(check -> results.put(check, new ProbeResults()));
    return results;
  }

  /** Returns the slow request log. */
  public SlowRequestLog slowRequestLog() {
    return slowRequestLog;
  }

  /** Returns the durations of one kind of write, from proposal to outcome. */
  public DurationsByResult writes(Command.BodyCase kind) {
    return Check.present(writes.get(kind), "missing histogram for the command type");
  }

  void recordProbe(boolean readiness, HealthProbes.Check check, boolean pass) {
    Check.present((readiness ? ready : live).get(check), "the check does not belong to this probe")
        .add(pass);
  }

  /** Returns the number of proposals that have no outcome yet. */
  public long proposalsPending() {
    return Math.max(0, proposalsBegun.sum() - proposalsEnded.sum());
  }

  /** Counts an attempt to promote a learner. {@code failure} is null if it succeeded. */
  public void recordPromotion(@Nullable Throwable failure) {
    if (failure == null) {
      promotions.increment();
    } else if (failure instanceof EtcdException rejection) {
      // The texts are EtcdError constants, so the map stays small.
      promotionFailures
          .computeIfAbsent(rejection.error().text(), text -> new LongAdder())
          .increment();
    }
  }

  /** Passes each reason for a failed promotion to the visitor, with its count. */
  public void forEachPromotionFailure(ObjDoubleConsumer<String> visitor) {
    promotionFailures.forEach((text, count) -> visitor.accept(text, count.sum()));
  }

  /** Passes each command type's write durations, from proposal to outcome, to the visitor. */
  public void forEachWrite(BiConsumer<Command.BodyCase, DurationsByResult> visitor) {
    writes.forEach(visitor);
  }

  /**
   * Passes each check's results to the visitor, for {@code /readyz} if {@code readiness} is true
   * and otherwise for {@code /livez}.
   */
  public void forEachCheck(
      boolean readiness, BiConsumer<HealthProbes.Check, ProbeResults> visitor) {
    (readiness ? ready : live).forEach(visitor);
  }
}
