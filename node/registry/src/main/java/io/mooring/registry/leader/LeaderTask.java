package io.mooring.registry.leader;

import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link Job} while this member is responsible for it.
 *
 * <pre>
 *                becomes responsible: start()
 *  standing by ─────────────────────────► running ──► tick(), once per period
 *              ◄─────────────────────────
 *                no longer responsible, new term, or closed: stop()
 * </pre>
 *
 * <p>Responsibility is checked once per period, so a change can go unnoticed for that long, and two
 * members may run the job in the meantime. A job must tolerate that, for example by using
 * conditional writes. Confined to its event loop.
 */
public final class LeaderTask {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderTask.class);

  /** Used in place of the Raft term while this member is not responsible. */
  public static final long NOT_RESPONSIBLE = 0;

  /** Work that one member does for the cluster. All methods run on the task's event loop. */
  public interface Job {

    /**
     * Called when this member becomes responsible, and again in each new Raft term. Another member
     * may have run the job since the last {@link #stop}.
     */
    default void start() {}

    /**
     * Performs the work that is due. The next tick does not start until the future completes, even
     * in a new Raft term. A failure is only logged, because the next tick retries.
     */
    Future<?> tick();

    /**
     * Called when this member is no longer responsible, the Raft term changes, or the task is
     * closed. The last tick may still be in progress.
     */
    default void stop() {}

    /** Returns true if there is no work, in which case no timer runs until the task is woken. */
    default boolean isIdle() {
      return false;
    }
  }

  private final Loop loop;
  private final LongSupplier term;
  private final LongSupplier periodNs;
  private final Job job;

  private long runningTerm = NOT_RESPONSIBLE;
  private Loop.@Nullable Timer timer;
  private boolean ticking;
  private boolean closed;

  /**
   * Creates a task that is idle until it is first {@linkplain #wake woken}.
   *
   * @param term supplies the Raft term while this member is responsible, and otherwise {@link
   *     #NOT_RESPONSIBLE}
   * @param periodNs evaluated after each responsibility check. Tasks with the same period share an
   *     event loop wakeup.
   */
  public LeaderTask(Loop loop, LongSupplier term, LongSupplier periodNs, Job job) {
    this.loop = loop;
    this.term = term;
    this.periodNs = periodNs;
    this.job = job;
  }

  /** Checks immediately whether this member is responsible, and ticks if so. */
  public void wake() {
    if (closed) {
      return;
    }
    try {
      switchTerm(term.getAsLong());
      if (isRunning() && !ticking) {
        tick();
      }
    } finally {
      scheduleNextCheck();
    }
  }

  /** Returns whether the job has been started and not yet stopped. */
  public boolean isRunning() {
    return runningTerm != NOT_RESPONSIBLE;
  }

  /** Stops the job permanently. */
  public void close() {
    closed = true;
    cancelTimer();
    switchTerm(NOT_RESPONSIBLE);
  }

  private void switchTerm(long newTerm) {
    if (newTerm == runningTerm) {
      return;
    }
    if (isRunning()) {
      runningTerm = NOT_RESPONSIBLE;
      job.stop();
    }
    runningTerm = newTerm;
    if (isRunning()) {
      job.start();
    }
  }

  private void tick() {
    ticking = true;
    Future.succeededFuture(job)
        .compose(Job::tick)
        .onFailure(cause -> LOG.debug("a leader task failed; retrying", cause))
        .onComplete(done -> ticking = false);
  }

  private void scheduleNextCheck() {
    cancelTimer();
    if (!closed && !job.isIdle()) {
      timer = loop.alignedTimer(periodNs.getAsLong(), this::wake);
    }
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
