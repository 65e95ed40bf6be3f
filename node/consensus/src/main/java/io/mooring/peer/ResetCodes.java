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
 * Makes peer connections tolerate an HTTP/2 stream reset with any error code.
 *
 * <p>vertx-grpc throws an exception for codes that gRPC doesn't specify, such as STREAM_CLOSED, so
 * each such reset would log two stack traces. This listener replaces those codes with CANCEL, which
 * is what the client means.
 */
public final class ResetCodes extends Http2FrameListenerDecorator {

  private ResetCodes(Http2FrameListener next) {
    super(next);
  }

  /** Installs the listener on a new connection if it uses HTTP/2. Called on its event loop. */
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
