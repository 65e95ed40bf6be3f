package io.mooring.background;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.base.TimeoutPolicy;
import io.mooring.eventloop.Loop;
import io.mooring.raft.Consensus;
import io.mooring.raft.Proposals;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts old revisions automatically while this member leads, with etcd's two modes:
 *
 * <ul>
 *   <li>Periodic, for a retention time. The revision is sampled every tenth of min(retention, 1 h).
 *       The first compaction runs after one retention time, later ones every min(retention, 1 h).
 *       Each compacts to the revision of one retention time ago. With a retention of 10 h, the
 *       first runs after 10 h and the next ones every hour.
 *   <li>By revision, for a number of revisions to keep. Every 5 minutes it compacts to the current
 *       revision minus that number.
 * </ul>
 *
 * <p>With a {@link SampleFile}, the retention time goes on after a restart, and does not begin
 * again.
 *
 * <p>A revision is not compacted twice. Failures are logged and tried again. Runs on the background
 * loop.
 */
public final class AutoCompaction {

  private static final Logger LOG = LoggerFactory.getLogger(AutoCompaction.class);
  private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);
  private static final long REVISION_INTERVAL_NS = TimeUnit.MINUTES.toNanos(5);
  private static final int SAMPLES_PER_INTERVAL = 10;

  private final Loop loop;
  private final Consensus consensus;
  private final Proposals proposals;
  private final long memberId;
  private final boolean periodic;

  /** Nanoseconds in periodic mode, a number of revisions otherwise. */
  private final long retention;

  private final ArrayDeque<Long> samples = new ArrayDeque<>();
  private @Nullable SampleFile file;
  private long lastCompactionNs;

  /** Shortest time from the last compaction to the next. */
  private long pauseNs;

  private long lastRevision;

  /** Skipped time that has not added up to an interval yet. */
  private long skippedNs;

  private boolean stopped;

  private AutoCompaction(
      Loop loop,
      Consensus consensus,
      Proposals proposals,
      long memberId,
      boolean periodic,
      long retention) {
    this.loop = loop;
    this.consensus = consensus;
    this.proposals = proposals;
    this.memberId = memberId;
    this.periodic = periodic;
    this.retention = retention;
  }

  /** Keeps the history of a retention time. */
  public static AutoCompaction periodic(
      Loop loop, Consensus consensus, Proposals proposals, long memberId, long retentionNs) {
    return new AutoCompaction(loop, consensus, proposals, memberId, true, retentionNs);
  }

  /** Keeps a number of revisions. */
  public static AutoCompaction byRevision(
      Loop loop, Consensus consensus, Proposals proposals, long memberId, long revisions) {
    return new AutoCompaction(loop, consensus, proposals, memberId, false, revisions);
  }

  /**
   * Keeps the samples in a file, if the retention time is an hour or more. A shorter one passes
   * between any two restarts, and would need frequent writes. Call it before {@link #start}.
   */
  public AutoCompaction savingTo(SampleFile samplesAcrossRestarts) {
    if (periodic && retention >= HOUR_NS) {
      file = samplesAcrossRestarts;
    }
    return this;
  }

  /** Starts the schedule. Any thread. */
  public void start() {
    loop.execute(
        () -> {
          List<Long> restored = file == null ? List.of() : file.restored(intervalNs());
          restored.forEach(this::addSample);
          // A restart adds no sample, or a member that restarts often would age its history.
          if (samples.isEmpty()) {
            sample();
          }
          lastCompactionNs = loop.nowNs() - Math.max(0, samples.size() - 1) * intervalNs();
          pauseNs = retention;
          loop.timer(intervalNs(), this::check);
        });
  }

  /** Stops the schedule. Any thread. */
  public void stop() {
    loop.execute(() -> stopped = true);
  }

  private long intervalNs() {
    return periodic
        ? Math.max(1, Math.min(retention, HOUR_NS) / SAMPLES_PER_INTERVAL)
        : REVISION_INTERVAL_NS;
  }

  /**
   * Lets time pass at once, as a test asks for. Any thread.
   *
   * @param caller the loop on which the future completes
   * @return completes when a compaction that became due has ended, successfully or not
   */
  public Future<Void> skip(Loop caller, long ns) {
    Promise<Void> done = caller.promise();
    loop.execute(() -> skip(ns).onComplete(ended -> done.complete()));
    return done.future();
  }

  private Future<?> skip(long ns) {
    lastCompactionNs -= ns;
    long intervals = (skippedNs + ns) / intervalNs();
    skippedNs = (skippedNs + ns) % intervalNs();
    if (intervals == 0) {
      return Future.succeededFuture();
    }
    // Nothing is written in skipped time, so only the last of its checks matters.
    for (long i = 1; periodic && i < intervals && i <= keptSamples(); i++) {
      sample();
    }
    Future<?> compacted = compactIfDue();
    sample();
    return Future.join(compacted, save());
  }

  private long keptSamples() {
    return retention / intervalNs() + 1;
  }

  private void sample() {
    if (periodic) {
      addSample(consensus.view().revision());
    }
  }

  private void addSample(long revision) {
    samples.add(revision);
    if (samples.size() > keptSamples()) {
      samples.remove();
    }
  }

  private Future<?> save() {
    return file == null ? Future.succeededFuture() : file.save(loop, intervalNs(), samples);
  }

  private void check() {
    if (!stopped) {
      compactIfDue();
      sample();
      save();
      loop.timer(intervalNs(), this::check);
    }
  }

  private Future<?> compactIfDue() {
    if (consensus.status().leaderId() == memberId) {
      long nowNs = loop.nowNs();
      if (!periodic) {
        return compact(consensus.view().revision() - retention, nowNs);
      }
      if (nowNs - lastCompactionNs >= pauseNs) {
        pauseNs = Math.min(retention, HOUR_NS);
        return compact(samples.element(), nowNs);
      }
    }
    return Future.succeededFuture();
  }

  private Future<?> compact(long revision, long nowNs) {
    if (revision <= 0 || revision == lastRevision) {
      return Future.succeededFuture();
    }
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(revision).build();
    return proposals
        .propose(
            loop,
            Command.newBuilder().setByMember(true).setCompaction(request).build(),
            nowNs + TimeoutPolicy.DEFAULT_REQUEST_TIMEOUT_NS)
        .onSuccess(
            outcome -> {
              if (outcome.refusal() == null || outcome.refusal() == EtcdError.COMPACTED) {
                lastRevision = revision;
                lastCompactionNs = nowNs;
                LOG.info("compacted automatically to revision {}", revision);
              } else {
                LOG.warn("automatic compaction refused: {}", outcome.refusal().text());
              }
            })
        .onFailure(
            cause ->
                LOG.warn(
                    "automatic compaction to revision {} failed: {}",
                    revision,
                    cause instanceof EtcdException ? cause.getMessage() : cause.toString()));
  }
}
