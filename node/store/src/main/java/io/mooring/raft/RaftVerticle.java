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
 * Binds Raft and the links to the other members to one event loop.
 *
 * <p>The two share a thread because a write crosses between them several times. The thread that
 * decides on a message also sends it, and the thread that reads a message also hands it to Raft, so
 * no other thread has to be woken in between.
 *
 * <p>A start builds the parts, listens for the other members and begins to replay the log; there
 * the deployment is complete. The replay ends when a quorum is reachable, which can take any length
 * of time: {@link #serving} completes then, and {@link #abort} ends the wait.
 *
 * @param <P> the parts, which are built on that loop
 */
public final class RaftVerticle<P extends RaftVerticle.Parts> extends VerticleBase {

  /**
   * How long a shutdown waits for pending writes and reads. Client calls have already had their 7
   * s, and the whole shutdown must fit into the 10 s that Docker allows.
   */
  private static final long STOP_GRACE_NS = TimeUnit.SECONDS.toNanos(1);

  /** The network between members, as this verticle starts and stops it. */
  public interface Network {

    /**
     * Connects to the other members and listens for them. Called on the event loop.
     *
     * @return fails when an address cannot be bound
     */
    Future<Void> start();

    /** Closes listeners and links. Called on the event loop. */
    Future<Void> close();
  }

  /** What runs on the event loop. */
  public interface Parts {
    RaftDriver raft();

    Network network();

    /** Takes the committed entries; runs on a thread of its own. */
    Applier apply();

    /** The loop that the builder was given for Raft. */
    VertxLoop raftLoop();
  }

  /** Builds the parts, which need their loops from the start. */
  public interface Builder<B> {

    /**
     * Builds the parts; nothing runs yet. Called once, on the event loop.
     *
     * @param raftLoop an exception in one of its tasks ends the member
     * @param linkLoop the same event loop; an exception is logged, and only ends a connection
     */
    B build(VertxLoop raftLoop, VertxLoop linkLoop);
  }

  private final FatalHandler fatal;
  private final Builder<P> builder;
  private final Promise<Void> serving = Promise.promise();
  private volatile @Nullable P parts;
  private volatile boolean aborted;

  /**
   * Prepares the verticle; it starts when it is deployed.
   *
   * @param fatal ends the member after a defect or a fault of the log
   */
  public RaftVerticle(FatalHandler fatal, Builder<P> builder) {
    this.fatal = fatal;
    this.builder = builder;
  }

  /** Completes when the member listens for the others and the replay of its log has begun. */
  @Override
  public Future<?> start() {
    VertxLoop raftLoop = new VertxLoop(context, "raft", fatal);
    P built = builder.build(raftLoop, new VertxLoop(context));
    parts = built;
    if (aborted) {
      built.raft().stop(raftLoop, 0); // abort() has found no driver
    }
    return built
        .network()
        .start()
        .onSuccess(
            listening ->
                built.raft().start(raftLoop, built.apply()).<Void>mapEmpty().onComplete(serving))
        .recover(cause -> stop(built, 0).transform(stopped -> Future.failedFuture(cause)));
  }

  /**
   * Completes when the writes and reads in progress have their responses and every link is closed.
   * The log stays open for {@link RaftDriver#closeLog}, since the state machine stops in between.
   */
  @Override
  public Future<?> stop() {
    return stop(parts(), STOP_GRACE_NS);
  }

  private Future<Void> stop(Parts running, long graceNs) {
    return running.raft().stop(running.raftLoop(), graceNs).eventually(running.network()::close);
  }

  /**
   * Tells when this member can serve. Any thread.
   *
   * @return completes when the log is replayed and a leader is known; fails after {@link #abort}
   */
  public Future<Void> serving() {
    return serving.future();
  }

  /** Ends a start that is in progress, and shortens a stop. Any thread; also before the start. */
  public void abort() {
    aborted = true;
    Parts running = parts;
    if (running != null) {
      running.raft().stop(running.raftLoop(), 0);
    }
  }

  /** Whether the parts exist, so that the log belongs to the driver. Any thread. */
  public boolean isBuilt() {
    return parts != null;
  }

  /** Returns what the builder has made. Any thread, once {@link #isBuilt}. */
  public P parts() {
    return Check.present(parts, "Raft is not deployed");
  }
}
