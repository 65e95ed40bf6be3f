package io.mooring.net.grpc;

import io.mooring.eventloop.ClientIdentity;
import io.mooring.net.vertx.NettyChannel;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.vertx.core.http.HttpServerRequest;
import org.jspecify.annotations.Nullable;

/** Stores a client connection's {@link ClientIdentity} as a channel attribute. */
public final class ClientIdentities {

  private static final AttributeKey<ClientIdentity> KEY =
      AttributeKey.valueOf(ClientIdentity.class.getName());

  private ClientIdentities() {}

  public static void attach(Channel channel, ClientIdentity clientIdentity) {
    channel.attr(KEY).set(clientIdentity);
  }

  /**
   * Returns a connection's client identity, or {@link ClientIdentity#MEMBER} if it is not a
   * connection to a client port.
   */
  public static ClientIdentity of(@Nullable Channel channel) {
    ClientIdentity clientIdentity = channel == null ? null : channel.attr(KEY).get();
    return clientIdentity == null ? ClientIdentity.MEMBER : clientIdentity;
  }

  public static ClientIdentity of(HttpServerRequest request) {
    return of(NettyChannel.of(request.connection()));
  }
}
