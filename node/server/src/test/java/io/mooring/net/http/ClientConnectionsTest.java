package io.mooring.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.base.Limits;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Connections without requests end in time. The clock is simulated. */
class ClientConnectionsTest {

  private final ClientConnections connections =
      new ClientConnections(new ClientConnections.Settings(2, 0, 0, 0));

  private static boolean isOpenAfter(EmbeddedChannel channel, long seconds) {
    channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
    channel.runScheduledPendingTasks();
    return channel.isOpen();
  }

  @Test
  @Covers("O23")
  void aConnectionWithoutARequestEnds() {
    connections.setClientPorts(List.of(0)); // the port of addresses without ports
    EmbeddedChannel accepted =
        new EmbeddedChannel(new EmbeddedChannel(), DefaultChannelId.newInstance(), true, false);
    accepted.freezeTime();
    assertThat(connections.admit(accepted)).isTrue();
    assertThat(connections.openCount()).isEqualTo(1);
    assertThat(isOpenAfter(accepted, Limits.FIRST_REQUEST_SECONDS - 1)).isTrue();
    assertThat(isOpenAfter(accepted, 1)).isFalse();
    assertThat(connections.openCount()).isZero();
  }

  @Test
  void anIdleHttpConnectionEnds() {
    EmbeddedChannel channel = new EmbeddedChannel(new IdleHttpTimeout(connections));
    channel.freezeTime();
    channel.writeInbound(new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/"));
    assertThat(isOpenAfter(channel, 1_000)).as("while a watch waits for events").isTrue();
    channel.writeOutbound(respond(HttpResponseStatus.CONTINUE));
    assertThat(isOpenAfter(channel, 1_000)).as("before the final response").isTrue();
    channel.writeOutbound(respond(HttpResponseStatus.OK));
    assertThat(isOpenAfter(channel, Limits.IDLE_HTTP_SECONDS - 1)).isTrue();
    assertThat(isOpenAfter(channel, 1)).isFalse();
  }

  private static DefaultFullHttpResponse respond(HttpResponseStatus status) {
    return new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status);
  }

  @Test
  @Covers("O23")
  void headersMustArriveInTimeAfterATlsHandshake() {
    EmbeddedChannel channel = new EmbeddedChannel(new IdleHttpTimeout(connections));
    channel.freezeTime();
    assertThat(isOpenAfter(channel, Limits.FIRST_REQUEST_SECONDS - 1)).isTrue();
    assertThat(isOpenAfter(channel, 2)).isFalse();
  }
}
