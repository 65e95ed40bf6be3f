package io.mooring.cli.keys;

import io.mooring.api.os.ProcessTree;
import io.mooring.base.StartupException;
import io.mooring.client.Hold;
import io.mooring.client.Session;
import io.mooring.client.internal.Internals;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Lets a process and its descendants run only while a lock is held.
 *
 * <p>If the lease cannot be renewed, the processes get SIGTERM two grace periods before its
 * earliest possible expiry, and SIGKILL one grace period before. A grace period is 1/10 of the TTL.
 * If the lock is already lost, they get SIGKILL immediately. After a signal, the lock is held until
 * every process that received it has exited, because a shell exits without waiting for its
 * children.
 */
final class LockSupervisor {

  private static final int GRACE_PERIODS_PER_TTL = 10;

  /**
   * The interval at which descendants are polled, because only a direct child's exit is reported.
   */
  private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(20);

  private final boolean onTerminal;
  private final Queue<String> signals = new ConcurrentLinkedQueue<>();
  private final Semaphore wakeUp = new Semaphore(0);
  private boolean signaled;
  private boolean terminating;

  /**
   * Creates a supervisor. On a terminal, Ctrl-C reaches the process directly, so SIGINT is not
   * forwarded.
   */
  LockSupervisor(boolean onTerminal) {
    this.onTerminal = onTerminal;
  }

  /** Forwards a signal, such as {@code TERM}. May be called on any thread. */
  void forward(String signal) {
    if (!(onTerminal && signal.equals("INT"))) {
      signals.add(signal);
      wakeUp.release();
    }
  }

  /**
   * Waits for the process to exit, and returns its exit code.
   *
   * @throws StartupException if the lock was lost or could not be renewed before the process exited
   */
  int supervise(Process process, Session session, Hold hold) {
    ProcessTree tree = new ProcessTree(process.toHandle());
    var unusedExit = process.onExit().thenRun(wakeUp::release);
    var unusedLoss = hold.ended().thenRun(wakeUp::release);
    long graceNs = session.ttl().toNanos() / GRACE_PERIODS_PER_TTL;
    boolean expiring = false;
    try {
      while (hold.isHeld() && (process.isAlive() || tree.isRunning())) {
        long untilKillNs = Internals.remainingNs(session) - graceNs;
        expiring |= untilKillNs <= graceNs;
        if (untilKillNs <= 0) {
          break;
        }
        for (String signal; (signal = signals.poll()) != null; ) {
          send(tree, signal);
        }
        // Background jobs ignore SIGINT, so they outlive an interrupted shell.
        if (!terminating && (expiring || (signaled && !process.isAlive()))) {
          send(tree, "TERM");
        }
        long waitNs = signaled ? Math.min(POLL_INTERVAL_NS, untilKillNs) : untilKillNs - graceNs;
        var unused = wakeUp.tryAcquire(waitNs, TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("lock: interrupted, so the command was killed");
    } finally {
      tree.kill();
    }
    if (expiring) {
      throw new StartupException(
          "lock: the command was stopped because the lock could not be renewed; to tolerate a"
              + " longer outage, increase --ttl");
    }
    if (!hold.isHeld()) {
      throw new StartupException(
          "lock: the command was stopped because the lock was lost: its lease expired or was"
              + " revoked, or its key was deleted");
    }
    return process.exitValue();
  }

  private void send(ProcessTree tree, String signal) {
    tree.signal(signal);
    signaled = true;
    terminating |= signal.equals("TERM");
  }
}
