package io.mooring.peer;

import io.mooring.net.vertx.NettyChannel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.vertx.core.http.HttpConnection;

/**
 * Accepts a reset of a stream between members with any error code.
 *
 * <p>vertx-grpc throws an exception for the codes that gRPC does not mention, such as
 * STREAM_CLOSED. Each of these resets would add two stack traces to the log. This listener replaces
 * the codes by CANCEL, which is what a client means.
 */
public final class ResetCodes extends Http2FrameListenerDecorator {

  private ResetCodes(Http2FrameListener next) {
    super(next);
  }

  /** Adds the listener to a new connection if that is one of HTTP/2; called on its loop. */
  public static void install(HttpConnection connection) {
    Http2ConnectionHandler handler = NettyChannel.http2(connection);
    if (handler != null) {
      Http2ConnectionDecoder decoder = handler.decoder();
      decoder.frameListener(new ResetCodes(decoder.frameListener()));
    }
  }

  @Override
  public void onRstStreamRead(ChannelHandlerContext context, int streamId, long errorCode)
      throws Http2Exception {
    boolean known =
        errorCode >= 0
            && errorCode <= Http2Error.INADEQUATE_SECURITY.code()
            && errorCode != Http2Error.STREAM_CLOSED.code();
    super.onRstStreamRead(context, streamId, known ? errorCode : Http2Error.CANCEL.code());
  }
}
