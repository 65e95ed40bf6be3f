package io.mooring.bench.load;

import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.loadclient.ConcurrentSteps;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnection;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.ResponseListener;
import io.mooring.loadclient.Waits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.ObjIntConsumer;

/**
 * The simulated clients of one target. The methods may block, and must be called from a single
 * thread. Between phases the clients are idle, and so is the target.
 */
public final class ClientPool implements AutoCloseable {

  private static final String TXN = "/etcdserverpb.KV/Txn";
  private static final String REVOKE = "/etcdserverpb.Lease/LeaseRevoke";
  private static final int MAX_CONCURRENT_LOAD_CALLS = 256;
  private static final int MAX_CONCURRENT_LOAD_TXNS = 16;
  private static final int MAX_CONNECTIONS = 10;
  private static final int START_DELAY_MS = 5;
  private static final int CONNECT_TIMEOUT_SECONDS = 60;
  private static final int LOAD_TIMEOUT_SECONDS = 1_800;

  private final GrpcConnector connector;
  private final List<Endpoint> endpoints;
  private final KeySpace space;
  private final List<Worker> workers = new ArrayList<>();

  private ClientPool(GrpcConnector connector, List<Endpoint> endpoints, KeySpace space) {
    this.connector = connector;
    this.endpoints = endpoints;
    this.space = space;
  }

  /**
   * Connects clients to a target.
   *
   * @param loops the number of event loops to spread the clients across
   * @throws IOException if the target cannot be reached
   */
  public static ClientPool connect(
      GrpcConnector connector, List<Endpoint> endpoints, KeySpace space, int clients, int loops)
      throws IOException {
    ClientPool pool = new ClientPool(connector, endpoints, space);
    List<CompletableFuture<Void>> opened = new ArrayList<>();
    int workerCount = Math.min(loops, clients);
    for (int i = 0; i < workerCount; i++) {
      Worker worker = new Worker(connector.nextLoop(), i);
      int first = clients * i / workerCount;
      int count = clients * (i + 1) / workerCount - first;
      int connections = Math.max(1, Math.min(count, MAX_CONNECTIONS / workerCount));
      opened.add(worker.connect(connector, endpoints, connections, first, count));
      pool.workers.add(worker);
    }
    Waits.await(Waits.all(opened), CONNECT_TIMEOUT_SECONDS);
    return pool;
  }

  /**
   * Grants all leases, which the keys may need, and then puts all keys in scattered order.
   *
   * @param versions how many times to put each key
   * @throws IOException for the first request that fails
   */
  public void prepare(int versions) throws IOException {
    grantLeases();
    putKeys(versions, LoadOrder.SCATTERED);
  }

  /**
   * Puts all keys, batched into transactions.
   *
   * @param versions how many times to put each key
   * @throws IOException for the first request that fails
   */
  public void putKeys(int versions, LoadOrder order) throws IOException {
    for (int i = 0; i < versions; i++) {
      AtomicInteger position = new AtomicInteger();
      callAll(
          TXN,
          number -> position.get() < space.count(),
          (out, number) -> position.set(Writes.putMany(out, space, order, position.get())));
    }
  }

  /**
   * Grants all leases.
   *
   * @throws IOException for the first request that fails
   */
  public void grantLeases() throws IOException {
    callAll(
        "/etcdserverpb.Lease/LeaseGrant",
        number -> number < space.leases(),
        (out, number) -> Leases.writeGrant(out, Operation.FIRST_LEASE + number));
  }

  /**
   * Registers instances by putting their keys.
   *
   * @throws IOException for the first request that fails
   */
  public void register(Instances instances) throws IOException {
    callAll(
        TXN,
        number -> number < instances.txnCount(),
        (out, number) -> out.writeBytes(instances.txn(number).toByteArray()));
  }

  /**
   * Deletes the benchmark's keys and leases from a server that others also use.
   *
   * @throws IOException for the first request that fails
   */
  public static void deleteKeysAndLeases(GrpcConnector connector, Endpoint server, KeySpace space)
      throws IOException {
    List<DeleteRangeRequest> deletes = new ArrayList<>(space.splitDeleteRequests());
    deletes.add(KeySpace.deletePrefixRequest(Writes.Increment.PREFIX));
    deletes.add(KeySpace.deletePrefixRequest(FanOut.PREFIX));
    for (DeleteRangeRequest delete : deletes) {
      connector.call(server, "/etcdserverpb.KV/DeleteRange", delete, DeleteRangeResponse.parser());
    }
    new ClientPool(connector, List.of(server), space).revokeLeases();
  }

  private void revokeLeases() throws IOException {
    callAll(
        REVOKE,
        number -> number < space.leases(),
        (out, number) -> Leases.writeRevoke(out, Operation.FIRST_LEASE + number));
  }

  /**
   * Runs one phase and waits for it to finish.
   *
   * @param ratePerSecond arrivals per second, or 0 for a closed loop
   * @param seconds the maximum duration
   * @param listener called about every 100 ms; returning true ends the phase early
   */
  public Recorder run(Mix mix, double ratePerSecond, double seconds, PhaseListener listener)
      throws IOException {
    long startNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(START_DELAY_MS);
    long endNs = startNs + (long) (seconds * 1e9);
    List<CompletableFuture<Recorder>> running = new ArrayList<>();
    for (Worker worker : workers) {
      running.add(worker.run(mix, ratePerSecond / workers.size(), startNs, endNs));
    }
    CompletableFuture<Void> all = Waits.all(running);
    awaitPhase(
        all,
        startNs,
        () -> workers.stream().mapToLong(Worker::succeededSoFar).sum(),
        listener,
        () -> workers.forEach(Worker::stop));
    Recorder sum = running.get(0).join();
    running.subList(1, running.size()).forEach(other -> sum.add(other.join()));
    return sum;
  }

  /** Waits for a phase to finish, reporting its progress to the listener every 100 ms. */
  static void awaitPhase(
      CompletableFuture<?> phase,
      long startNs,
      LongSupplier succeeded,
      PhaseListener listener,
      Runnable stop)
      throws IOException {
    while (!phase.isDone()) {
      try {
        phase.get(100, TimeUnit.MILLISECONDS);
      } catch (TimeoutException stillRunning) {
        double elapsed = (System.nanoTime() - startNs) / 1e9;
        if (listener.mayStop(elapsed, succeeded.getAsLong())) {
          stop.run();
        }
      } catch (InterruptedException | ExecutionException e) {
        throw new IOException("the load generator failed", e);
      }
    }
  }

  @Override
  public void close() {
    workers.forEach(Worker::close);
  }

  /** Makes numbered calls to one method on a new connection, with bounded concurrency. */
  private void callAll(String path, IntPredicate shouldContinue, ObjIntConsumer<ByteBuf> writer)
      throws IOException {
    EventLoop loop = connector.nextLoop();
    GrpcConnection connection =
        Waits.await(connector.connect(loop, endpoints.get(0)), CONNECT_TIMEOUT_SECONDS);
    ByteBuf request = Unpooled.buffer(1 << 10);
    ConcurrentSteps calls =
        new ConcurrentSteps(
            shouldContinue,
            number -> {
              writer.accept(request.clear(), number);
              return call(connection, path, request);
            });
    try {
      int concurrency = path.equals(TXN) ? MAX_CONCURRENT_LOAD_TXNS : MAX_CONCURRENT_LOAD_CALLS;
      Waits.await(calls.start(concurrency, loop), LOAD_TIMEOUT_SECONDS);
    } finally {
      loop.execute(connection::close);
    }
  }

  private static CompletableFuture<Void> call(
      GrpcConnection connection, String path, ByteBuf request) {
    // A killed benchmark leaves its leases behind, and an interrupted one has not granted them all.
    String ignoredError = path.equals(REVOKE) ? "lease not found" : "lease already exists";
    CompletableFuture<Void> done = new CompletableFuture<>();
    connection.call(
        path,
        request,
        (status, reason) -> {
          if (status == ResponseListener.OK || reason.contains(ignoredError)) {
            done.complete(null);
          } else {
            done.completeExceptionally(new IOException(path + ": " + reason));
          }
        });
    connection.flush();
    return done;
  }

  /** Listens to a phase's progress, and can end the phase early. */
  @FunctionalInterface
  public interface PhaseListener {
    /** Ignores progress and lets the phase run to completion. */
    PhaseListener NONE = (elapsedSeconds, succeeded) -> false;

    /**
     * Receives the phase's progress, and returns whether the phase may stop now.
     *
     * @param elapsedSeconds the time since the phase started
     * @param succeeded the number of operations that have succeeded in that time
     */
    boolean mayStop(double elapsedSeconds, long succeeded);
  }
}
