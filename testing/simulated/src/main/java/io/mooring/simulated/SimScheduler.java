package io.mooring.simulated;

import io.mooring.eventloop.Loop;
import io.mooring.eventloop.LoopPromise;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs event loops on one thread with a virtual clock. Each loop runs its own tasks in order, and
 * the scheduler picks the next loop at random, so the interleaving varies between seeds but is
 * exactly reproducible for a given seed. Every task advances the clock by {@code stepNs}. When no
 * task is ready, the clock jumps to the next timer. A loop's clock may drift, and a loop may pause
 * or run slowly, like a thread that is waiting for a disk.
 */
public final class SimScheduler {

  private static final long DEFAULT_STEP_NS = 1_000;

  private final SplittableRandom random;
  private final long stepNs;
  private final List<SimLoop> loops = new ArrayList<>();
  private final PriorityQueue<SimTimer> timers = new PriorityQueue<>();
  private long nowNs;
  private long sequence;
  private @Nullable SimLoop current;

  /** Creates a scheduler whose random choices all derive from the seed. */
  public SimScheduler(long seed) {
    this(seed, DEFAULT_STEP_NS);
  }

  /** Creates a scheduler in which each task takes {@code stepNs} of virtual time. */
  public SimScheduler(long seed, long stepNs) {
    this.random = new SplittableRandom(seed);
    this.stepNs = stepNs;
  }

  /** Creates a loop that uses the scheduler's clock. */
  public SimLoop loop(String name) {
    return loop(name, 0, 0);
  }

  /**
   * Creates a loop whose clock drifts from the scheduler's.
   *
   * @param driftPpm how much faster the loop's clock runs, in parts per million; negative if it
   *     runs slower
   * @param originNs the loop's time when the scheduler's time is 0
   */
  public SimLoop loop(String name, long driftPpm, long originNs) {
    SimLoop loop = new SimLoop(name, driftPpm, originNs);
    loops.add(loop);
    return loop;
  }

  /** Returns the virtual time. */
  public long nowNs() {
    return nowNs;
  }

  /**
   * Runs one task or, if no task is ready, fires the next timer.
   *
   * @return false when neither tasks nor timers are left
   */
  public boolean step() {
    fireDueTimers();
    SimLoop next = pickReadyLoop();
    if (next == null) {
      SimTimer timer = timers.poll();
      if (timer == null) {
        return false;
      }
      nowNs = Math.max(nowNs, timer.dueNs);
      timer.enqueue();
      return true;
    }
    next.runOne();
    nowNs += stepNs;
    return true;
  }

  /** Runs until no task is left, without waiting for timers. */
  public void runReady() {
    fireDueTimers();
    while (pickReadyLoop() != null) {
      step();
    }
  }

  /** Advances the clock and runs the tasks and timers that become due. */
  public void advance(long deltaNs) {
    long until = nowNs + deltaNs;
    while (true) {
      runReady();
      SimTimer timer = timers.peek();
      if (timer == null || timer.dueNs > until) {
        break;
      }
      step();
    }
    nowNs = Math.max(nowNs, until);
  }

  /** Returns the number of timers that have neither fired nor been canceled. */
  public int pendingTimers() {
    return (int) timers.stream().filter(timer -> !timer.canceled).count();
  }

  /** Runs until a condition holds. Throws after {@code maxSteps}, or if nothing is left to run. */
  public void runUntil(BooleanSupplier condition, long maxSteps) {
    for (long i = 0; !condition.getAsBoolean(); i++) {
      if (i == maxSteps || !step()) {
        throw new AssertionError("condition not reached after " + i + " steps");
      }
    }
  }

  private void fireDueTimers() {
    for (SimTimer timer = timers.peek();
        timer != null && timer.dueNs <= nowNs;
        timer = timers.peek()) {
      timers.remove();
      timer.enqueue();
    }
  }

  private @Nullable SimLoop pickReadyLoop() {
    int ready = 0;
    for (SimLoop loop : loops) {
      ready += loop.isReady() ? 1 : 0;
    }
    if (ready == 0) {
      return null;
    }
    int chosen = random.nextInt(ready);
    for (SimLoop loop : loops) {
      if (loop.isReady() && chosen-- == 0) {
        return loop;
      }
    }
    throw new AssertionError("unreachable");
  }

  /** A simulated event loop. */
  public final class SimLoop implements Loop {

    private final String name;
    private final long driftPpm;
    private final long originNs;
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private boolean dead;
    private Predicate<RuntimeException> failureHandler = failure -> false;
    private long pausedUntilNs;
    private LongSupplier taskDelayNs = () -> 0;

    private SimLoop(String name, long driftPpm, long originNs) {
      this.name = name;
      this.driftPpm = driftPpm;
      this.originNs = originNs;
    }

    @Override
    public void execute(Runnable task) {
      if (dead) {
        return;
      }
      tasks.add(task);
      if (tasks.size() == 1) {
        applySlowdown();
      }
    }

    @Override
    public Timer timer(long delayNs, Runnable task) {
      long realNs = delayNs - delayNs / 1_000_000 * driftPpm;
      SimTimer timer = new SimTimer(this, nowNs + realNs, sequence++, task);
      timers.add(timer);
      return () -> timer.canceled = true;
    }

    @Override
    public <T> Promise<T> promise() {
      return new LoopPromise<>(this);
    }

    @Override
    public boolean isCurrent() {
      return current == this;
    }

    @Override
    public long nowNs() {
      return originNs + nowNs + nowNs / 1_000_000 * driftPpm;
    }

    /** Pauses the loop. Tasks that arrive in the meantime are queued. */
    public void pause(long durationNs) {
      pauseUntil(nowNs + durationNs);
    }

    /** Ends a pause. */
    public void resume() {
      pausedUntilNs = nowNs;
    }

    /** Delays the start of each subsequent task by the next value of {@code nextNs}. */
    public void slowDown(LongSupplier nextNs) {
      taskDelayNs = nextNs;
    }

    /**
     * Sets a handler for exceptions from tasks. If it returns false, {@link SimScheduler#step}
     * rethrows the exception.
     */
    public void onFailure(Predicate<RuntimeException> handler) {
      failureHandler = handler;
    }

    private void applySlowdown() {
      long durationNs = taskDelayNs.getAsLong();
      if (durationNs > 0) {
        pauseUntil(nowNs + durationNs);
      }
    }

    private void pauseUntil(long untilNs) {
      if (untilNs > pausedUntilNs) {
        pausedUntilNs = untilNs;
        // This timer has no task. It lets the clock reach the end of the pause when all loops are
        // idle.
        timers.add(new SimTimer(this, untilNs, sequence++, null));
      }
    }

    private boolean isReady() {
      return !tasks.isEmpty() && pausedUntilNs <= nowNs;
    }

    /**
     * Stops the loop as if its process had died: queued tasks are dropped, and new ones are
     * ignored.
     */
    public void kill() {
      dead = true;
      tasks.clear();
      loops.remove(this);
    }

    @Override
    public String toString() {
      return name;
    }

    private void runOne() {
      SimLoop outer = current;
      current = this;
      try {
        tasks.remove().run();
      } catch (RuntimeException e) {
        if (!failureHandler.test(e)) {
          throw e;
        }
      } finally {
        current = outer;
      }
      if (!tasks.isEmpty()) {
        applySlowdown();
      }
    }
  }

  private static final class SimTimer implements Comparable<SimTimer> {
    private final SimLoop loop;
    private final long dueNs;
    private final long sequence;
    private final @Nullable Runnable task;
    private boolean canceled;

    SimTimer(SimLoop loop, long dueNs, long sequence, @Nullable Runnable task) {
      this.loop = loop;
      this.dueNs = dueNs;
      this.sequence = sequence;
      this.task = task;
    }

    void enqueue() {
      Runnable due = task;
      if (due == null) {
        return;
      }
      loop.execute(() -> {
        if (!canceled) {
          due.run();
        }
      });
    }

    @Override
    public int compareTo(SimTimer other) {
      return dueNs != other.dueNs
          ? Long.compare(dueNs, other.dueNs)
          : Long.compare(sequence, other.sequence);
    }
  }
}
