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
 * Binds lease expiry and a member's other periodic tasks to one event loop. That loop is separate
 * from the Raft event loop, so that a new leader does not miss a heartbeat while loading a million
 * leases.
 *
 * @param <T> the tasks, which are created on that event loop
 */
public final class LeaseVerticle<T extends LeaseVerticle.Tasks> extends VerticleBase {

  /**
   * A member's periodic tasks. Both methods return immediately, and may be called on any thread.
   */
  public interface Tasks {

    /** Starts the tasks that run even while the member is waiting for a quorum. */
    void start();

    /** Stops all tasks, by queuing each one's shutdown on its event loop. */
    void stop();
  }

  private record Deployed<B>(VertxLoop loop, B tasks) {}

  private final FatalHandler fatal;
  private final Function<VertxLoop, T> builder;
  private volatile @Nullable Deployed<T> deployed;

  /**
   * Creates the verticle, which starts when it is deployed.
   *
   * @param fatal stops the member if a task throws, because continuing with lease expiry stalled
   *     would do more harm
   * @param builder creates the tasks for the event loop; called on that event loop
   */
  public LeaseVerticle(FatalHandler fatal, Function<VertxLoop, T> builder) {
    this.fatal = fatal;
    this.builder = builder;
  }

  /** Completes once the tasks have been created and {@link Tasks#start} has been called. */
  @Override
  public Future<?> start() {
    VertxLoop loop = new VertxLoop(context, "lease", fatal);
    T tasks = builder.apply(loop);
    deployed = new Deployed<>(loop, tasks);
    tasks.start();
    return Future.succeededFuture();
  }

  /**
   * Completes once the tasks on the event loop have stopped. Lease expiry fails its waiting
   * requests slightly later if its strand is busy.
   */
  @Override
  public Future<?> stop() {
    tasks().stop();
    VertxLoop loop = deployed().loop();
    Promise<Void> stopped = loop.promise();
    loop.execute(stopped::complete); // runs after the shutdown tasks queued above
    return stopped.future();
  }

  /** Returns the tasks that the builder created. May be called on any thread after deployment. */
  public T tasks() {
    return deployed().tasks();
  }

  private Deployed<T> deployed() {
    return Check.present(deployed, "the lease verticle is not deployed");
  }
}
