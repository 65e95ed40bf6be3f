package io.mooring.eventloop;

import io.vertx.core.Promise;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A loop that is not tied to one thread. Its tasks run one at a time and in submission order,
 * normally on a <i>home</i> loop. If the strand is idle, a task submitted through {@link
 * #callerRuns} runs on the submitting thread instead, because waking another thread takes longer
 * than a short task does. No thread ever waits for the strand.
 */
public final class Strand implements Loop {

  /** A caller runs at most this many tasks, and leaves the rest to the home loop. */
  private static final int MAX_TASKS_PER_CALLER = 4;

  private record Task(Runnable action, boolean isShort) {}

  private final Loop home;
  private final Loop callerRuns = new CallerRuns();
  private final ConcurrentLinkedQueue<Task> queue = new ConcurrentLinkedQueue<>();

  /** Queued and running tasks. Whoever raises this from 0 owns the strand until it is 0 again. */
  private final AtomicInteger unfinished = new AtomicInteger();

  private volatile @Nullable Thread runningThread;

  /**
   * Creates a strand. If a task throws, the exception is thrown on the home loop, and no other task
   * runs.
   *
   * @param home must allow any thread to start and cancel timers
   */
  public Strand(Loop home) {
    this.home = home;
  }

  /**
   * Returns a view of this strand for short tasks. Unlike other loops, it may run a task before
   * {@code execute} returns.
   */
  public Loop callerRuns() {
    return callerRuns;
  }

  @Override
  public void execute(Runnable task) {
    if (addAndTryAcquire(new Task(task, false))) {
      home.execute(this::runAtHome);
    }
  }

  private boolean addAndTryAcquire(Task task) {
    queue.add(task);
    return unfinished.getAndIncrement() == 0;
  }

  private void runAtHome() {
    if (runNext()) {
      home.execute(this::runAtHome);
    }
  }

  private void runOnCaller() {
    for (int i = 0; i < MAX_TASKS_PER_CALLER && queue.element().isShort; i++) {
      if (!runNext()) {
        return;
      }
    }
    home.execute(this::runAtHome);
  }

  /** Runs one task, and returns whether this thread still owns the strand because more follow. */
  private boolean runNext() {
    runningThread = Thread.currentThread();
    try {
      queue.remove().action.run();
    } catch (RuntimeException | Error failure) {
      home.execute(() -> {
        throw failure;
      });
      return false;
    } finally {
      runningThread = null;
    }
    return unfinished.decrementAndGet() > 0;
  }

  @Override
  public Timer timer(long delayNs, Runnable task) {
    return new StrandTimer(delayNs, task);
  }

  @Override
  public <T> Promise<T> promise() {
    return new LoopPromise<>(this);
  }

  @Override
  public boolean isCurrent() {
    return Thread.currentThread().equals(runningThread);
  }

  @Override
  public long nowNs() {
    return home.nowNs();
  }

  /** A timer that can still be canceled while its task waits for the strand. */
  private final class StrandTimer implements Timer {
    private final Timer homeTimer;
    private boolean canceled;

    StrandTimer(long delayNs, Runnable action) {
      Task task =
          new Task(
              () -> {
                if (!canceled) {
                  action.run();
                }
              },
              false);
      homeTimer =
          home.timer(
              delayNs,
              () -> {
                if (addAndTryAcquire(task)) {
                  runAtHome();
                }
              });
    }

    @Override
    public void cancel() {
      canceled = true;
      homeTimer.cancel();
    }
  }

  private final class CallerRuns implements Loop {
    @Override
    public void execute(Runnable task) {
      if (addAndTryAcquire(new Task(task, true))) {
        runOnCaller();
      }
    }

    @Override
    public Timer timer(long delayNs, Runnable task) {
      return Strand.this.timer(delayNs, task);
    }

    @Override
    public <T> Promise<T> promise() {
      return new LoopPromise<>(this);
    }

    @Override
    public boolean isCurrent() {
      return Strand.this.isCurrent();
    }

    @Override
    public long nowNs() {
      return home.nowNs();
    }
  }
}
