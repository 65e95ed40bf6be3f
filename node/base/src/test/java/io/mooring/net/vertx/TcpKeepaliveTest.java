package io.mooring.net.vertx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpConnectOptions;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.transport.Transport;
import java.util.List;
import java.util.concurrent.TimeUnit;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Reads the options back from both ends of a connection. */
class TcpKeepaliveTest {

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "older JDKs cannot set the idle time")
  void nio() throws Exception {
    assertKeepalive(
        Transport.NIO,
        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE),
        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL),
        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT));
  }

  @Test
  void epoll() throws Exception {
    assumeTrue(Transport.EPOLL != null && Transport.EPOLL.available(), "needs epoll");
    assertKeepalive(
        Transport.EPOLL,
        EpollChannelOption.TCP_KEEPIDLE,
        EpollChannelOption.TCP_KEEPINTVL,
        EpollChannelOption.TCP_KEEPCNT);
  }

  private static void assertKeepalive(
      Transport transport,
      ChannelOption<Integer> idleSeconds,
      ChannelOption<Integer> intervalSeconds,
      ChannelOption<Integer> probes)
      throws Exception {
    Vertx vertx =
        Vertx.builder().withTransport(AcceptingTransport.wrap(transport, new AcceptAll())).build();
    try {
      Promise<HttpConnection> accepted = Promise.promise();
      int port =
          vertx
              .createHttpServer()
              .requestHandler(request -> accepted.complete(request.connection()))
              .listen(0, "127.0.0.1")
              .await(20, TimeUnit.SECONDS)
              .actualPort();
      var client = vertx.createHttpClient();
      var dialed =
          client
              .connect(new HttpConnectOptions().setHost("127.0.0.1").setPort(port))
              .await(20, TimeUnit.SECONDS);
      dialed.request().onSuccess(request -> request.end());

      for (HttpConnection end : List.of(dialed, accepted.future().await(20, TimeUnit.SECONDS))) {
        Channel channel = NettyChannel.of(end);
        assertThat(channel.config().getOption(ChannelOption.SO_KEEPALIVE)).isTrue();
        assertThat(channel.config().getOption(idleSeconds)).isEqualTo(30);
        assertThat(channel.config().getOption(intervalSeconds) * channel.config().getOption(probes))
            .as("the seconds of an outage that a quiet connection survives")
            .isEqualTo(1_800);
      }
      client.close().await(20, TimeUnit.SECONDS);
    } finally {
      vertx.close().await(20, TimeUnit.SECONDS);
    }
  }

  @ChannelHandler.Sharable
  private static final class AcceptAll extends ChannelInboundHandlerAdapter {}
}
