package io.mooring.registry.leader;

import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link Duty} while this member is responsible for it.
 *
 * <pre>
 *                 responsible: start()
 *   standing by ─────────────────────────► on duty ──► tick(), once in each period
 *               ◄─────────────────────────
 *                 no longer, a new term, or closed: stop()
 * </pre>
 *
 * <p>It looks once in each period, so it notices a change that late, and for so long two members
 * may both be on duty. A duty must be safe then, as conditional writes are. Confined to its loop.
 */
public final class LeaderTask {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderTask.class);

  /** The term of a member that is not responsible. */
  public static final long STANDING_BY = 0;

  /** Work that one member does for the cluster. All methods run on the task's loop. */
  public interface Duty {

    /** Begins a term. Another member may have been on duty since the last one. */
    default void start() {}

    /**
     * Does what is due. No further tick begins before the future has completed, also not in a new
     * term. A failure is only logged, since the next tick tries again.
     */
    Future<?> tick();

    /** Ends a term. The future of the last tick may not have completed yet. */
    default void stop() {}

    /** Returns true while it has no work, so that no timer runs until the task is woken. */
    default boolean isIdle() {
      return false;
    }
  }

  private final Loop loop;
  private final LongSupplier term;
  private final LongSupplier periodNs;
  private final Duty duty;

  private long servedTerm = STANDING_BY;
  private Loop.@Nullable Timer timer;
  private boolean ticking;
  private boolean closed;

  /**
   * Creates a task that does nothing until it is first {@linkplain #wake woken}.
   *
   * @param term Raft's term while this member is responsible, and otherwise {@link #STANDING_BY}
   * @param periodNs asked after each look. Tasks with the same period share a wake-up of the loop
   */
  public LeaderTask(Loop loop, LongSupplier term, LongSupplier periodNs, Duty duty) {
    this.loop = loop;
    this.term = term;
    this.periodNs = periodNs;
    this.duty = duty;
  }

  /** Looks now whether this member is responsible, and ticks if so. */
  public void wake() {
    if (closed) {
      return;
    }
    try {
      enter(term.getAsLong());
      if (isOnDuty() && !ticking) {
        tick();
      }
    } finally {
      planNextLook();
    }
  }

  /** Returns whether the duty is between its start and its stop. */
  public boolean isOnDuty() {
    return servedTerm != STANDING_BY;
  }

  /** Stops the duty for good. */
  public void close() {
    closed = true;
    cancelTimer();
    enter(STANDING_BY);
  }

  private void enter(long newTerm) {
    if (newTerm == servedTerm) {
      return;
    }
    if (isOnDuty()) {
      servedTerm = STANDING_BY;
      duty.stop();
    }
    servedTerm = newTerm;
    if (isOnDuty()) {
      duty.start();
    }
  }

  private void tick() {
    ticking = true;
    Future.succeededFuture(duty)
        .compose(Duty::tick)
        .onFailure(cause -> LOG.debug("a leader task failed; retrying", cause))
        .onComplete(done -> ticking = false);
  }

  private void planNextLook() {
    cancelTimer();
    if (!closed && !duty.isIdle()) {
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
