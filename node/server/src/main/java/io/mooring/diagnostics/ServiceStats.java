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

/** Counters and durations of the services, over all client loops of a member. Any thread. */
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

  /** Counts how often a health check passed and failed, and keeps its last result. */
  public static final class ProbeResults {
    private final LongAdder passed = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private volatile boolean passing;

    private void add(boolean pass) {
      (pass ? passed : failed).increment();
      passing = pass;
    }

    /** How often the check has passed. */
    public long passed() {
      return passed.sum();
    }

    /** How often the check has failed. */
    public long failed() {
      return failed.sum();
    }

    /** Whether the last run passed; false before the first run. */
    public boolean passing() {
      return passing;
    }
  }

  /** Creates counters at zero, and a log of slow requests with etcd's thresholds. */
  public ServiceStats() {
    this(new SlowRequests(300_000_000, 100_000_000));
  }

  /** Creates counters at zero. */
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

  /** The log of slow requests. */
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

  /** Durations of one kind of write, from proposal to outcome. */
  public DurationsByResult writes(Command.BodyCase kind) {
    return Check.present(writes.get(kind), "every kind of command is timed");
  }

  void probed(boolean readiness, Probes.Check check, boolean pass) {
    Check.present((readiness ? ready : live).get(check), "a check of this probe").add(pass);
  }

  /** Range requests that were valid. */
  public long ranges() {
    return ranges.sum();
  }

  /** Transactions that were valid. */
  public long txns() {
    return txns.sum();
  }

  /** Proposals that have begun. */
  public long proposals() {
    return proposalsBegun.sum();
  }

  /** Proposals without an outcome so far. */
  public long proposalsPending() {
    return Math.max(0, proposalsBegun.sum() - proposalsEnded.sum());
  }

  /** Proposals that ended without an outcome: refused by consensus, or timed out. */
  public long proposalsFailed() {
    return proposalsFailed.sum();
  }

  /** Counts an attempt to promote a learner; {@code failure} is null when it succeeded. */
  public void promoted(@Nullable Throwable failure) {
    if (failure == null) {
      promotions.increment();
    } else if (failure instanceof EtcdException refusal) {
      // The texts are constants of EtcdError, so the map stays small.
      promotionFailures
          .computeIfAbsent(refusal.error().text(), text -> new LongAdder())
          .increment();
    }
  }

  /** Learners that this member has promoted as the leader. */
  public long promotions() {
    return promotions.sum();
  }

  /** Passes each reason for a failed promotion to the visitor, with its count. */
  public void forEachPromotionFailure(ObjDoubleConsumer<String> visitor) {
    promotionFailures.forEach((text, count) -> visitor.accept(text, count.sum()));
  }

  /** How often {@code /health} found the member healthy. */
  public long healthSuccesses() {
    return healthSuccesses.sum();
  }

  /** How often {@code /health} found a fault. */
  public long healthFailures() {
    return healthFailures.sum();
  }

  /** Durations of range requests, from arrival to answer. */
  public DurationsByResult rangeRequests() {
    return rangeRequests;
  }

  /** Durations of transactions that only read. */
  public DurationsByResult readOnlyTxns() {
    return readOnlyTxns;
  }

  /** Durations of range requests without the wait for a current view. */
  public DurationsByResult scans() {
    return scans;
  }

  /** Passes the durations of writes, from proposal to outcome, to the visitor by command. */
  public void forEachWrite(BiConsumer<Command.BodyCase, DurationsByResult> visitor) {
    writes.forEach(visitor);
  }

  /** Passes the results of {@code /readyz}, or else of {@code /livez}, to the visitor. */
  public void forEachCheck(boolean readiness, BiConsumer<Probes.Check, ProbeResults> visitor) {
    (readiness ? ready : live).forEach(visitor);
  }
}
