package io.mooring.net.vertx;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Event loops of which each verticle gets its own, while all other contexts share the first. Vert.x
 * itself deals them out in turn, also to servers and clients, so that chance decides whether busy
 * clients share the thread of Raft.
 */
public final class VerticleLoops extends MultiThreadIoEventLoopGroup {

  /** The index of the loop for the verticle that this thread is deploying. */
  private static final ThreadLocal<Integer> DEPLOYING = new ThreadLocal<>();

  private final List<IoEventLoop> loops = new ArrayList<>();
  private final AtomicInteger verticles = new AtomicInteger();

  VerticleLoops(int threads, ThreadFactory factory, IoHandlerFactory io) {
    super(threads, factory, io);
    forEach(loop -> loops.add((IoEventLoop) loop));
  }

  /**
   * Deploys a verticle on the next free loop. When none is left, verticles share.
   *
   * @param vertx must have an {@link AcceptingTransport}
   */
  public static Future<String> deploy(Vertx vertx, Deployable verticle) {
    VerticleLoops group = (VerticleLoops) VertxContext.eventLoops(vertx);
    vertx.getOrCreateContext(); // the caller's must not be created on that loop
    DEPLOYING.set((1 + group.verticles.getAndIncrement()) % group.loops.size());
    try {
      return vertx.deployVerticle(verticle);
    } finally {
      DEPLOYING.remove();
    }
  }

  @Override
  public IoEventLoop next() {
    Integer index = DEPLOYING.get();
    return loops.get(index == null ? 0 : index % loops.size());
  }
}
