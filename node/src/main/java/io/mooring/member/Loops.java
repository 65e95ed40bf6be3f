package io.mooring.member;

import io.mooring.api.util.Threads;
import io.mooring.apply.Prefetcher;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Futures;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.eventloop.VertxLoop;
import io.mooring.lease.LeaseVerticle;
import io.mooring.net.http.ClientConnections;
import io.mooring.net.http.ConnectionAcceptor;
import io.mooring.net.vertx.VerticleLoops;
import io.mooring.net.vertx.VertxContext;
import io.mooring.raft.RaftVerticle;
import io.mooring.read.ReaderPool;
import io.mooring.replica.Environment;
import io.mooring.snapshot.SnapshotService;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.transport.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads of one member.
 *
 * <pre>
 *   event loop    Raft and its messages                   {@link RaftVerticle}
 *   event loop    peer URLs: requests and snapshots       {@code ClusterNetwork}
 *   event loop    lease clock and other periodic tasks    {@link LeaseVerticle}
 *   event loops   clients, one loop for each processor    ClientVerticle
 *   event loop    health checks, if probes are on         RegistryVerticle
 *   log           writes and syncs the log
 *   log-files     prepares and deletes segments of the log
 *   apply         runs the state machine and commits to the engine
 *   delete        deletes large ranges, while the apply thread goes on
 *   prefetch      read keys ahead of the apply thread, only while the store is cold
 *   transfer      prepares snapshots for other members, and loads theirs
 *   range-reader  read the ranges of those snapshots, only while one is sent
 *   verify        verifies the store
 *   resolver      look up host names, only while a connection is opened
 * </pre>
 *
 * Tasks on an event loop never block; tasks on the other threads may.
 */
public final class Loops {

  /** Vert.x logs a warning when a task occupies an event loop for longer. */
  private static final long BLOCKED_LOOP_MS = 500;

  /** The event loops before those of clients, in the order in which a start takes them. */
  private static final List<String> SINGLE_LOOPS = List.of("peer", "raft", "lease");

  private final Vertx vertx;
  private final ClientConnections connections;
  private final ConnectionAcceptor acceptor;
  private final int clientLoops;
  private final VertxLoop caller;
  private final VertxLoop peer;
  private final ThreadLoop log;
  private final ThreadLoop files;
  private final ThreadLoop apply;
  private final ThreadLoop delete;
  private final ThreadLoop transfer;
  private final ThreadLoop verify;
  private final ThreadPoolExecutor prefetch;
  private final ThreadPoolExecutor rangeReaders;
  private final List<Thread> namedEventLoops = new CopyOnWriteArrayList<>();

  private Loops(
      Vertx vertx,
      ClientConnections connections,
      ConnectionAcceptor acceptor,
      Host host,
      FatalHandler fatal) {
    String prefix = host.threadPrefix();
    this.vertx = vertx;
    this.connections = connections;
    this.acceptor = acceptor;
    this.clientLoops = host.resources().processors();
    this.caller = new VertxLoop(vertx.getOrCreateContext());
    this.peer = new VertxLoop(VertxContext.newEventLoopContext(vertx));
    this.log = new ThreadLoop(prefix + "log", fatal);
    this.files = new ThreadLoop(prefix + "log-files", fatal);
    this.apply = new ThreadLoop(prefix + "apply", fatal);
    this.delete = new ThreadLoop(prefix + "delete", fatal);
    this.transfer = new ThreadLoop(prefix + "transfer", fatal);
    this.verify = new ThreadLoop(prefix + "verify", fatal);
    this.prefetch =
        pool(
            prefix + "prefetch",
            Prefetcher.THREADS,
            new ArrayBlockingQueue<>(Prefetcher.THREADS),
            fatal);
    // Each range has at most one task, which bounds the queue.
    this.rangeReaders =
        pool(
            prefix + "range-reader",
            SnapshotService.PARALLEL_RANGES,
            new LinkedBlockingQueue<>(),
            fatal);
    if (prefix.isEmpty()) {
      nameSingleLoops();
    } else {
      nameEventLoops(prefix);
    }
  }

  /**
   * Creates Vert.x and starts the threads.
   *
   * @param connections decides about each connection that is accepted
   * @param probes whether health checks need a loop of their own
   */
  static Loops start(ClientConnections connections, boolean probes, Host host, FatalHandler fatal) {
    int clientLoops = host.resources().processors();
    ConnectionAcceptor acceptor = new ConnectionAcceptor(connections, host.resources());
    Vertx vertx =
        Vertx.builder()
            .with(
                VertxLoop.options()
                    .setEventLoopPoolSize(SINGLE_LOOPS.size() + clientLoops + (probes ? 1 : 0))
                    .setWorkerPoolSize(2)
                    .setInternalBlockingPoolSize(2)
                    .setMaxEventLoopExecuteTime(BLOCKED_LOOP_MS)
                    .setMaxEventLoopExecuteTimeUnit(TimeUnit.MILLISECONDS))
            .withTransport(acceptor.over(transport()))
            .build();
    return new Loops(vertx, connections, acceptor, host, fatal);
  }

  /**
   * Returns a pool whose threads start with their first task, and end after a minute without one. A
   * full queue drops its oldest task.
   */
  private static ThreadPoolExecutor pool(
      String name, int threads, BlockingQueue<Runnable> queue, FatalHandler fatal) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            1,
            TimeUnit.MINUTES,
            queue,
            task -> {
              Thread thread = Threads.daemon(name, task);
              thread.setUncaughtExceptionHandler((failed, cause) -> fatal.fatal(name, cause));
              return thread;
            },
            new ThreadPoolExecutor.DiscardOldestPolicy());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** Linux shows 15 characters of a name, in which all event loops of Vert.x look alike. */
  private void nameSingleLoops() {
    List<Executor> all = eventLoops();
    for (int i = 0; i < SINGLE_LOOPS.size(); i++) {
      String name = SINGLE_LOOPS.get(i) + "-eventloop";
      all.get(i).execute(() -> Thread.currentThread().setName(name));
    }
  }

  /** Tells the event loops from those of the host's own Vert.x, and of other members. */
  private void nameEventLoops(String prefix) {
    List<Executor> all = eventLoops();
    for (int i = 0; i < all.size(); i++) {
      String name = prefix + "eventloop-" + i;
      all.get(i)
          .execute(
              () -> {
                Thread.currentThread().setName(name);
                namedEventLoops.add(Thread.currentThread());
              });
    }
  }

  /** All event loops. Vert.x does not watch the duration of the tasks that they get this way. */
  public List<Executor> eventLoops() {
    List<Executor> all = new ArrayList<>();
    VertxContext.eventLoops(vertx).forEach(all::add);
    return all;
  }

  /** Uses epoll where it loads: it needs fewer system calls for a request than the JDK's NIO. */
  private static Transport transport() {
    Transport epoll = Transport.EPOLL;
    return epoll != null && epoll.available() ? epoll : Transport.NIO;
  }

  /**
   * Deploys a verticle and waits until it has started.
   *
   * @param name for the error message when it does not start in time
   */
  void deploy(VerticleBase verticle, String name) {
    Futures.await(VerticleLoops.deploy(vertx, verticle), "starting " + name);
  }

  /**
   * Undeploys a verticle, and waits until it has stopped. One whose start has failed is gone
   * already.
   */
  void undeploy(VerticleBase verticle, String name) {
    String id = verticle.deploymentID();
    if (vertx.deploymentIDs().contains(id)) {
      Futures.await(vertx.undeploy(id), "stopping " + name);
    }
  }

  /** Returns the threads on which the replica runs. */
  Environment.Threads ofReplica(ReaderPool.Reporting readers) {
    return new Environment.Threads(this::loopOf, prefetch, rangeReaders, readers);
  }

  private Loop loopOf(Environment.Role role) {
    return switch (role) {
      case LOG -> log;
      case FILES -> files;
      case APPLY -> apply;
      case DELETE -> delete;
      case TRANSFER -> transfer;
      case VERIFY -> verify;
      case PEER -> peer;
    };
  }

  Vertx vertx() {
    return vertx;
  }

  /** The connections of clients. */
  public ClientConnections connections() {
    return connections;
  }

  /** Receives the connections of all listeners of this Vert.x. */
  ConnectionAcceptor acceptor() {
    return acceptor;
  }

  /** Number of event loops for clients. */
  int clientLoops() {
    return clientLoops;
  }

  /** Where the futures complete that the thread which starts and stops the member waits for. */
  public VertxLoop caller() {
    return caller;
  }

  public VertxLoop peer() {
    return peer;
  }

  ThreadLoop log() {
    return log;
  }

  public ThreadLoop files() {
    return files;
  }

  ThreadLoop apply() {
    return apply;
  }

  ThreadLoop transfer() {
    return transfer;
  }

  ThreadLoop verify() {
    return verify;
  }

  /** Ends the threads that use log and engine, after their remaining tasks. */
  void closeWriters() {
    prefetch.shutdown();
    verify.close();
    transfer.close();
    rangeReaders.shutdown();
    delete.close();
    apply.close();
    log.close();
  }

  /** Ends all threads after their remaining tasks, and then the event loops. */
  void close() {
    closeWriters();
    files.close();
    Futures.await(vertx.close(), "closing the event loops");
    try {
      for (Thread eventLoop : namedEventLoops) {
        eventLoop.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
