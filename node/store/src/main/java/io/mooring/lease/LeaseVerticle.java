package io.mooring.lease;

import io.mooring.base.Check;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.VertxLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Binds the lease clock and the other periodic tasks of a member to one event loop. It is not the
 * loop of Raft: a new leader that loads a million leases must not miss a heartbeat.
 *
 * @param <T> the tasks, which are built on that loop
 */
public final class LeaseVerticle<T extends LeaseVerticle.Tasks> extends VerticleBase {

  /** The periodic tasks of a member. Both methods return at once; any thread may call them. */
  public interface Tasks {

    /** Starts those that also run while the member waits for a quorum. */
    void start();

    /** Stops all of them, each by a task on its loop. */
    void stop();
  }

  private record Deployed<B>(VertxLoop loop, B tasks) {}

  private final FatalHandler fatal;
  private final Function<VertxLoop, T> builder;
  private volatile @Nullable Deployed<T> deployed;

  /**
   * Prepares the verticle; it starts when it is deployed.
   *
   * @param fatal ends the member when a task throws: a clock that stands still would do more harm
   * @param builder builds the tasks for the event loop, on that loop
   */
  public LeaseVerticle(FatalHandler fatal, Function<VertxLoop, T> builder) {
    this.fatal = fatal;
    this.builder = builder;
  }

  /** Completes when the tasks exist and those that always run have started. */
  @Override
  public Future<?> start() {
    VertxLoop loop = new VertxLoop(context, "lease", fatal);
    T tasks = builder.apply(loop);
    deployed = new Deployed<>(loop, tasks);
    tasks.start();
    return Future.succeededFuture();
  }

  /** Completes when no task runs any more and every waiting request has failed. */
  @Override
  public Future<?> stop() {
    tasks().stop();
    VertxLoop loop = deployed().loop();
    Promise<Void> stopped = loop.promise();
    loop.execute(stopped::complete); // after the tasks with which the others stop
    return stopped.future();
  }

  /** Returns what the builder has made. Any thread, once deployed. */
  public T tasks() {
    return deployed().tasks();
  }

  private Deployed<T> deployed() {
    return Check.present(deployed, "the lease clock is not deployed");
  }
}
