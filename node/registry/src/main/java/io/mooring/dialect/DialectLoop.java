package io.mooring.dialect;

import io.mooring.api.error.EtcdError;
import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueReader;
import io.mooring.catalogue.Subscriptions;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.dial.HostResolver;
import io.mooring.read.ReaderPool;
import io.mooring.registry.leader.Duties;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClient;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A client loop as a dialect sees it: time, other threads, wake-ups, leadership and the network.
 * Confined to that loop, on which all tasks run and all futures complete.
 */
public final class DialectLoop {

  /** A scheduled task. */
  @FunctionalInterface
  public interface Timer {
    /** Cancels the task, unless it has started. */
    void cancel();
  }

  /**
   * What the loops of one dialect share.
   *
   * @param name that of the dialect, and of its duties
   */
  public record Shared(
      String name,
      CatalogueReader catalogue,
      ReaderPool readers,
      HostResolver resolver,
      Duties duties,
      DialectMeter meter) {}

  private final VertxLoop loop;
  private final boolean first;
  private final Shared shared;
  private final List<Runnable> onStop = new ArrayList<>();

  public DialectLoop(VertxLoop loop, boolean first, Shared shared) {
    this.loop = loop;
    this.first = first;
    this.shared = shared;
  }

  /** Returns true for one loop of the member, which does the work that no request causes. */
  public boolean isFirst() {
    return first;
  }

  // Time and threads.

  /** Returns the time of a monotonic clock; only differences are meaningful. */
  public long nowNs() {
    return loop.nowNs();
  }

  /** Runs a task after the current one. Any thread. */
  public void execute(Runnable task) {
    loop.execute(task);
  }

  /** Runs a task after a delay of 0 or more. */
  public Timer timer(long delayNs, Runnable task) {
    return loop.timer(delayNs, task)::cancel;
  }

  /** Does work that may take long on a reader thread; fails if too much waits for those. */
  public <T> Future<T> offLoop(Supplier<T> work) {
    return shared.readers.submit(loop, work, EtcdError.TOO_MANY_REQUESTS);
  }

  /** Returns a result of another thread on this loop. */
  public <T> Future<T> onLoop(CompletionStage<T> result) {
    return Future.fromCompletionStage(result, loop.context());
  }

  /** Runs a task when the member begins to stop, to answer the requests that wait. */
  public void onStop(Runnable task) {
    onStop.add(task);
  }

  void stop() {
    onStop.forEach(Runnable::run);
    onStop.clear();
  }

  // The catalogue and leadership.

  /** Returns a new cursor over the catalogue. No permission is checked for what it delivers. */
  public CatalogueCursor cursor() {
    return new CatalogueCursor(shared.catalogue);
  }

  /** Lets a cursor wake this loop; see {@link CatalogueCursor#onChange}. */
  public void onChange(CatalogueCursor cursor, long gatherNs, Runnable task) {
    cursor.onChange(loop, gatherNs, task);
  }

  /** Creates subscriptions that wake this loop. No permission is checked for them. */
  public Subscriptions subscriptions(long gatherNs, Subscriptions.Subjects subjects) {
    return new Subscriptions(shared.catalogue, loop, gatherNs, subjects);
  }

  /** Counts a further read of a query that waits. */
  public void countReread() {
    shared.meter.countReread(shared.name);
  }

  /**
   * Runs a duty while this member is responsible for the dialect, until the member stops. That is
   * the leader, unless the leader has no duty of the dialect; see {@link Duties}. Call it while the
   * API of the {@linkplain #isFirst first} loop is created.
   */
  public LeaderTask whileLeading(long periodNs, LeaderTask.Duty duty) {
    shared.duties.offer(shared.name);
    LeaderTask task =
        new LeaderTask(loop, () -> shared.duties.termOf(shared.name), () -> periodNs, duty);
    onStop(task::close);
    loop.execute(task::wake); // later, so that the caller can finish its construction
    return task;
  }

  // Other servers.

  /** Returns the addresses of a host. Vert.x would look a name up on the event loop. */
  public Future<List<InetAddress>> resolve(String host) {
    return shared.resolver.resolve(loop.context(), host);
  }

  /** Counts a write of another registry's server that was refused. */
  public void countPeerRefusal() {
    shared.meter.countPeerRefusal(shared.name);
  }

  /** Returns the name of an IP address; see {@link HostResolver#nameOf}. */
  public Future<String> hostName(String address) {
    return shared.resolver.nameOf(loop.context(), address);
  }

  /** Creates a client that is closed when the member stops. */
  public HttpClient newHttpClient() {
    HttpClient client = loop.context().owner().createHttpClient();
    onStop(client::close);
    return client;
  }
}
