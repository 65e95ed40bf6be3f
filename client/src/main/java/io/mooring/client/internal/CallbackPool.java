package io.mooring.client.internal;

import io.mooring.api.util.Threads;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Runs the application's callbacks, which may block.
 *
 * <p>A cached thread pool would wake a thread for each callback, which costs more than the call
 * itself, and a fixed pool would stall once a few callbacks block. Here a single worker drains the
 * queue. While the pool is in use, a supervisor checks the queue every few milliseconds and adds
 * workers if a task has been waiting since the previous check. All threads exit when idle.
 */
final class CallbackPool implements Executor {

  private static final System.Logger LOG = System.getLogger(CallbackPool.class.getName());
  private static final int MAX_WORKERS = 1024;
  private static final int CORES = Runtime.getRuntime().availableProcessors();
  private static final long TICK_NS = TimeUnit.MILLISECONDS.toNanos(4);
  private static final long KEEP_ALIVE_NS = TimeUnit.SECONDS.toNanos(30);

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition backlog = lock.newCondition();
  private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
  private final List<Worker> activeWorkers = new ArrayList<>();
  private final ArrayDeque<Worker> idleWorkers = new ArrayDeque<>();
  private long tasksAdded;
  private long tasksTaken;
  private long tick;
  private boolean supervisorRunning;
  private boolean closed;

  @Override
  public void execute(Runnable task) {
    executeAll(List.of(task));
  }

  void executeAll(List<Runnable> tasks) {
    lock.lock();
    try {
      queue.addAll(tasks);
      tasksAdded += tasks.size();
      boolean needsWorker = activeWorkers.size() < MAX_WORKERS && allAreBlocked();
      if (needsWorker) {
        activate();
      }
      if (!needsWorker || tasks.size() > 1) {
        if (!supervisorRunning) {
          start(this::supervise, "mooring-client-supervisor");
          supervisorRunning = true;
        }
        backlog.signal();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Makes idle threads exit immediately. Tasks still run, including those submitted later. */
  void close() {
    lock.lock();
    try {
      closed = true;
      idleWorkers.forEach(worker -> worker.wake.signal());
      backlog.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Runs a callback and logs anything it throws. */
  static void runSafely(Runnable callback) {
    try {
      callback.run();
    } catch (Throwable e) {
      LOG.log(System.Logger.Level.ERROR, "an application callback threw an exception", e);
    }
  }

  private boolean allAreBlocked() {
    for (int i = activeWorkers.size() - 1; i >= 0; i--) {
      if (!activeWorkers.get(i).isBlocked()) {
        return false;
      }
    }
    return true;
  }

  private void activate() {
    Worker worker = idleWorkers.pollLast();
    if (worker == null) {
      worker = new Worker();
      worker.thread = start(worker, "mooring-client-callback");
    }
    worker.isActive = true;
    worker.taskStartTick = tick;
    worker.wake.signal();
    activeWorkers.add(worker);
  }

  private static Thread start(Runnable body, String name) {
    Thread thread = Threads.daemon(name, body);
    thread.start();
    return thread;
  }

  private void supervise() {
    long addedBefore = 0;
    while (true) {
      lock.lock();
      try {
        if (tasksTaken < addedBefore) {
          addWorkers();
        }
        if (!awaitBacklog()) {
          supervisorRunning = false;
          return;
        }
        addedBefore = tasksAdded;
        tick++;
      } finally {
        lock.unlock();
      }
      LockSupport.parkNanos(TICK_NS);
    }
  }

  private boolean awaitBacklog() {
    long remainingNs = KEEP_ALIVE_NS;
    while (queue.isEmpty() && !closed && remainingNs > 0) {
      remainingNs = await(backlog, remainingNs);
    }
    return !queue.isEmpty();
  }

  /**
   * Adds as many workers as are blocked: at least one, and at most one per queued task. Does
   * nothing if every core already has a running worker, because more would not help CPU-bound
   * callbacks.
   */
  private void addWorkers() {
    int blocked = (int) activeWorkers.stream().filter(Worker::isBlocked).count();
    if (activeWorkers.size() - blocked < CORES) {
      int workersToAdd = Math.min(Math.max(1, blocked), queue.size());
      for (int i = 0; i < workersToAdd && activeWorkers.size() < MAX_WORKERS; i++) {
        activate();
      }
    }
  }

  @SuppressWarnings("WaitNotInLoop") // the callers loop
  private static long await(Condition condition, long timeoutNs) {
    try {
      return condition.awaitNanos(timeoutNs);
    } catch (InterruptedException e) {
      return 0; // the thread exits if it has nothing to do
    }
  }

  private final class Worker implements Runnable {
    final Condition wake = lock.newCondition();
    @Nullable Thread thread;
    boolean isActive;
    boolean inTask;
    long taskStartTick;

    boolean isBlocked() {
      return inTask
          && thread != null
          && !lock.hasQueuedThread(thread)
          && (taskStartTick < tick || thread.getState() != Thread.State.RUNNABLE);
    }

    @Override
    public void run() {
      for (Runnable task = next(); task != null; task = next()) {
        runSafely(task);
        var _ = Thread.interrupted(); // don't leak an interrupt into the next callback
      }
    }

    private @Nullable Runnable next() {
      lock.lock();
      try {
        inTask = false;
        while (queue.isEmpty()) {
          activeWorkers.remove(this);
          isActive = false;
          idleWorkers.addLast(this);
          long remainingNs = KEEP_ALIVE_NS;
          while (!isActive && !closed && remainingNs > 0) {
            remainingNs = await(wake, remainingNs);
          }
          if (!isActive) {
            idleWorkers.remove(this);
            return null;
          }
        }
        tasksTaken++;
        taskStartTick = tick;
        inTask = true;
        return queue.poll();
      } finally {
        lock.unlock();
      }
    }
  }
}
