package io.mooring.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.testing.Covers;
import io.mooring.base.Resources;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients that connect and never finish their handshake. */
@Tag("gate")
class HandshakeLimitTest {

  private static final int LIMIT = 10;
  private static final int TIMEOUT_MS = 20_000;
  private static final Duration POLL = Duration.ofMillis(5);

  private final TestAuthority authority = new TestAuthority(Path.of("."), "one");
  private final EventLoopGroup loops =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final List<Socket> silent = new ArrayList<>();
  private HandshakeLimit handshakes = HandshakeLimit.ofProcessors(Resources.PROCESS);
  private int port;

  private void listen(HandshakeLimit limit, int handshakeTimeoutMs) throws Exception {
    handshakes = limit;
    CertifiedKey key = authority.issue("server", CertificateAuthority.Use.SERVER);
    SslContext tls = SslContextBuilder.forServer(key.key(), key.certificate()).build();
    Channel server =
        new ServerBootstrap()
            .group(loops)
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel connection) {
                    SslHandler handler = tls.newHandler(connection.alloc());
                    handler.setHandshakeTimeoutMillis(handshakeTimeoutMs);
                    connection.pipeline().addLast(handler);
                    handshakes.onHandshakeStarted(connection, handler);
                  }
                })
            .bind("127.0.0.1", 0)
            .sync()
            .channel();
    port = ((InetSocketAddress) server.localAddress()).getPort();
  }

  @AfterEach
  void stop() throws Exception {
    for (Socket socket : silent) {
      socket.close();
    }
    loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).sync();
  }

  private void connect(int connections) throws Exception {
    for (int i = 0; i < connections; i++) {
      silent.add(new Socket("127.0.0.1", port));
      silent.get(i).setSoTimeout(TIMEOUT_MS);
      int expected = Math.min(i + 1, LIMIT);
      await().pollInterval(POLL).until(() -> handshakes.pendingCount() == expected);
    }
  }

  @Test
  @Covers("O23")
  void theOldestMakesRoomIfItWaitsForItsClient() throws Exception {
    listen(new HandshakeLimit(LIMIT, 0), TIMEOUT_MS);
    connect(LIMIT + 3);
    for (int i = 0; i < 3; i++) {
      assertThat(silent.get(i).getInputStream().read()).isEqualTo(-1);
    }
    try (SSLSocket client =
        (SSLSocket) authority.client().getSocketFactory().createSocket("127.0.0.1", port)) {
      client.startHandshake();
    }
  }

  @Test
  @Covers("O23")
  void anUnfinishedHandshakeEnds() throws Exception {
    listen(new HandshakeLimit(LIMIT, 0), 1);
    try (Socket client = new Socket("127.0.0.1", port)) {
      client.setSoTimeout(TIMEOUT_MS);
      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
    await().pollInterval(POLL).until(() -> handshakes.pendingCount() == 0);
  }

  @Test
  @Covers("O23")
  void aNewConnectionIsClosedIfTheOthersMayFinish() throws Exception {
    listen(new HandshakeLimit(LIMIT, Long.MAX_VALUE), TIMEOUT_MS);
    connect(LIMIT);
    try (Socket further = new Socket("127.0.0.1", port)) {
      further.setSoTimeout(TIMEOUT_MS);
      assertThat(further.getInputStream().read()).isEqualTo(-1);
    }
    assertThat(handshakes.pendingCount()).isEqualTo(LIMIT);
  }
}
