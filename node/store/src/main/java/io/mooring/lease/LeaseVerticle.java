package io.mooring.lease;

import io.mooring.apply.LeaseSink;
import io.mooring.base.Check;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.VertxLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Binds the lease clock and the other periodic tasks of a member to one event loop. It is not the
 * loop of Raft: a new leader that loads a million leases must not miss a heartbeat.
 *
 * <p>The tasks start in two steps. Those that report on the member start with the verticle, because
 * a member may wait for a quorum for any length of time. The lease clock and all tasks that propose
 * something start with {@link #serve}.
 */
public final class LeaseVerticle extends VerticleBase {

  /** A periodic task; both methods return at once and may be called on any thread. */
  public record Task(Runnable start, Runnable stop) {}

  /**
   * The tasks of a member, built for one loop.
   *
   * @param leases the lease clock
   * @param always run from the start of the verticle
   * @param whileServing run while the member serves clients
   */
  public record Tasks(LeaseExpiry leases, List<Task> always, List<Task> whileServing) {}

  private final FatalHandler fatal;
  private final Function<VertxLoop, Tasks> builder;
  private volatile @Nullable VertxLoop loop;
  private volatile @Nullable Tasks tasks;

  /**
   * Prepares the verticle; it starts when it is deployed.
   *
   * @param fatal ends the member when a task throws: a clock that stands still would do more harm
   * @param builder builds the tasks for the event loop, on that loop
   */
  public LeaseVerticle(FatalHandler fatal, Function<VertxLoop, Tasks> builder) {
    this.fatal = fatal;
    this.builder = builder;
  }

  /** Completes when the tasks exist and those that always run have started. */
  @Override
  public Future<?> start() {
    VertxLoop own = new VertxLoop(context, "lease", fatal);
    Tasks built = builder.apply(own);
    loop = own;
    tasks = built;
    built.always.forEach(task -> task.start.run());
    return Future.succeededFuture();
  }

  /**
   * Starts the lease clock and the remaining tasks, once the member serves. Any thread.
   *
   * @param changes subscribes the clock to the leases that the state machine grants and revokes
   */
  public void serve(Consumer<LeaseSink> changes) {
    Tasks all = tasks();
    changes.accept(all.leases); // before the clock loads a view, or a grant in between is missed
    all.leases.start();
    all.whileServing.forEach(task -> task.start.run());
  }

  /** Completes when no task runs any more and every waiting request has failed. */
  @Override
  public Future<?> stop() {
    Tasks all = tasks();
    all.always.forEach(task -> task.stop.run());
    all.leases.stop();
    all.whileServing.forEach(task -> task.stop.run());
    // Each task stops by a task on the loop; this one runs after all of them.
    Promise<Void> stopped = loop().promise();
    loop().execute(stopped::complete);
    return stopped.future();
  }

  /** The lease clock. Any thread, once deployed. */
  public LeaseExpiry leases() {
    return tasks().leases;
  }

  /** The event loop. Any thread, once deployed. */
  public VertxLoop loop() {
    return Check.present(loop, "the lease clock is not deployed");
  }

  private Tasks tasks() {
    return Check.present(tasks, "the lease clock is not deployed");
  }
}
