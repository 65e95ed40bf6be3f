package io.mooring.client;

import io.mooring.client.MooringException.Reason;
import io.mooring.client.internal.Loop;
import io.mooring.client.internal.Transport;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stands in an {@link Election} until it is closed, and runs a {@link Task} each time it leads.
 * Made by {@link Election#whileLeading}.
 *
 * <p>Each run has a new daemon thread, and begins only after the one before has returned.
 *
 * <ul>
 *   <li><b>The task returns</b>, or throws an exception, which is logged: the candidate resigns and
 *       stands again, after those that wait. While runs follow each other quickly, it pauses
 *       between them for up to 2 s.
 *   <li><b>The leadership is lost:</b> its hold ends, and the task is interrupted. The candidate
 *       stands again when the task has returned. Another may lead before that, so write through the
 *       {@link Hold}.
 *   <li><b>The candidate is closed:</b> the hold ends, and the task is interrupted. The candidate
 *       resigns when the task has returned, so the next leader does not overlap with it. Closing
 *       the client does not wait for the task; close the candidate first.
 *   <li><b>The cluster is away or full</b>, or the shared session is lost: the candidate goes on
 *       trying. See {@link #ended} for the failures that end it.
 * </ul>
 */
public final class Candidate implements AutoCloseable {

  /** The work of a leader. */
  @FunctionalInterface
  public interface Task {

    /**
     * Leads until it returns. It should return soon after an interrupt, or after the hold has
     * ended. To keep the leadership while other threads work, wait in {@code
     * leadership.ended().get()}, and stop them in a {@code finally} block.
     */
    void run(Hold leadership) throws Exception;
  }

  private static final System.Logger LOG = System.getLogger(Candidate.class.getName());

  private final Transport transport;
  private final Steps steps;
  private final String name;
  private final Supplier<Claim> claims;
  private final Task task;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private volatile boolean closed;

  /** The thread of the task while it runs. */
  private volatile @Nullable Thread runner;

  /** Null between two campaigns. Belongs to the steps, as does the next field. */
  private @Nullable Claim claim;

  private @Nullable Reason lastFailure;

  Candidate(Transport transport, String name, Supplier<Claim> claims, Task task) {
    this.transport = transport;
    this.steps = new Steps(transport);
    this.name = name;
    this.claims = claims;
    this.task = task;
    steps.run(this::stand);
  }

  /**
   * Returns a future that completes when the candidate or its client is closed, and the task has
   * returned. It fails, and the cause is logged, if the candidate cannot go on: with the cluster's
   * refusal, such as {@code PERMISSION_DENIED}; with {@code SESSION_LOST} if the session of {@link
   * Election#withSession} has ended; or with an {@link Error} of the task.
   */
  public CompletableFuture<Void> ended() {
    return transport.publish(ended);
  }

  /**
   * Stops the task and leaves the election. The future completes when that is done, or after the
   * client's timeout, in which case the candidate leaves when the task returns. It never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    closed = true;
    steps.run(this::withdraw);
    CompletableFuture<Void> left = ended.exceptionally(error -> null);
    steps.after(transport.timeout().toNanos(), left, () -> left.complete(null));
    return transport.publish(left);
  }

  /**
   * Waits for {@link #closeAsync}. In the task, on an event loop or when interrupted, it only
   * begins it.
   */
  @Override
  public void close() {
    CompletableFuture<Void> closing = closeAsync();
    if (!Thread.currentThread().equals(runner)) {
      Loop.awaitClosed(closing);
    }
  }

  private void stand() {
    if (!closed) {
      Claim next = claims.get();
      claim = next;
      steps.then(next.await(), hold -> lead(next, hold), error -> campaignFailed(next, error));
    }
  }

  private void withdraw() {
    if (claim == null) {
      ended.complete(null);
    } else if (runner != null) {
      claim.endHold();
    } else {
      resign(claim, null);
    }
  }

  private void campaignFailed(Claim failed, MooringException error) {
    if (closed || error.reason() == Reason.CLOSED) {
      resign(failed, null);
    } else if (Steps.isTransient(error)
        || error.reason() == Reason.NO_SPACE
        || (error.reason() == Reason.SESSION_LOST && !failed.isOnEndedSession())) {
      if (error.reason() != lastFailure) {
        Steps.warn("cannot campaign in election " + name + "; retrying", error);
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
    Thread thread = new Thread(() -> run(granted, leadership), "mooring-client-leader");
    thread.setDaemon(true);
    runner = thread;
    try {
      thread.start();
    } catch (OutOfMemoryError noThread) {
      resign(granted, noThread);
    }
  }

  /** On the task's thread. No later run uses it, so a late interrupt is harmless. */
  private void run(Claim granted, Hold leadership) {
    var unused = leadership.ended().thenRun(Thread.currentThread()::interrupt);
    try {
      task.run(leadership);
    } catch (Exception e) {
      // An interrupt surfaces as any kind of exception.
      Level level = leadership.isHeld() ? Level.WARNING : Level.DEBUG;
      LOG.log(level, "the leader task failed in election " + name, e);
    } catch (Throwable fatal) {
      steps.run(() -> resign(granted, fatal));
      return;
    }
    steps.run(() -> resign(granted, null));
  }

  /** Deletes the key of a claim, and then stands again or ends. */
  private void resign(Claim last, @Nullable Throwable fatal) {
    runner = null;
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
            steps.retry(this::stand);
          }
        },
        ended::completeExceptionally);
  }
}
