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

  private final SlowRequests slow;
  private final LongAdder ranges = new LongAdder();
  private final LongAdder txns = new LongAdder();
  private final LongAdder proposalsBegun = new LongAdder();
  private final LongAdder proposalsEnded = new LongAdder();
  private final LongAdder proposalsFailed = new LongAdder();
  final LongAdder healthSuccesses = new LongAdder();
  final LongAdder healthFailures = new LongAdder();
  private final DurationsByResult rangeRequests = DurationsByResult.ofRequests();
  private final DurationsByResult readOnlyTxns = DurationsByResult.ofRequests();
  private final DurationsByResult scans = DurationsByResult.ofSteps();
  private final LongAdder promotions = new LongAdder();
  private final Map<String, LongAdder> promotionFailures = new ConcurrentHashMap<>();
  private final Map<Command.BodyCase, DurationsByResult> writes =
      new EnumMap<>(Command.BodyCase.class);
  private final Map<Probes.Check, ProbeResults> live = results(Probes.LIVE);
  private final Map<Probes.Check, ProbeResults> ready = results(Probes.READY);

  /** Counts a health check's passes and failures, and keeps its last result. */
  public static final class ProbeResults {
    private final LongAdder passed = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private volatile boolean passing;

    private void add(boolean pass) {
      (pass ? passed : failed).increment();
      passing = pass;
    }

    public long passed() {
      return passed.sum();
    }

    public long failed() {
      return failed.sum();
    }

    /** Returns whether the last run passed, or false before the first run. */
    public boolean passing() {
      return passing;
    }
  }

  /** Creates an instance whose slow request log uses etcd's default thresholds. */
  public ServiceStats() {
    this(new SlowRequests(300_000_000, 100_000_000));
  }

  public ServiceStats(SlowRequests slow) {
    this.slow = slow;
    for (Command.BodyCase kind : Command.BodyCase.values()) {
      writes.put(kind, DurationsByResult.ofRequests());
    }
  }

  private static Map<Probes.Check, ProbeResults> results(Iterable<Probes.Check> checks) {
    Map<Probes.Check, ProbeResults> results = new EnumMap<>(Probes.Check.class);
    checks.forEach(check -> results.put(check, new ProbeResults()));
    return results;
  }

  /** Returns the slow request log. */
  public SlowRequests slow() {
    return slow;
  }

  public void countRange() {
    ranges.increment();
  }

  public void countTxn() {
    txns.increment();
  }

  public void proposalBegan() {
    proposalsBegun.increment();
  }

  public void proposalEnded() {
    proposalsEnded.increment();
  }

  public void proposalFailed() {
    proposalsFailed.increment();
  }

  /** Returns the durations of one kind of write, from proposal to outcome. */
  public DurationsByResult writes(Command.BodyCase kind) {
    return Check.present(writes.get(kind), "every kind of command is timed");
  }

  void probed(boolean readiness, Probes.Check check, boolean pass) {
    Check.present((readiness ? ready : live).get(check), "a check of this probe").add(pass);
  }

  /** Returns the number of valid range requests. */
  public long ranges() {
    return ranges.sum();
  }

  /** Returns the number of valid transactions. */
  public long txns() {
    return txns.sum();
  }

  /** Returns the number of proposals started. */
  public long proposals() {
    return proposalsBegun.sum();
  }

  /** Returns the number of proposals that have no outcome yet. */
  public long proposalsPending() {
    return Math.max(0, proposalsBegun.sum() - proposalsEnded.sum());
  }

  /**
   * Returns the number of proposals that got no outcome, because consensus rejected them or they
   * timed out.
   */
  public long proposalsFailed() {
    return proposalsFailed.sum();
  }

  /** Counts an attempt to promote a learner. {@code failure} is null if it succeeded. */
  public void promoted(@Nullable Throwable failure) {
    if (failure == null) {
      promotions.increment();
    } else if (failure instanceof EtcdException refusal) {
      // The texts are EtcdError constants, so the map stays small.
      promotionFailures
          .computeIfAbsent(refusal.error().text(), text -> new LongAdder())
          .increment();
    }
  }

  /** Returns the number of learners that this member has promoted as the leader. */
  public long promotions() {
    return promotions.sum();
  }

  /** Passes each reason for a failed promotion to the visitor, with its count. */
  public void forEachPromotionFailure(ObjDoubleConsumer<String> visitor) {
    promotionFailures.forEach((text, count) -> visitor.accept(text, count.sum()));
  }

  /** Returns how many {@code /health} checks have passed. */
  public long healthSuccesses() {
    return healthSuccesses.sum();
  }

  /** Returns how many {@code /health} checks have failed. */
  public long healthFailures() {
    return healthFailures.sum();
  }

  /** Returns the durations of range requests, from arrival to response. */
  public DurationsByResult rangeRequests() {
    return rangeRequests;
  }

  /** Returns the durations of read-only transactions. */
  public DurationsByResult readOnlyTxns() {
    return readOnlyTxns;
  }

  /** Returns the durations of range requests, excluding the wait for a current view. */
  public DurationsByResult scans() {
    return scans;
  }

  /** Passes each command type's write durations, from proposal to outcome, to the visitor. */
  public void forEachWrite(BiConsumer<Command.BodyCase, DurationsByResult> visitor) {
    writes.forEach(visitor);
  }

  /**
   * Passes each check's results to the visitor, for {@code /readyz} if {@code readiness} is true
   * and otherwise for {@code /livez}.
   */
  public void forEachCheck(boolean readiness, BiConsumer<Probes.Check, ProbeResults> visitor) {
    (readiness ? ready : live).forEach(visitor);
  }
}
