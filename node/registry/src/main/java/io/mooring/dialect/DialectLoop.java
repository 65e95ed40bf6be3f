package io.mooring.dialect;

import io.mooring.api.error.EtcdError;
import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueReader;
import io.mooring.catalogue.Subscriptions;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.dial.HostResolver;
import io.mooring.read.ReaderPool;
import io.mooring.registry.leader.LeaderTask;
import io.mooring.registry.leader.TaskAssignment;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClient;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A compatibility API's view of a client event loop: time, offloading, change notifications, leader
 * tasks and networking. Confined to that loop, on which all tasks run and all futures complete.
 */
public final class DialectLoop {

  /** A scheduled task. */
  @FunctionalInterface
  public interface Timer {
    /** Cancels the task, unless it has already started. */
    void cancel();
  }

  /**
   * State shared by all event loops of one API.
   *
   * @param name the name of the API, which also identifies its leader tasks
   */
  public record Shared(
      String name,
      CatalogueReader catalogue,
      ReaderPool readers,
      HostResolver resolver,
      TaskAssignment assignment,
      DialectMeter meter) {}

  private final VertxLoop loop;
  private final boolean first;
  private final Shared shared;
  private final List<Runnable> stopTasks = new ArrayList<>();

  public DialectLoop(VertxLoop loop, boolean first, Shared shared) {
    this.loop = loop;
    this.first = first;
    this.shared = shared;
  }

  /** Returns true for exactly one of the member's loops, which runs the background work. */
  public boolean isFirst() {
    return first;
  }

  // Time and threads.

  /** Returns monotonic time; only differences are meaningful. */
  public long nowNs() {
    return loop.nowNs();
  }

  /** Queues a task to run on this loop after the current one. May be called from any thread. */
  public void execute(Runnable task) {
    loop.execute(task);
  }

  /** Runs a task after a delay, which may be 0. */
  public Timer timer(long delayNs, Runnable task) {
    return loop.timer(delayNs, task)::cancel;
  }

  /** Runs potentially slow work on a reader thread. Fails if the readers' queue is full. */
  public <T> Future<T> offLoop(Supplier<T> work) {
    return shared.readers.submit(loop, work, EtcdError.TOO_MANY_REQUESTS);
  }

  /** Returns a future that completes on this loop with a result from another thread. */
  public <T> Future<T> onLoop(CompletionStage<T> result) {
    return Future.fromCompletionStage(result, loop.context());
  }

  /**
   * Registers a task to run when the member starts shutting down, for example to respond to waiting
   * requests.
   */
  public void onStop(Runnable task) {
    stopTasks.add(task);
  }

  void stop() {
    stopTasks.forEach(Runnable::run);
    stopTasks.clear();
  }

  // The catalog and leadership.

  /**
   * Returns a new cursor over the catalog. The changes that it delivers are not filtered by
   * permission.
   */
  public CatalogueCursor cursor() {
    return new CatalogueCursor(shared.catalogue);
  }

  /**
   * Runs a task on this loop when the cursor has new changes; see {@link CatalogueCursor#onChange}.
   */
  public void onChange(CatalogueCursor cursor, long coalesceNs, Runnable task) {
    cursor.onChange(loop, coalesceNs, task);
  }

  /** Creates subscriptions that notify on this loop. They do not check permissions. */
  public Subscriptions subscriptions(long coalesceNs, Subscriptions.Subjects subjects) {
    return new Subscriptions(shared.catalogue, loop, coalesceNs, subjects);
  }

  /** Counts a reread by a blocking query. */
  public void countReread() {
    shared.meter.countReread(shared.name);
  }

  /**
   * Runs a background task whenever this member is responsible for the API's tasks, until the
   * member stops. The leader is responsible unless it does not offer those tasks; see {@link
   * TaskAssignment}. Call this while creating the API for the {@linkplain #isFirst first} loop.
   */
  public LeaderTask scheduleLeaderTask(long periodNs, LeaderTask.Job job) {
    shared.assignment.offer(shared.name);
    LeaderTask task =
        new LeaderTask(
            loop, () -> shared.assignment.termIfResponsible(shared.name), () -> periodNs, job);
    onStop(task::close);
    loop.execute(task::wake); // deferred so that the caller can finish constructing itself
    return task;
  }

  // Other servers.

  /**
   * Resolves a host name. Use this instead of Vert.x's resolution, which would run on the event
   * loop.
   */
  public Future<List<InetAddress>> resolve(String host) {
    return shared.resolver.resolve(loop.context(), host);
  }

  /** Counts a rejected write from another registry's server. */
  public void countPeerRejection() {
    shared.meter.countPeerRejection(shared.name);
  }

  /** Returns the host name of an IP address; see {@link HostResolver#reverseLookup}. */
  public Future<String> reverseLookup(String address) {
    return shared.resolver.reverseLookup(loop.context(), address);
  }

  /** Creates an HTTP client that is closed when the member stops. */
  public HttpClient newHttpClient() {
    HttpClient client = loop.context().owner().createHttpClient();
    onStop(client::close);
    return client;
  }
}
