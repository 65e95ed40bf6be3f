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
 * An event loop group that gives each verticle its own loop, while all other contexts share the
 * first one. Vert.x itself assigns loops round-robin, including to servers and clients, which would
 * leave it to chance whether busy clients share Raft's thread.
 */
public final class VerticleLoops extends MultiThreadIoEventLoopGroup {

  /** The loop index for the verticle that the current thread is deploying. */
  private static final ThreadLocal<Integer> DEPLOYING = new ThreadLocal<>();

  private final List<IoEventLoop> loops = new ArrayList<>();
  private final AtomicInteger verticleCount = new AtomicInteger();

  VerticleLoops(int threads, ThreadFactory factory, IoHandlerFactory io) {
    super(threads, factory, io);
    forEach(loop -> loops.add((IoEventLoop) loop));
  }

  /**
   * Deploys a verticle on the next free loop. Once all loops are taken, verticles share them.
   *
   * @param vertx must use an {@link AcceptingTransport}
   */
  public static Future<String> deploy(Vertx vertx, Deployable verticle) {
    VerticleLoops group = (VerticleLoops) VertxContext.eventLoops(vertx);
    vertx.getOrCreateContext(); // so the caller's context is not created on that loop
    DEPLOYING.set((1 + group.verticleCount.getAndIncrement()) % group.loops.size());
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
