package io.mooring.client;

import io.mooring.api.util.Threads;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.internal.ClientLoop;
import io.mooring.client.internal.Transport;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Campaigns in an {@link Election} until it is closed, and runs a {@link Task} each time it becomes
 * the leader. Created by {@link Election#whileLeading}.
 *
 * <p>Each run of the task gets a new daemon thread, and starts only after the previous run has
 * returned.
 *
 * <ul>
 *   <li><b>If the task returns</b>, or throws an exception (which is logged), the candidate resigns
 *       and rejoins at the back of the queue. When runs follow each other quickly, it backs off for
 *       up to 2 s between them.
 *   <li><b>If leadership is lost</b>, the hold ends and the task is interrupted. The candidate
 *       rejoins once the task has returned. Another candidate may become the leader before then, so
 *       write through the {@link Hold}.
 *   <li><b>If the candidate is closed</b>, the hold ends and the task is interrupted. The candidate
 *       resigns only once the task has returned, so the next leader does not overlap with it.
 *       Closing the client does not wait for the task, so close the candidate first.
 *   <li><b>If the cluster is unavailable or out of space</b>, or the shared session is lost, the
 *       candidate keeps retrying. See {@link #ended} for the failures that stop it.
 * </ul>
 */
public final class Candidate implements AutoCloseable {

  /** The work that a candidate does while it is the leader. */
  @FunctionalInterface
  public interface Task {

    /**
     * Runs while the candidate leads; returning resigns the leadership. It should return promptly
     * after an interrupt or after the hold has ended. To remain the leader while other threads do
     * the work, wait in {@code leadership.ended().get()} and stop those threads in a {@code
     * finally} block.
     */
    void run(Hold leadership) throws Exception;
  }

  private static final System.Logger LOG = System.getLogger(Candidate.class.getName());

  private final Transport transport;
  private final StepExecutor steps;
  private final String name;
  private final Supplier<Claim> claimFactory;
  private final Task task;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private volatile boolean closed;

  /** The task's thread, or null if the task is not running. */
  private volatile @Nullable Thread taskThread;

  /** Null between campaigns. This field and {@link #lastFailure} are confined to {@link #steps}. */
  private @Nullable Claim claim;

  private @Nullable Reason lastFailure;

  Candidate(Transport transport, String name, Supplier<Claim> claimFactory, Task task) {
    this.transport = transport;
    this.steps = new StepExecutor(transport);
    this.name = name;
    this.claimFactory = claimFactory;
    this.task = task;
    steps.run(this::campaign);
  }

  /**
   * Returns a future that completes once the candidate or its client has been closed and the task
   * has returned. If the candidate cannot continue, the cause is logged and the future fails with
   * it. The cause is a rejection by the cluster, such as {@code PERMISSION_DENIED}; {@code
   * SESSION_LOST} if the session passed to {@link Election#withSession} has ended; or an {@link
   * Error} thrown by the task.
   */
  public CompletableFuture<Void> ended() {
    return transport.publish(ended);
  }

  /**
   * Stops the task and leaves the election. The future completes when that is done, or after the
   * client's timeout, in which case the candidate leaves once the task returns. The future never
   * fails.
   */
  public CompletableFuture<Void> closeAsync() {
    closed = true;
    steps.run(this::withdraw);
    CompletableFuture<Void> closedOrTimedOut = ended.exceptionally(error -> null);
    steps.after(
        transport.timeout().toNanos(), closedOrTimedOut, () -> closedOrTimedOut.complete(null));
    return transport.publish(closedOrTimedOut);
  }

  /**
   * Calls {@link #closeAsync} and waits for it. Does not wait if called from the task, on an event
   * loop, or by an interrupted thread.
   */
  @Override
  public void close() {
    CompletableFuture<Void> closing = closeAsync();
    if (!Thread.currentThread().equals(taskThread)) {
      ClientLoop.awaitClosed(closing);
    }
  }

  private void campaign() {
    if (!closed) {
      Claim next = claimFactory.get();
      claim = next;
      steps.then(next.await(), hold -> lead(next, hold), error -> onCampaignFailed(next, error));
    }
  }

  private void withdraw() {
    if (claim == null) {
      ended.complete(null);
    } else if (taskThread != null) {
      claim.endHold();
    } else {
      resign(claim, null);
    }
  }

  private void onCampaignFailed(Claim failed, MooringException error) {
    if (closed || error.reason() == Reason.CLOSED) {
      resign(failed, null);
    } else if (StepExecutor.isTransient(error)
        || error.reason() == Reason.NO_SPACE
        || (error.reason() == Reason.SESSION_LOST && !failed.isOnEndedSession())) {
      if (error.reason() != lastFailure) {
        StepExecutor.warn("cannot campaign in election " + name + "; retrying", error);
      }
      lastFailure = error.reason();
      resign(failed, null);
    } else {
      resign(failed, error);
    }
  }

  private void lead(Claim granted, Hold leadership) {
    lastFailure = null;
    if (closed || !leadership.isHeld()) {
      resign(granted, null);
      return;
    }
    Thread thread = Threads.daemon("mooring-client-leader", () -> run(granted, leadership));
    taskThread = thread;
    try {
      thread.start();
    } catch (OutOfMemoryError noThread) {
      resign(granted, noThread);
    }
  }

  /** Runs on the task's thread. The thread is never reused, so a late interrupt is harmless. */
  private void run(Claim granted, Hold leadership) {
    var _ = leadership.ended().thenRun(Thread.currentThread()::interrupt);
    try {
      task.run(leadership);
    } catch (Exception e) {
      // An interrupt can surface as any kind of exception.
      Level level = leadership.isHeld() ? Level.WARNING : Level.DEBUG;
      LOG.log(level, "the leader task failed in election " + name, e);
    } catch (Throwable fatal) {
      steps.run(() -> resign(granted, fatal));
      return;
    }
    steps.run(() -> resign(granted, null));
  }

  /** Deletes the claim's key, and then either campaigns again or ends the candidate. */
  private void resign(Claim last, @Nullable Throwable fatal) {
    taskThread = null;
    steps.then(
        last.release(),
        left -> {
          claim = null;
          if (fatal != null) {
            LOG.log(
                Level.ERROR,
                "a candidate withdrew from election " + name + " after a fatal error",
                fatal);
            ended.completeExceptionally(fatal);
          } else if (closed || transport.isClosing()) {
            ended.complete(null);
          } else {
            steps.retry(this::campaign);
          }
        },
        ended::completeExceptionally);
  }
}
