package io.mooring.member;

import io.mooring.api.util.Threads;
import io.mooring.apply.Prefetcher;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.FatalHandler;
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
import io.mooring.snapshot.SnapshotService;
import io.mooring.store.Environment;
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
 *   event loop    lease expiry and other periodic tasks   {@link LeaseVerticle}
 *   event loops   clients, one loop per processor         ClientVerticle
 *   event loop    health checks, if probes are enabled    RegistryVerticle
 *   log           writes and fsyncs the Raft log
 *   log-files     preallocates and deletes Raft log segments
 *   apply         runs the state machine and commits to the engine
 *   delete        deletes large ranges while the apply thread continues
 *   prefetch      read keys ahead of the apply thread, only while the store is cold
 *   transfer      prepares outgoing Raft snapshots and loads incoming ones
 *   range-reader  read an outgoing snapshot's ranges, only while it is being sent
 *   verify        verifies the store
 *   resolver      resolve host names, only while a connection is being opened
 * </pre>
 *
 * <p>Tasks on an event loop must not block; tasks on the other threads may.
 */
public final class Loops {

  /** Vert.x logs a warning when a task blocks an event loop for longer than this. */
  private static final long BLOCKED_LOOP_THRESHOLD_MS = 500;

  /** The event loops that precede the client loops, in the order in which startup acquires them. */
  private static final List<String> DEDICATED_LOOPS = List.of("peer", "raft", "lease");

  private final Vertx vertx;
  private final ClientConnections connections;
  private final ConnectionAcceptor acceptor;
  private final int clientLoopCount;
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
    this.clientLoopCount = host.resources().processors();
    this.caller = new VertxLoop(vertx.getOrCreateContext());
    this.peer = new VertxLoop(VertxContext.newEventLoopContext(vertx));
    this.log = new ThreadLoop(prefix + "log", fatal);
    this.files = new ThreadLoop(prefix + "log-files", fatal);
    this.apply = new ThreadLoop(prefix + "apply", fatal);
    this.delete = new ThreadLoop(prefix + "delete", fatal);
    this.transfer = new ThreadLoop(prefix + "transfer", fatal);
    this.verify = new ThreadLoop(prefix + "verify", fatal);
    this.prefetch =
        newPool(
            prefix + "prefetch",
            Prefetcher.THREADS,
            new ArrayBlockingQueue<>(Prefetcher.THREADS),
            fatal);
    // Each range has at most one task, which bounds the queue.
    this.rangeReaders =
        newPool(
            prefix + "range-reader",
            SnapshotService.PARALLEL_RANGES,
            new LinkedBlockingQueue<>(),
            fatal);
    if (prefix.isEmpty()) {
      nameDedicatedLoops();
    } else {
      nameEventLoops(prefix);
    }
  }

  /**
   * Creates the Vert.x instance and starts the threads.
   *
   * @param connections admits or rejects each accepted connection
   * @param probesEnabled whether health checks need their own event loop
   */
  static Loops start(
      ClientConnections connections, boolean probesEnabled, Host host, FatalHandler fatal) {
    int clientLoopCount = host.resources().processors();
    ConnectionAcceptor acceptor = new ConnectionAcceptor(connections, host.resources());
    Vertx vertx =
        Vertx.builder()
            .with(
                VertxLoop.options()
                    .setEventLoopPoolSize(
                        DEDICATED_LOOPS.size() + clientLoopCount + (probesEnabled ? 1 : 0))
                    .setWorkerPoolSize(2)
                    .setInternalBlockingPoolSize(2)
                    .setMaxEventLoopExecuteTime(BLOCKED_LOOP_THRESHOLD_MS)
                    .setMaxEventLoopExecuteTimeUnit(TimeUnit.MILLISECONDS))
            .withTransport(acceptor.wrap(transport()))
            .build();
    return new Loops(vertx, connections, acceptor, host, fatal);
  }

  /**
   * Returns a pool whose threads start on demand and exit after a minute of idleness. If the queue
   * is full, the oldest task is dropped.
   */
  private static ThreadPoolExecutor newPool(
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

  /**
   * Names each dedicated event loop after its role. Linux truncates thread names to 15 characters,
   * which makes Vert.x's own names identical.
   */
  private void nameDedicatedLoops() {
    List<Executor> all = eventLoops();
    for (int i = 0; i < DEDICATED_LOOPS.size(); i++) {
      String name = DEDICATED_LOOPS.get(i) + "-eventloop";
      all.get(i).execute(() -> Thread.currentThread().setName(name));
    }
  }

  /** Distinguishes these event loops from those of the host's own Vert.x and of other members. */
  private void nameEventLoops(String prefix) {
    List<Executor> all = eventLoops();
    for (int i = 0; i < all.size(); i++) {
      String name = prefix + "eventloop-" + i;
      all.get(i)
          .execute(() -> {
            Thread.currentThread().setName(name);
            namedEventLoops.add(Thread.currentThread());
          });
    }
  }

  /** Returns all event loops. Tasks submitted this way bypass Vert.x's blocked-thread checker. */
  public List<Executor> eventLoops() {
    List<Executor> all = new ArrayList<>();
    VertxContext.eventLoops(vertx).forEach(all::add);
    return all;
  }

  /**
   * Uses epoll if available, because it needs fewer system calls per request than the JDK's NIO.
   */
  private static Transport transport() {
    Transport epoll = Transport.EPOLL;
    return epoll != null && epoll.available() ? epoll : Transport.NIO;
  }

  /**
   * Deploys a verticle and waits until it has started.
   *
   * @param name used in the error message if it does not start in time
   */
  void deploy(VerticleBase verticle, String name) {
    BlockingFutures.await(VerticleLoops.deploy(vertx, verticle), "starting " + name);
  }

  /** Undeploys a verticle and waits until it has stopped. Does nothing if it failed to start. */
  void undeploy(VerticleBase verticle, String name) {
    String id = verticle.deploymentID();
    if (vertx.deploymentIDs().contains(id)) {
      BlockingFutures.await(vertx.undeploy(id), "stopping " + name);
    }
  }

  /** Returns the threads on which the store runs. */
  Environment.Threads storeThreads(ReaderPool.Reporting readers) {
    return new Environment.Threads(this::loopOf, prefetch, rangeReaders, readers);
  }

  private Loop loopOf(Environment.LoopRole role) {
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

  /** Returns the client connections. */
  public ClientConnections connections() {
    return connections;
  }

  /**
   * Returns the acceptor that receives the connections of every listener in this Vert.x instance.
   */
  ConnectionAcceptor acceptor() {
    return acceptor;
  }

  /** Returns the number of client event loops. */
  int clientLoopCount() {
    return clientLoopCount;
  }

  /** Returns the event loop that completes the futures on which startup and shutdown wait. */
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

  /** Stops the threads that use the Raft log and the engine, after their remaining tasks. */
  void closeWriters() {
    prefetch.shutdown();
    verify.close();
    transfer.close();
    rangeReaders.shutdown();
    delete.close();
    apply.close();
    log.close();
  }

  /** Stops all threads after their remaining tasks, and then the event loops. */
  void close() {
    closeWriters();
    files.close();
    BlockingFutures.await(vertx.close(), "closing the event loops");
    try {
      for (Thread eventLoop : namedEventLoops) {
        eventLoop.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
