package io.mooring.bench.load;

import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.bench.client.Connection;
import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.client.Replies;
import io.mooring.bench.support.Waits;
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
 * The simulated clients of one target. Its methods may wait, and belong to one thread. Between two
 * phases the clients rest, and so does the target.
 */
public final class Load implements AutoCloseable {

  private static final String TXN = "/etcdserverpb.KV/Txn";
  private static final String REVOKE = "/etcdserverpb.Lease/LeaseRevoke";
  private static final int LOADING_CALLS = 256;
  private static final int LOADING_TXNS = 16;
  private static final int MOST_CONNECTIONS = 10;
  private static final int START_DELAY_MS = 5;
  private static final int WAIT_SECONDS = 60;
  private static final int LOADING_SECONDS = 1_800;

  private final Connector connector;
  private final List<Endpoint> endpoints;
  private final KeySpace space;
  private final List<Worker> workers = new ArrayList<>();

  private Load(Connector connector, List<Endpoint> endpoints, KeySpace space) {
    this.connector = connector;
    this.endpoints = endpoints;
    this.space = space;
  }

  /**
   * Connects clients to a target.
   *
   * @param loops how many event loops share the clients
   * @throws IOException when the target cannot be reached
   */
  public static Load connect(
      Connector connector, List<Endpoint> endpoints, KeySpace space, int clients, int loops)
      throws IOException {
    Load load = new Load(connector, endpoints, space);
    List<CompletableFuture<Void>> opened = new ArrayList<>();
    int used = Math.min(loops, clients);
    for (int i = 0; i < used; i++) {
      Worker worker = new Worker(connector.nextLoop(), i);
      int first = clients * i / used;
      int count = clients * (i + 1) / used - first;
      int connections = Math.max(1, Math.min(count, MOST_CONNECTIONS / used));
      opened.add(worker.connect(connector, endpoints, connections, first, count));
      load.workers.add(worker);
    }
    Waits.await(Waits.all(opened), WAIT_SECONDS);
    return load;
  }

  /**
   * Grants all leases, which the keys may need, and puts all keys in a scattered order.
   *
   * @param versions how often each key is put
   * @throws IOException names the first request that failed
   */
  public void prepare(int versions) throws IOException {
    grantLeases();
    putKeys(versions, LoadOrder.SCATTERED);
  }

  /**
   * Puts all keys, many in each transaction.
   *
   * @param versions how often each key is put
   * @throws IOException names the first request that failed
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
   * @throws IOException names the first request that failed
   */
  public void grantLeases() throws IOException {
    callAll(
        "/etcdserverpb.Lease/LeaseGrant",
        number -> number < space.leases(),
        (out, number) -> Leases.grant(out, Operation.FIRST_LEASE + number));
  }

  /**
   * Puts the keys of instances.
   *
   * @throws IOException names the first request that failed
   */
  public void register(Instances instances) throws IOException {
    callAll(
        TXN,
        number -> number < instances.txnCount(),
        (out, number) -> out.writeBytes(instances.txn(number).toByteArray()));
  }

  /**
   * Deletes the keys and leases of the benchmark; for servers that others use.
   *
   * @throws IOException names the first request that failed
   */
  public static void clean(Connector connector, Endpoint server, KeySpace space)
      throws IOException {
    List<DeleteRangeRequest> deletes = new ArrayList<>(space.deleteInParts());
    deletes.add(KeySpace.delete(Writes.Increment.PREFIX));
    deletes.add(KeySpace.delete(FanOut.PREFIX));
    for (DeleteRangeRequest delete : deletes) {
      connector.call(server, "/etcdserverpb.KV/DeleteRange", delete, DeleteRangeResponse.parser());
    }
    new Load(connector, List.of(server), space).revokeLeases();
  }

  private void revokeLeases() throws IOException {
    callAll(
        REVOKE,
        number -> number < space.leases(),
        (out, number) -> Leases.revoke(out, Operation.FIRST_LEASE + number));
  }

  /**
   * Runs one phase and waits for its end.
   *
   * @param ratePerSecond arrivals a second, or 0 for a closed loop
   * @param seconds the longest duration
   * @param watcher called about every 100 ms; the phase ends early when it returns true
   */
  public Recorder run(Mix mix, double ratePerSecond, double seconds, Progress watcher)
      throws IOException {
    long startNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(START_DELAY_MS);
    long endNs = startNs + (long) (seconds * 1e9);
    List<CompletableFuture<Recorder>> running = new ArrayList<>();
    for (Worker worker : workers) {
      running.add(worker.run(mix, ratePerSecond / workers.size(), startNs, endNs));
    }
    CompletableFuture<Void> all = Waits.all(running);
    follow(
        all,
        startNs,
        () -> workers.stream().mapToLong(Worker::succeededSoFar).sum(),
        watcher,
        () -> workers.forEach(Worker::stop));
    Recorder sum = running.get(0).join();
    running.subList(1, running.size()).forEach(other -> sum.add(other.join()));
    return sum;
  }

  /** Spreads the clients over all members again. Any thread. */
  public void spread() {
    workers.forEach(Worker::spread);
  }

  /** Waits for the end of a phase, and shows it to its watcher meanwhile. */
  static void follow(
      CompletableFuture<?> phase,
      long startNs,
      LongSupplier succeeded,
      Progress watcher,
      Runnable stop)
      throws IOException {
    while (!phase.isDone()) {
      try {
        phase.get(100, TimeUnit.MILLISECONDS);
      } catch (TimeoutException stillRunning) {
        double elapsed = (System.nanoTime() - startNs) / 1e9;
        if (watcher.mayStop(elapsed, succeeded.getAsLong())) {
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

  /** Makes numbered calls of one kind on a connection of their own, a bounded number at a time. */
  private void callAll(String path, IntPredicate more, ObjIntConsumer<ByteBuf> writer)
      throws IOException {
    EventLoop loop = connector.nextLoop();
    Connection connection = Waits.await(connector.connect(loop, endpoints.get(0)), WAIT_SECONDS);
    ByteBuf request = Unpooled.buffer(1 << 10);
    Lanes calls =
        new Lanes(
            more,
            number -> {
              writer.accept(request.clear(), number);
              return call(connection, path, request);
            });
    try {
      int atOnce = path.equals(TXN) ? LOADING_TXNS : LOADING_CALLS;
      Waits.await(calls.start(atOnce, loop), LOADING_SECONDS);
    } finally {
      loop.execute(connection::close);
    }
  }

  private static CompletableFuture<Void> call(Connection connection, String path, ByteBuf request) {
    // A benchmark that was killed leaves its leases; one that is interrupted has not granted all.
    String harmless = path.equals(REVOKE) ? "lease not found" : "lease already exists";
    CompletableFuture<Void> done = new CompletableFuture<>();
    connection.call(
        path,
        request,
        (status, reason) -> {
          if (status == Replies.OK || reason.contains(harmless)) {
            done.complete(null);
          } else {
            done.completeExceptionally(new IOException(path + ": " + reason));
          }
        });
    connection.flush();
    return done;
  }

  /** Watches a phase while it runs. */
  @FunctionalInterface
  public interface Progress {
    /** Watches nothing and lets the phase run to its end. */
    Progress NONE = (elapsedSeconds, succeeded) -> false;

    /**
     * Takes the state of the phase. Returns whether it may end now.
     *
     * @param elapsedSeconds time since its start
     * @param succeeded operations that have succeeded since then
     */
    boolean mayStop(double elapsedSeconds, long succeeded);
  }
}
