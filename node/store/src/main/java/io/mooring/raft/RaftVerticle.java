package io.mooring.raft;

import io.mooring.base.Check;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.VertxLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs Raft and the peer connections on one event loop.
 *
 * <p>Raft and the connections share a thread because a write passes between them several times. The
 * thread that produces a message also sends it, and the thread that reads a message also hands it
 * to Raft, so no other thread has to be woken in between.
 *
 * <p>Deployment builds the components, starts listening for other members and begins log replay,
 * and then completes. The member is ready only once a quorum is reachable, which can take
 * arbitrarily long. {@link #serving} completes at that point, and {@link #abort} cancels the wait.
 *
 * @param <P> the components, which are built on that event loop
 */
public final class RaftVerticle<P extends RaftVerticle.Components> extends VerticleBase {

  /**
   * How long a shutdown waits for pending writes and reads. Client calls have already had their 7
   * s, and the whole shutdown must fit into the 10 s that Docker allows.
   */
  private static final long STOP_GRACE_NS = TimeUnit.SECONDS.toNanos(1);

  /** The peer network, which this verticle starts and stops. */
  public interface Network {

    /**
     * Connects to the other members and starts listening for them. Called on the event loop.
     *
     * @return a future that fails if an address cannot be bound
     */
    Future<Void> start();

    /** Closes the listeners and connections. Called on the event loop. */
    Future<Void> close();
  }

  /** The components that run on the event loop. */
  public interface Components {
    RaftDriver raft();

    Network network();

    /** Receives the committed entries, and applies them on its own thread. */
    Applier apply();

    /** The Raft loop that was passed to the builder. */
    VertxLoop raftLoop();
  }

  /** Builds the components, which need their loops at construction. */
  public interface Builder<B> {

    /**
     * Builds the components without starting them. Called once, on the event loop.
     *
     * @param raftLoop an exception in one of its tasks stops the member
     * @param linkLoop the same event loop, except that an exception is logged and only closes a
     *     connection
     */
    B build(VertxLoop raftLoop, VertxLoop linkLoop);
  }

  private final FatalHandler fatal;
  private final Builder<P> builder;
  private final Promise<Void> serving = Promise.promise();
  private volatile @Nullable P components;
  private volatile boolean aborted;

  /**
   * Creates the verticle, which starts when it is deployed.
   *
   * @param fatal stops the member after a bug or a Raft log failure
   */
  public RaftVerticle(FatalHandler fatal, Builder<P> builder) {
    this.fatal = fatal;
    this.builder = builder;
  }

  /** Completes when the member is listening for peers and log replay has begun. */
  @Override
  public Future<?> start() {
    VertxLoop raftLoop = new VertxLoop(context, "raft", fatal);
    P built = builder.build(raftLoop, new VertxLoop(context));
    components = built;
    if (aborted) {
      built.raft().stop(raftLoop, 0); // abort() ran before the driver existed
    }
    return built
        .network()
        .start()
        .onSuccess(listening ->
            built.raft().start(raftLoop, built.apply()).<Void>mapEmpty().onComplete(serving))
        .recover(cause -> stop(built, 0).transform(stopped -> Future.failedFuture(cause)));
  }

  /**
   * Completes when the writes and reads in progress have received their responses and all peer
   * connections are closed. The log stays open until {@link RaftDriver#closeLog}, because the state
   * machine must stop first.
   */
  @Override
  public Future<?> stop() {
    return stop(components(), STOP_GRACE_NS);
  }

  private Future<Void> stop(Components running, long graceNs) {
    return running.raft().stop(running.raftLoop(), graceNs).eventually(running.network()::close);
  }

  /**
   * Signals when this member can serve clients. Any thread.
   *
   * @return a future that completes when the log has been replayed and a leader is known, and fails
   *     after {@link #abort}
   */
  public Future<Void> serving() {
    return serving.future();
  }

  /**
   * Cancels startup if it is in progress, and cuts a shutdown short. May be called from any thread,
   * even before deployment.
   */
  public void abort() {
    aborted = true;
    Components running = components;
    if (running != null) {
      running.raft().stop(running.raftLoop(), 0);
    }
  }

  /** Whether the components have been built, in which case the driver owns the log. Any thread. */
  public boolean isBuilt() {
    return components != null;
  }

  /** Returns the components. Any thread, once {@link #isBuilt} is true. */
  public P components() {
    return Check.present(components, "Raft is not deployed");
  }
}
