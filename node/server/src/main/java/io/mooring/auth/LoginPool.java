package io.mooring.auth;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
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
 * Runs what is expensive about a login, such as the hash of a password (60 ms), on a few threads of
 * its own. After a restart or a change of leader, thousands of clients may log in at the same
 * moment, while others renew their leases and must not wait for that:
 *
 * <ul>
 *   <li>There are fewer threads than cores (one, if there is a single core), so event loops find a
 *       free core.
 *   <li>Equal tasks of one user that wait at the same time run once. 10,000 clients that share an
 *       account and its password cost one or two hashes.
 *   <li>Users take turns, and each has one task at a time. Many guesses at the password of one user
 *       therefore delay the others by a single hash.
 *   <li>Callers whose deadline has passed are dropped before their task runs.
 *   <li>Results reach an event loop in small groups, with time for other requests between them.
 * </ul>
 *
 * Any thread.
 */
public final class LoginPool implements AutoCloseable {

  private static final int MAX_THREADS = 8;

  /** Heap that a waiting caller takes, including its gRPC call. */
  static final int CALLER_BYTES = 2048;

  /** Callers that are answered on an event loop before it turns to other work. */
  private static final int GROUP = 32;

  private static final long PAUSE_NS = 1_000_000;

  private final MemoryAccount memory;
  private final int threadCount;

  private final ExecutorService threads;

  /** Owns all fields below. */
  private final ThreadLoop queue;

  private final Map<String, Account> accounts = new HashMap<>();

  /** Accounts with a waiting task and no running one, in the order of their turns. */
  private final Deque<Account> turns = new ArrayDeque<>();

  private int running;

  /** The tasks of one user name, whether or not there is such a user. */
  private static final class Account {
    private final String user;
    private final Deque<Task> waiting = new ArrayDeque<>();
    private @Nullable Task running;

    Account(String user) {
      this.user = user;
    }

    /** Returns a task that a new caller can share, or null. */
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

  /** Creates the pool of a member, with one thread less than there are cores, and at most 8. */
  public static LoginPool of(Resources resources, MemoryAccount memory, FatalHandler fatal) {
    return new LoginPool(
        Math.max(1, Math.min(MAX_THREADS, resources.processors() - 1)), memory, fatal);
  }

  /**
   * Creates a pool.
   *
   * @param threadCount tasks that run at the same time, 1 or more
   * @param memory counts the callers that wait; those that do not fit are refused
   */
  LoginPool(int threadCount, MemoryAccount memory, FatalHandler fatal) {
    this.threadCount = threadCount;
    this.memory = memory;
    this.queue = new ThreadLoop("logins", fatal);
    AtomicInteger next = new AtomicInteger();
    this.threads =
        Executors.newFixedThreadPool(
            threadCount, task -> thread("login-" + next.getAndIncrement(), task));
  }

  @SuppressWarnings("ThreadPriorityCheck") // a help where it works; Linux mostly ignores it
  private static Thread thread(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.setPriority(Thread.MIN_PRIORITY);
    return thread;
  }

  /**
   * Runs a task.
   *
   * @param loop the future completes there
   * @param deadlineNs on that loop's clock
   * @param user name for which the task runs; tasks of one name run one after another
   * @param key tasks of one user with equal keys have the same result. A task that is waiting or
   *     running is shared by later callers with an equal key; the key is kept until it ends
   * @param work computes the result, which may be shared; what it throws fails the future
   * @return fails with {@link EtcdError#TOO_MANY_REQUESTS} when too many callers wait
   */
  @SuppressWarnings("unchecked") // equal keys belong to work of the same kind
  <T> Future<T> run(Loop loop, long deadlineNs, String user, Object key, Supplier<T> work) {
    if (!memory.tryAcquire(CALLER_BYTES)) {
      return Future.failedFuture(BackPressure.Reason.LOGINS.exception());
    }
    Promise<T> promise = loop.promise();
    Caller caller = new Caller(loop, deadlineNs, (Promise<Object>) promise);
    queue.execute(() -> add(user, new Task(key, work), caller));
    return promise.future();
  }

  /** Number of callers that wait for a result, for metrics. */
  public int waiting() {
    return (int) (memory.usedBytes() / CALLER_BYTES);
  }

  private void add(String user, Task task, Caller caller) {
    Account account = accounts.computeIfAbsent(user, Account::new);
    Task shared = account.find(task.key);
    if (shared != null) {
      shared.callers.add(caller);
      return;
    }
    if (account.waiting.size() == Limits.PASSWORDS_PER_USER) {
      fail(caller, BackPressure.Reason.LOGINS.exception());
      return;
    }
    task.callers.add(caller);
    account.waiting.add(task);
    if (account.running == null && account.waiting.size() == 1) {
      turns.add(account);
      startNext();
    }
  }

  private void startNext() {
    while (running < threadCount && !turns.isEmpty()) {
      Account account = turns.remove();
      Task task = nextTask(account);
      if (task == null) {
        accounts.remove(account.user);
      } else {
        running++;
        account.running = task;
        threads.execute(() -> compute(account, task));
      }
    }
  }

  /** Returns the next task that still has a caller, or null. */
  private @Nullable Task nextTask(Account account) {
    for (Task task = account.waiting.poll(); task != null; task = account.waiting.poll()) {
      task.callers.removeIf(this::dropLate);
      if (!task.callers.isEmpty()) {
        return task;
      }
    }
    return null;
  }

  private boolean dropLate(Caller caller) {
    boolean late = caller.loop.nowNs() > caller.deadlineNs;
    if (late) {
      fail(caller, EtcdError.DEADLINE_EXCEEDED.exception());
    }
    return late;
  }

  private void fail(Caller caller, EtcdException error) {
    memory.release(CALLER_BYTES);
    caller.promise.fail(error);
  }

  /** Runs on a thread of the pool. */
  private void compute(Account account, Task task) {
    Future<Object> result;
    try {
      result = Future.succeededFuture(task.work.get());
    } catch (Throwable e) {
      result = Future.failedFuture(e); // errors too, or the clients would wait for ever
    }
    Future<Object> done = result;
    queue.execute(() -> finish(account, task, done));
  }

  private void finish(Account account, Task task, Future<Object> result) {
    running--;
    account.running = null;
    if (account.waiting.isEmpty()) {
      accounts.remove(account.user);
    } else {
      turns.add(account);
    }
    startNext();
    memory.release((long) task.callers.size() * CALLER_BYTES);
    IdentityHashMap<Loop, List<Caller>> byLoop = new IdentityHashMap<>();
    for (Caller caller : task.callers) {
      byLoop.computeIfAbsent(caller.loop, loop -> new ArrayList<>()).add(caller);
    }
    byLoop.forEach((loop, some) -> loop.execute(() -> answer(loop, some, 0, result)));
  }

  /**
   * Answers callers on their event loop, one group after another. Each answer starts more work
   * there, such as the issue of a token, and 10,000 of them at once would delay renewals by some
   * hundred milliseconds.
   */
  private static void answer(Loop loop, List<Caller> callers, int from, Future<Object> result) {
    int to = Math.min(callers.size(), from + GROUP);
    for (Caller caller : callers.subList(from, to)) {
      result.onComplete(caller.promise);
    }
    if (to < callers.size()) {
      loop.timer(PAUSE_NS, () -> answer(loop, callers, to, result));
    }
  }

  /**
   * Ends the threads, each after its current task. To be called when no client is served any more:
   * those that still wait get no result.
   */
  @Override
  public void close() {
    queue.close();
    threads.shutdown();
  }
}
