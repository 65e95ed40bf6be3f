package io.mooring.net.grpc;

import io.mooring.eventloop.Holder;
import io.mooring.net.vertx.NettyChannel;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.vertx.core.http.HttpServerRequest;
import org.jspecify.annotations.Nullable;

/** Stores a client connection's {@link Holder} as a channel attribute. */
public final class Holders {

  private static final AttributeKey<Holder> KEY = AttributeKey.valueOf(Holder.class.getName());

  private Holders() {}

  public static void attach(Channel channel, Holder holder) {
    channel.attr(KEY).set(holder);
  }

  /**
   * Returns a connection's holder, or {@link Holder#MEMBER} if it is not a connection to a client
   * port.
   */
  public static Holder of(@Nullable Channel channel) {
    Holder holder = channel == null ? null : channel.attr(KEY).get();
    return holder == null ? Holder.MEMBER : holder;
  }

  public static Holder of(HttpServerRequest request) {
    return of(NettyChannel.of(request.connection()));
  }
}
