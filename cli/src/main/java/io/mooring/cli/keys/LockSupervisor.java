package io.mooring.cli.keys;

import io.mooring.api.os.ProcessTree;
import io.mooring.base.StartupException;
import io.mooring.cli.keys.LockedJob.Started;
import io.mooring.client.Hold;
import io.mooring.client.Session;
import io.mooring.client.internal.Internals;
import java.io.PrintStream;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Lets a process and its descendants run only while a lock is held.
 *
 * <p>If the lease cannot be renewed, the processes get SIGTERM two grace periods before its
 * earliest possible expiry, and SIGKILL one grace period before. A grace period is 1/10 of the TTL.
 * If the lock is already lost, they get SIGKILL immediately. After a signal, the lock is held until
 * all of the processes have exited, because a shell exits without waiting for its children.
 */
final class LockSupervisor {

  private static final int GRACE_PERIODS_PER_TTL = 10;

  /** The signals that also go to descendants. Others, such as SIGUSR1, would kill bystanders. */
  private static final Set<String> STOP_SIGNALS = Set.of("HUP", "INT", "QUIT", "TERM");

  /** How often descendants are recorded while the command runs. */
  private static final long TRACK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** How often descendants are polled after the command has exited. */
  private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How long the report of a signal may lag behind the exit that the signal caused. */
  private static final long SIGNAL_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(300);

  /** How long descendants may outlive the command before the user is told about them. */
  private static final long NOTICE_DELAY_NS = TimeUnit.SECONDS.toNanos(5);

  private final PrintStream err;
  private final Queue<String> toForward = new ConcurrentLinkedQueue<>();
  private final Semaphore wakeUp = new Semaphore(0);
  private volatile boolean signaled;
  private boolean expiring;
  private boolean noticePrinted;

  LockSupervisor(PrintStream err) {
    this.err = err;
  }

  /** See {@link LockedJob.SignalListener}. May be called on any thread. */
  void onSignal(String name, boolean forward) {
    signaled = true;
    if (forward) {
      toForward.add(name);
    }
    wakeUp.release();
  }

  /**
   * Waits for the command to start and then to exit, and returns its exit code.
   *
   * @throws StartupException if the lock was lost or could not be renewed before the command exited
   */
  int supervise(LockedJob job, CompletableFuture<Started> start, Session session, Hold hold) {
    var _ = start.whenComplete((result, failure) -> wakeUp.release());
    var _ = hold.ended().thenRun(wakeUp::release);
    long graceNs = session.ttl().toNanos() / GRACE_PERIODS_PER_TTL;
    Started command = null;
    Long exitedAtNs = null;
    boolean finished = false;
    try {
      while (hold.isHeld()) {
        if (command == null && start.isDone()) {
          command = start.join();
          var _ = command.exitCode().whenComplete((code, failure) -> wakeUp.release());
        }
        long untilKillNs = Internals.remainingNs(session) - graceNs;
        if (!expiring && untilKillNs <= graceNs) {
          expiring = true;
          onSignal("TERM", true);
        }
        if (untilKillNs <= 0 || (expiring && command == null)) {
          break;
        }
        if (command != null) {
          forwardSignals(command.processes());
          if (command.exitCode().isDone()) {
            exitedAtNs = exitedAtNs == null ? Long.valueOf(System.nanoTime()) : exitedAtNs;
            finished = isFinished(command, System.nanoTime() - exitedAtNs);
            if (finished) {
              break;
            }
          } else {
            command.processes().track();
          }
        }
        long untilNextStepNs = Internals.remainingNs(session) - (expiring ? 1 : 2) * graceNs;
        long intervalNs = exitedAtNs == null ? TRACK_INTERVAL_NS : POLL_INTERVAL_NS;
        var _ = wakeUp.tryAcquire(Math.min(intervalNs, untilNextStepNs), TimeUnit.NANOSECONDS);
      }
    } catch (CompletionException e) {
      throw e.getCause() instanceof StartupException cause ? cause : e;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("lock: interrupted, so the command was killed");
    } finally {
      if (command == null) {
        job.abort();
      } else if (!finished) {
        command.processes().kill();
      }
    }
    if (expiring) {
      throw new StartupException(
          "lock: the command was stopped because the lock could not be renewed; to tolerate a"
              + " longer outage, increase --ttl");
    }
    if (command == null || !hold.isHeld()) {
      throw new StartupException(
          "lock: the command was stopped because the lock was lost: its lease expired or was"
              + " revoked, or its key was deleted");
    }
    return command.exitCode().join();
  }

  private void forwardSignals(ProcessTree processes) {
    for (String name; (name = toForward.poll()) != null; ) {
      if (STOP_SIGNALS.contains(name)) {
        processes.signal(name);
      } else {
        processes.signalRoot(name);
      }
    }
  }

  /**
   * Returns whether the lock can be released now that the command has exited. Unless there was a
   * signal, descendants that are still running are daemons, which the command meant to leave.
   */
  private boolean isFinished(Started command, long sinceExitNs) {
    int exitCode = command.exitCode().join();
    boolean killed = exitCode > 128 && exitCode <= 128 + 64;
    List<ProcessHandle> running = command.processes().running();
    if (running.isEmpty() || !(signaled || killed)) {
      return running.isEmpty() || sinceExitNs > SIGNAL_DELAY_NS;
    }
    if (!noticePrinted && sinceExitNs > NOTICE_DELAY_NS) {
      noticePrinted = true;
      err.println("mooring: lock: holding the lock until these processes exit: " + running);
    }
    return false;
  }
}
