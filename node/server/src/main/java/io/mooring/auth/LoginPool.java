package io.mooring.auth;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.util.Threads;
import io.mooring.base.BackPressure;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.Resources;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.ThreadLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the expensive part of a login, such as hashing a password (60 ms), on a few dedicated
 * threads. After a restart or a leader change, thousands of clients may log in at the same time,
 * and lease renewals from other clients must not wait for them:
 *
 * <ul>
 *   <li>There are fewer threads than cores (one thread on a single core), which leaves a core free
 *       for the event loops.
 *   <li>Equal pending tasks for the same user run only once. 10,000 clients that share a user name
 *       and password cost one or two hashes.
 *   <li>Users are served round-robin, one task per user at a time. Guessing one user's password
 *       therefore delays other users by only a single hash.
 *   <li>Callers whose deadline has passed are dropped before their task runs.
 *   <li>Results are delivered to each event loop in small batches, so that other requests can run
 *       in between.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class LoginPool implements AutoCloseable {

  private static final int MAX_THREADS = 8;

  /** Heap used by a waiting caller, including its gRPC call. */
  static final int CALLER_BYTES = 2048;

  /** Number of callers to complete on an event loop before yielding to other work. */
  private static final int COMPLETION_BATCH_SIZE = 32;

  private static final long COMPLETION_PAUSE_NS = 1_000_000;

  private final MemoryAccount memory;
  private final int threadCount;

  private final ExecutorService threads;

  /** All fields below are confined to this loop. */
  private final ThreadLoop scheduler;

  private final Map<String, UserQueue> userQueues = new HashMap<>();

  /** The queues that have a waiting task and no running task, in round-robin order. */
  private final Deque<UserQueue> readyQueues = new ArrayDeque<>();

  private int running;

  /** The tasks for one user name. The user need not exist. */
  private static final class UserQueue {
    private final String user;
    private final Deque<Task> waiting = new ArrayDeque<>();
    private @Nullable Task running;

    UserQueue(String user) {
      this.user = user;
    }

    /** Returns the running or waiting task with this key, or null. */
    @Nullable Task find(Object key) {
      if (running != null && running.key.equals(key)) {
        return running;
      }
      for (Task task : waiting) {
        if (task.key.equals(key)) {
          return task;
        }
      }
      return null;
    }
  }

  private static final class Task {
    private final Object key;
    private final Supplier<?> work;
    private final List<Caller> callers = new ArrayList<>(1);

    Task(Object key, Supplier<?> work) {
      this.key = key;
      this.work = work;
    }
  }

  private record Caller(Loop loop, long deadlineNs, Promise<Object> promise) {}

  /**
   * Creates a member's pool, with one thread fewer than there are cores (at least 1, at most 8).
   */
  public static LoginPool of(Resources resources, MemoryAccount memory, FatalHandler fatal) {
    return new LoginPool(Math.clamp(resources.processors() - 1, 1, MAX_THREADS), memory, fatal);
  }

  /**
   * Creates a pool.
   *
   * @param threadCount the number of tasks that run concurrently, at least 1
   * @param memory the account that waiting callers are charged to; callers that do not fit are
   *     rejected
   */
  LoginPool(int threadCount, MemoryAccount memory, FatalHandler fatal) {
    this.threadCount = threadCount;
    this.memory = memory;
    this.scheduler = new ThreadLoop("logins", fatal);
    AtomicInteger next = new AtomicInteger();
    this.threads =
        Executors.newFixedThreadPool(
            threadCount, task -> newThread("login-" + next.getAndIncrement(), task));
  }

  @SuppressWarnings("ThreadPriorityCheck") // Best effort; Linux mostly ignores it.
  private static Thread newThread(String name, Runnable task) {
    Thread thread = Threads.daemon(name, task);
    thread.setPriority(Thread.MIN_PRIORITY);
    return thread;
  }

  /**
   * Runs a task.
   *
   * @param loop the event loop on which the future completes
   * @param deadlineNs the deadline on that loop's clock
   * @param user the user name; tasks for the same name run sequentially
   * @param key identifies the result among this user's tasks. Later callers with an equal key share
   *     a waiting or running task. The key is retained until the task finishes
   * @param work computes the result, which may be shared; an exception fails the future
   * @return a future that fails with {@link EtcdError#TOO_MANY_REQUESTS} if too many callers are
   *     waiting
   */
  @SuppressWarnings("unchecked") // Equal keys imply the same result type.
  <T> Future<T> run(Loop loop, long deadlineNs, String user, Object key, Supplier<T> work) {
    if (!memory.tryAcquire(CALLER_BYTES)) {
      return Future.failedFuture(BackPressure.Reason.LOGINS.exception());
    }
    Promise<T> promise = loop.promise();
    Caller caller = new Caller(loop, deadlineNs, (Promise<Object>) promise);
    scheduler.execute(() -> add(user, new Task(key, work), caller));
    return promise.future();
  }

  /** Returns the number of callers waiting for a result, for metrics. */
  public int waiting() {
    return (int) (memory.usedBytes() / CALLER_BYTES);
  }

  private void add(String user, Task task, Caller caller) {
    UserQueue userQueue = userQueues.computeIfAbsent(user, UserQueue::new);
    Task shared = userQueue.find(task.key);
    if (shared != null) {
      shared.callers.add(caller);
      return;
    }
    if (userQueue.waiting.size() == Limits.PASSWORDS_PER_USER) {
      fail(caller, BackPressure.Reason.LOGINS.exception());
      return;
    }
    task.callers.add(caller);
    userQueue.waiting.add(task);
    if (userQueue.running == null && userQueue.waiting.size() == 1) {
      readyQueues.add(userQueue);
      startNext();
    }
  }

  private void startNext() {
    while (running < threadCount && !readyQueues.isEmpty()) {
      UserQueue userQueue = readyQueues.remove();
      Task task = nextTask(userQueue);
      if (task == null) {
        userQueues.remove(userQueue.user);
      } else {
        running++;
        userQueue.running = task;
        threads.execute(() -> compute(userQueue, task));
      }
    }
  }

  /** Returns the next task that still has a caller, or null. */
  private @Nullable Task nextTask(UserQueue userQueue) {
    for (Task task = userQueue.waiting.poll(); task != null; task = userQueue.waiting.poll()) {
      task.callers.removeIf(this::failIfExpired);
      if (!task.callers.isEmpty()) {
        return task;
      }
    }
    return null;
  }

  private boolean failIfExpired(Caller caller) {
    boolean expired = caller.loop.nowNs() > caller.deadlineNs;
    if (expired) {
      fail(caller, EtcdError.DEADLINE_EXCEEDED.exception());
    }
    return expired;
  }

  private void fail(Caller caller, EtcdException error) {
    memory.release(CALLER_BYTES);
    caller.promise.fail(error);
  }

  /** Runs on a pool thread. */
  private void compute(UserQueue userQueue, Task task) {
    Future<Object> result;
    try {
      result = Future.succeededFuture(task.work.get());
    } catch (Throwable e) {
      result = Future.failedFuture(e); // Including Errors, or clients would wait forever.
    }
    Future<Object> done = result;
    scheduler.execute(() -> finish(userQueue, task, done));
  }

  private void finish(UserQueue userQueue, Task task, Future<Object> result) {
    running--;
    userQueue.running = null;
    if (userQueue.waiting.isEmpty()) {
      userQueues.remove(userQueue.user);
    } else {
      readyQueues.add(userQueue);
    }
    startNext();
    memory.release((long) task.callers.size() * CALLER_BYTES);
    IdentityHashMap<Loop, List<Caller>> byLoop = new IdentityHashMap<>();
    for (Caller caller : task.callers) {
      byLoop.computeIfAbsent(caller.loop, loop -> new ArrayList<>()).add(caller);
    }
    byLoop.forEach(
        (loop, loopCallers) -> loop.execute(() -> completeInBatches(loop, loopCallers, 0, result)));
  }

  /**
   * Completes callers on their event loop, one batch at a time. Each completion triggers more work
   * there, such as issuing a token, and 10,000 in a row would delay lease renewals by hundreds of
   * milliseconds.
   */
  private static void completeInBatches(
      Loop loop, List<Caller> callers, int from, Future<Object> result) {
    int to = Math.min(callers.size(), from + COMPLETION_BATCH_SIZE);
    for (Caller caller : callers.subList(from, to)) {
      result.onComplete(caller.promise);
    }
    if (to < callers.size()) {
      loop.timer(COMPLETION_PAUSE_NS, () -> completeInBatches(loop, callers, to, result));
    }
  }

  /**
   * Stops the threads after their current tasks. Call it only once clients are no longer served,
   * because callers that are still waiting get no result.
   */
  @Override
  public void close() {
    scheduler.close();
    threads.shutdown();
  }
}
