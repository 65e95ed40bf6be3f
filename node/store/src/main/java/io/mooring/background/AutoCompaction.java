package io.mooring.background;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.background.HistoryBudget.RequiredCompaction;
import io.mooring.base.LogThrottle;
import io.mooring.base.TimeoutPolicy;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.Consensus;
import io.mooring.raft.Proposals;
import io.mooring.raft.RaftStatus;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts old revisions automatically while this member is the leader. It supports etcd's two
 * modes:
 *
 * <ul>
 *   <li>Periodic mode retains a time span. The revision is sampled every tenth of min(retention, 1
 *       h). The first compaction runs after one retention period, and later ones every
 *       min(retention, 1 h). Each compacts to the revision that was current one retention period
 *       ago. With a retention of 10 h, the first runs after 10 h and the rest run hourly.
 *   <li>Revision mode retains a number of revisions. Every 5 minutes it compacts to the current
 *       revision minus that number.
 * </ul>
 *
 * <p>With a {@link HistoryBudget}, it also compacts whenever the history no longer fits, in either
 * mode and even if no retention is set.
 *
 * <p>With a {@link CompactionSampleFile}, the retention period continues across restarts instead of
 * starting over.
 *
 * <p>No revision is compacted twice. Failures are logged and retried. Runs on the background event
 * loop.
 */
public final class AutoCompaction {

  private static final Logger LOG = LoggerFactory.getLogger(AutoCompaction.class);
  private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);
  private static final long REVISION_INTERVAL_NS = TimeUnit.MINUTES.toNanos(5);
  private static final int SAMPLES_PER_INTERVAL = 10;

  /**
   * Interval between space checks. It matches the check interval of the NOSPACE alarm, which these
   * checks are meant to prevent.
   */
  static final long SPACE_INTERVAL_NS = 100_000_000;

  /**
   * The timeout for a space-based compaction. It is generous, because when disk space is low,
   * admission control first reads all the history that the compaction retains.
   */
  private static final long SPACE_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(10);

  private final Loop loop;
  private final Clock clock;
  private final Consensus consensus;
  private final Proposals proposals;
  private final long memberId;
  private final boolean periodic;

  /** Nanoseconds in periodic mode, or a number of revisions in revision mode; 0 if not set. */
  private final long retention;

  private final ArrayDeque<Long> samples = new ArrayDeque<>();
  private @Nullable CompactionSampleFile file;
  private long lastCompactionNs;

  /** Minimum time between the last compaction and the next. */
  private long minIntervalNs;

  private long lastCompactedRevision;

  /** End of the last interval that was checked. */
  private long lastCheckedNs;

  /** The store's revision when the clock was last read. */
  private long seenRevision;

  /** Completes when the last check has finished compacting and saving its samples. */
  private Future<?> lastCheck = Future.succeededFuture();

  private @Nullable HistoryAge historyAge;
  private @Nullable Periodic spaceTimer;
  private final LogThrottle spaceInfoThrottle = new LogThrottle(TimeUnit.MINUTES.toNanos(10));
  private final LogThrottle spaceWarningThrottle = new LogThrottle(TimeUnit.SECONDS.toNanos(10));
  private final LongAdder spaceCompactions = new LongAdder();

  /** The term of the space check in progress; 0 if there is none. */
  private long spaceCheckTerm;

  private boolean stopped;

  private AutoCompaction(
      Loop loop,
      Clock clock,
      Consensus consensus,
      Proposals proposals,
      long memberId,
      boolean periodic,
      long retention) {
    this.loop = loop;
    this.clock = clock;
    this.consensus = consensus;
    this.proposals = proposals;
    this.memberId = memberId;
    this.periodic = periodic;
    this.retention = retention;
  }

  /** Creates a schedule that retains {@code retentionNs} of history. */
  public static AutoCompaction periodic(
      Loop loop,
      Clock clock,
      Consensus consensus,
      Proposals proposals,
      long memberId,
      long retentionNs) {
    return new AutoCompaction(loop, clock, consensus, proposals, memberId, true, retentionNs);
  }

  /** Creates a schedule that retains the given number of revisions, or all of them if it is 0. */
  public static AutoCompaction byRevision(
      Loop loop,
      Clock clock,
      Consensus consensus,
      Proposals proposals,
      long memberId,
      long revisions) {
    return new AutoCompaction(loop, clock, consensus, proposals, memberId, false, revisions);
  }

  /** Also compacts the oldest history when it exceeds the budget. Call before {@link #start}. */
  public AutoCompaction withBudget(HistoryBudget budget) {
    spaceTimer = Periodic.of(loop, SPACE_INTERVAL_NS, () -> checkSpace(budget));
    return this;
  }

  /**
   * Reports restored samples and space-based compactions to {@code age}. Call before {@link
   * #start}.
   */
  public AutoCompaction withHistoryAge(HistoryAge age) {
    historyAge = age;
    return this;
  }

  /** Returns the number of times this member has compacted to free space. Any thread. */
  public long spaceCompactions() {
    return spaceCompactions.sum();
  }

  /**
   * Persists the samples in a file if the retention is at least an hour. A shorter retention
   * elapses between restarts anyway, and would need frequent writes. Call before {@link #start}.
   */
  public AutoCompaction withSampleFile(CompactionSampleFile samplesAcrossRestarts) {
    if (periodic && retention >= HOUR_NS) {
      file = samplesAcrossRestarts;
    }
    return this;
  }

  /** Starts the schedule. Any thread. */
  public void start() {
    if (spaceTimer != null) {
      spaceTimer.start();
    }
    if (retention == 0) {
      return;
    }
    loop.execute(() -> {
      List<Long> restored = file == null ? List.of() : file.restoredRevisions(intervalNs());
      restored.forEach(this::addSample);
      if (historyAge != null) {
        historyAge.restore(restored, intervalNs());
      }
      // Don't sample on restart, or frequent restarts would make the history seem older than it
      // is.
      if (samples.isEmpty()) {
        sample();
      }
      lastCheckedNs = clock.nowNs();
      seenRevision = consensus.view().revision();
      lastCompactionNs = lastCheckedNs - Math.max(0, samples.size() - 1) * intervalNs();
      minIntervalNs = retention;
      loop.timer(intervalNs(), this::tick);
    });
  }

  /** Stops the schedule. Any thread. */
  public void stop() {
    if (spaceTimer != null) {
      spaceTimer.stop();
    }
    loop.execute(() -> stopped = true);
  }

  private long intervalNs() {
    return periodic
        ? Math.max(1, Math.min(retention, HOUR_NS) / SAMPLES_PER_INTERVAL)
        : REVISION_INTERVAL_NS;
  }

  /**
   * Runs any check that is due without waiting for the timer. For tests. Any thread.
   *
   * @param caller the event loop on which the future completes
   * @return completes once any compaction that is due has finished, successfully or not
   */
  public Future<Void> runDueCheck(Loop caller) {
    Promise<Void> done = caller.promise();
    loop.execute(() -> {
      checkIfDue();
      lastCheck.onComplete(ended -> done.complete());
    });
    return done.future();
  }

  private long maxSamples() {
    return retention / intervalNs() + 1;
  }

  private void sample() {
    if (periodic) {
      addSample(consensus.view().revision());
    }
  }

  private void addSample(long revision) {
    samples.add(revision);
    if (samples.size() > maxSamples()) {
      samples.remove();
    }
  }

  private Future<?> save() {
    return file == null ? Future.succeededFuture() : file.save(loop, intervalNs(), samples);
  }

  private void tick() {
    if (!stopped) {
      checkIfDue();
      loop.timer(Math.max(0, lastCheckedNs + intervalNs() - clock.nowNs()), this::tick);
    }
  }

  /**
   * Runs a check if an interval has elapsed. If several have, as after a pause or a clock jump,
   * only the last is checked.
   */
  private void checkIfDue() {
    long intervals = (clock.nowNs() - lastCheckedNs) / intervalNs();
    if (retention > 0 && intervals > 0) {
      lastCheckedNs += intervals * intervalNs();
      for (long i = 1; periodic && i < intervals && i <= maxSamples(); i++) {
        addSample(seenRevision);
      }
      Future<?> compacted = compactIfDue();
      sample();
      lastCheck = Future.join(compacted, save());
    }
    seenRevision = consensus.view().revision();
  }

  private Future<?> compactIfDue() {
    if (consensus.status().leaderId() == memberId) {
      long nowNs = lastCheckedNs;
      if (!periodic) {
        View view = consensus.view();
        return compact(view.gaps().minus(view.revision(), retention), nowNs);
      }
      if (nowNs - lastCompactionNs >= minIntervalNs) {
        minIntervalNs = Math.min(retention, HOUR_NS);
        return compact(samples.element(), nowNs);
      }
    }
    return Future.succeededFuture();
  }

  private Future<?> compact(long revision, long nowNs) {
    if (revision <= 0 || revision == lastCompactedRevision) {
      return Future.succeededFuture();
    }
    return propose(revision, TimeoutPolicy.DEFAULT_REQUEST_TIMEOUT_NS)
        .onSuccess(outcome -> {
          if (outcome.rejection() == null || outcome.rejection() == EtcdError.COMPACTED) {
            lastCompactedRevision = revision;
            lastCompactionNs = nowNs;
            if (outcome.rejection() == null) {
              LOG.info("automatically compacted to revision {}", revision);
            }
          } else {
            LOG.warn("automatic compaction rejected: {}", outcome.rejection().text());
          }
        })
        .onFailure(cause ->
            LOG.warn(
                "automatic compaction to revision {} failed: {}",
                revision,
                describeFailure(cause)));
  }

  /**
   * Runs at most one space check at a time per term. A check from an earlier term can take a long
   * time, so it must not block those of the current term.
   */
  private void checkSpace(HistoryBudget budget) {
    RaftStatus raft = consensus.status();
    if (stopped || raft.leaderId() != memberId) {
      budget.sampleAsFollower();
    } else if (spaceCheckTerm != raft.term()) {
      spaceCheckTerm = raft.term();
      budget
          .check()
          .compose(
              required -> required.map(this::compactForSpace).orElseGet(Future::succeededFuture))
          .onComplete(done -> onSpaceCheckDone(budget, raft.term(), done));
    }
  }

  private void onSpaceCheckDone(HistoryBudget budget, long term, AsyncResult<Void> result) {
    if (spaceCheckTerm == term) {
      spaceCheckTerm = 0;
    }
    if (result.succeeded() && budget.hasUnreadChanges()) {
      loop.execute(() -> checkSpace(budget));
    } else if (result.failed() && !stopped && spaceWarningThrottle.tryAcquire(loop.nowNs())) {
      LOG.warn("automatic compaction to free space failed: {}", describeFailure(result.cause()));
    }
  }

  /**
   * Compacts to free space. During a compaction, an engine copies the versions that are overwritten
   * after the target revision. If a disk has no room for the copies, this retries with a target
   * halfway to the current revision, and so on. Compacting to the current revision copies nothing.
   */
  private Future<Void> compactForSpace(RequiredCompaction required) {
    long revision = required.revision();
    if (stopped || revision <= Math.max(1, consensus.view().compactRevision())) {
      return Future.succeededFuture();
    }
    return propose(revision, SPACE_TIMEOUT_NS)
        .compose(
            outcome -> onSpaceCompactionResult(required, outcome),
            cause -> {
              long newest = consensus.view().revision();
              return MooringError.NO_DISK_SPACE.caused(cause) && revision < newest
                  ? compactForSpace(
                      new RequiredCompaction(newest - (newest - revision) / 2, required.limit()))
                  : Future.failedFuture(cause);
            });
  }

  private Future<Void> onSpaceCompactionResult(RequiredCompaction required, Outcome outcome) {
    WireError rejection = outcome.rejection();
    if (rejection != null) {
      return rejection == EtcdError.COMPACTED
          ? Future.succeededFuture()
          : Future.failedFuture(rejection.exception());
    }
    spaceCompactions.increment();
    if (historyAge != null) {
      historyAge.recordSpaceCompaction(required.revision());
    }
    if (spaceInfoThrottle.tryAcquire(loop.nowNs())) {
      LOG.info(
          "automatically compacted to revision {} to free space: {}",
          required.revision(),
          required.limit().describe());
    }
    return Future.succeededFuture();
  }

  private Future<Outcome> propose(long revision, long timeoutNs) {
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(revision).build();
    Command command = Command.newBuilder().setByMember(true).setCompaction(request).build();
    return proposals.propose(loop, command, loop.nowNs() + timeoutNs);
  }

  private static String describeFailure(Throwable cause) {
    return cause instanceof EtcdException ? String.valueOf(cause.getMessage()) : cause.toString();
  }
}
