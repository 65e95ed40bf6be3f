package io.mooring.raft;

import io.mooring.base.Limits;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether this member lags behind the leader. Each ReadIndex response reports the leader's
 * applied index. The <i>age</i> of this member's state is the time since it sent the latest request
 * whose reported index it has reached. A backlog that it shares with the leader therefore does not
 * count as lag. The member's own commit index cannot reveal lag, because on a slow link that index
 * is as stale as its entries.
 *
 * <p>A member with a stale state has {@link Limits#LEADERLESS_SECONDS} to catch up, which is also
 * the time allowed for an election. All times come from the Raft event loop's clock, so a test that
 * advances the lease clock causes no lag. Confined to that loop, unless a method says otherwise.
 */
final class LagDetector {

  private static final long PROBE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
  private static final long MIN_STALE_NS = TimeUnit.SECONDS.toNanos(Limits.STALE_STATE_SECONDS);
  private static final long MAX_CATCH_UP_NS = TimeUnit.SECONDS.toNanos(Limits.LEADERLESS_SECONDS);

  /**
   * A tick that is delayed by more than this indicates a pause, during which the member could not
   * catch up.
   */
  private static final long MAX_TICK_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(500);

  // Enough samples to cover a delay well beyond the lag threshold.
  private static final long SAMPLE_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int MAX_SAMPLES = 256;

  /** The leader's applied index at some time after a ReadIndex request was sent. */
  private record Sample(long leaderAppliedIndex, long requestedNs) {}

  /** The samples that this member has not caught up with, oldest first. */
  private final ArrayDeque<Sample> samples = new ArrayDeque<>();

  private final long staleThresholdNs;
  private final long maxTickNs;

  /** The state includes everything that the leader had applied by this time. */
  private long upToDateAtNs;

  private long probedAtNs;
  private long tickedAtNs;

  /** How long the member has been running with a stale state. */
  private long catchingUpNs;

  private volatile long lagNs;

  /** Like {@link #upToDateAtNs}, which starts at startup, but null until there is evidence. */
  private volatile @Nullable Long confirmedAtNs;

  /** What an earlier run knew, until the Raft log has been replayed that far. */
  private @Nullable Sample restored;

  LagDetector(DriverConfig config, long nowNs) {
    // A follower may wait up to two election timeouts before it replaces a hung leader.
    this.staleThresholdNs =
        Math.max(MIN_STALE_NS, 2 * config.tickNs() * config.core().electionTicks());
    this.maxTickNs = config.tickNs() + MAX_TICK_DELAY_NS;
    this.upToDateAtNs = nowNs;
    this.probedAtNs = nowNs;
    this.tickedAtNs = nowNs;
  }

  /** See {@link Consensus#lagNs}. Any thread. */
  long lagNs() {
    return lagNs;
  }

  /** See {@link Consensus#stateAgeNs}. Any thread. */
  long stateAgeNs(long nowNs) {
    Long atNs = confirmedAtNs;
    return atNs == null ? Consensus.UNKNOWN_AGE : Math.max(0, nowNs - atNs);
  }

  /** Records that the state at {@code index} was up to date at a time before this startup. */
  void restore(long index, long timeNs) {
    restored = new Sample(index, timeNs);
  }

  /** Records the leader's applied index from its response to a ReadIndex request. */
  void recordLeaderApplied(long index, long requestedNs) {
    boolean due =
        samples.isEmpty() || requestedNs - samples.getLast().requestedNs >= SAMPLE_INTERVAL_NS;
    if (due && samples.size() < MAX_SAMPLES) {
      samples.add(new Sample(index, requestedNs));
    }
  }

  /** Records this member's applied index. */
  void recordApplied(long index) {
    if (restored != null && restored.leaderAppliedIndex <= index) {
      confirm(restored.requestedNs);
      restored = null;
    }
    while (!samples.isEmpty() && samples.element().leaderAppliedIndex <= index) {
      markUpToDate(samples.remove().requestedNs);
    }
  }

  /** Records that the state includes everything that the leader had applied by {@code timeNs}. */
  void markUpToDate(long timeNs) {
    confirm(timeNs);
    if (timeNs - upToDateAtNs > 0) {
      upToDateAtNs = timeNs;
      if (catchingUpNs > 0 && tickedAtNs - timeNs < staleThresholdNs) {
        reset();
      }
    }
  }

  /** Updates {@link #lagNs} from the state's current age. */
  void tick(long nowNs, long leaderlessNs) {
    long ageNs = nowNs - upToDateAtNs;
    if (leaderlessNs >= MIN_STALE_NS) {
      reset(); // readers already see "no leader", and catching up with the next one takes time
    } else if (ageNs >= staleThresholdNs) {
      catchingUpNs += Math.min(nowNs - tickedAtNs, maxTickNs);
      lagNs = catchingUpNs >= MAX_CATCH_UP_NS ? ageNs : 0;
    }
    tickedAtNs = nowNs;
  }

  /**
   * Returns whether to send a ReadIndex request now, because no recent read has measured the age.
   */
  boolean tryStartProbe(long nowNs) {
    if (nowNs - upToDateAtNs < PROBE_INTERVAL_NS || nowNs - probedAtNs < PROBE_INTERVAL_NS) {
      return false;
    }
    probedAtNs = nowNs;
    return true;
  }

  private void confirm(long timeNs) {
    Long atNs = confirmedAtNs;
    if (atNs == null || timeNs - atNs > 0) {
      confirmedAtNs = timeNs;
    }
  }

  private void reset() {
    catchingUpNs = 0;
    lagNs = 0;
  }
}
