package io.mooring.net.vertx;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.spi.tls.DefaultSslContextFactory;
import io.vertx.core.spi.tls.SslContextFactory;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Uses the JDK's TLS for outgoing connections, and runs the handshakes on a given pool. Vert.x
 * itself offers only the event loop, or a single pool for all listeners and connections.
 */
public final class PooledHandshakes extends JdkSSLEngineOptions {

  private final Executor pool;

  public PooledHandshakes(Executor pool) {
    this.pool = pool;
  }

  @Override
  public JdkSSLEngineOptions copy() {
    return new PooledHandshakes(pool);
  }

  @Override
  public SslContextFactory sslContextFactory() {
    return new DefaultSslContextFactory(SslProvider.JDK, false) {
      @Override
      public SslContext create() throws SSLException {
        return new PooledContext(super.create());
      }
    };
  }

  private final class PooledContext extends DelegatingSslContext {

    PooledContext(SslContext context) {
      super(context);
    }

    @Override
    protected SslHandler newHandler(
        ByteBufAllocator allocator, boolean startTls, Executor vertxExecutor) {
      return super.newHandler(allocator, startTls, pool);
    }

    @Override
    protected SslHandler newHandler(
        ByteBufAllocator allocator,
        String host,
        int port,
        boolean startTls,
        Executor vertxExecutor) {
      return super.newHandler(allocator, host, port, startTls, pool);
    }

    @Override
    protected void initEngine(SSLEngine engine) {}
  }
}
