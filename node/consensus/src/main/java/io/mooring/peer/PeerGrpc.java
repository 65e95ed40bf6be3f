package io.mooring.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.mooring.api.internalpb.TransferFrame;
import io.mooring.api.internalpb.TransferResponse;
import io.mooring.net.vertx.VertxAdapters;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.grpc.common.CodecException;
import io.vertx.grpc.common.GrpcMessage;
import io.vertx.grpc.common.GrpcMessageDecoder;
import io.vertx.grpc.common.GrpcMessageEncoder;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.common.ServiceMethod;
import io.vertx.grpc.common.ServiceName;
import io.vertx.grpc.common.WireFormat;
import io.vertx.grpc.server.GrpcProtocol;
import io.vertx.grpc.server.GrpcServer;
import io.vertx.grpc.server.GrpcServerOptions;
import io.vertx.grpc.server.GrpcServerRequest;
import java.io.IOException;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The adapters between {@link PeerMethod} and Vert.x gRPC. */
final class PeerGrpc {

  private static final Logger LOG = LoggerFactory.getLogger(PeerGrpc.class);
  private static final ServiceName SERVICE = ServiceName.create("internalpb", "Peers");

  /** A streaming method. {@link SnapshotReceiver} checks the greeting in its first frame. */
  static final PeerMethod<TransferFrame, TransferResponse> TRANSFER =
      PeerMethod.of(
          "Transfer",
          PeerMethod.Access.SAME_HISTORY,
          TransferFrame.getDefaultInstance(),
          TransferResponse.getDefaultInstance());

  /**
   * {@link #TRANSFER} in reverse. {@link SnapshotSender} checks the greeting in its first frame.
   */
  static final PeerMethod<TransferResponse, TransferFrame> FETCH =
      PeerMethod.of(
          "Fetch",
          PeerMethod.Access.SAME_HISTORY,
          TransferResponse.getDefaultInstance(),
          TransferFrame.getDefaultInstance());

  static final String TRANSFER_PATH = SERVICE.pathOf(TRANSFER.name());

  /** The metadata key for the greeting, used if the request message has no field for it. */
  static final String GREETING = "greeting-bin";

  private PeerGrpc() {}

  /** A connection or request to another member failed. Has no stack trace. */
  static final class PeerUnavailableException extends Exception {

    private static final long serialVersionUID = 1;

    PeerUnavailableException(String message) {
      super(message, null, false, false);
    }
  }

  /**
   * Sends a response, unless the caller has disconnected or violated the protocol. In that case
   * Vert.x has already closed the call and throws an exception, which is only logged.
   *
   * @param response writes the response
   */
  static void respond(Supplier<Future<Void>> response) {
    try {
      response.get().onFailure(e -> LOG.debug("a response was not sent: {}", e.getMessage()));
    } catch (IllegalStateException ended) {
      LOG.debug("a call had ended before its response: {}", ended.getMessage());
    }
  }

  /** Parses a message of the prototype's class. */
  @SuppressWarnings("unchecked") // a message's parser returns the message's class
  static <T extends MessageLite> Future<T> parse(T prototype, ByteString bytes) {
    try {
      return Future.succeededFuture((T) prototype.getParserForType().parseFrom(bytes));
    } catch (IOException malformed) {
      return Future.failedFuture(malformed);
    }
  }

  /** Creates a gRPC server with no methods registered. */
  static GrpcServer newServer(Vertx vertx, int maxMessageBytes) {
    return GrpcServer.server(
        vertx,
        new GrpcServerOptions()
            .setMaxMessageSize(maxMessageBytes)
            .removeEnabledProtocol(GrpcProtocol.WEB)
            .removeEnabledProtocol(GrpcProtocol.WEB_TEXT)
            .removeEnabledProtocol(GrpcProtocol.TRANSCODING));
  }

  /** Registers a unary method. A failed future ends the call with {@code UNAVAILABLE}. */
  static <Q extends MessageLite, A extends MessageLite> void serve(
      GrpcServer server,
      PeerMethod<Q, A> method,
      BiFunction<Q, GrpcServerRequest<Q, A>, Future<A>> handler) {
    server.callHandler(
        serverMethod(method),
        call ->
            call.last()
                .compose(request -> handler.apply(request, call))
                .onComplete(
                    response -> respond(() -> call.response().end(response)),
                    cause -> respond(() -> call.response().status(GrpcStatus.UNAVAILABLE).end())));
  }

  static <Q extends MessageLite, A extends MessageLite> ServiceMethod<A, Q> clientMethod(
      PeerMethod<Q, A> method) {
    return ServiceMethod.client(
        SERVICE, method.name(), GrpcMessageEncoder.encoder(), decoder(method.response(), null));
  }

  /** Decodes a malformed request as an empty one, which is then rejected. */
  static <Q extends MessageLite, A extends MessageLite> ServiceMethod<Q, A> serverMethod(
      PeerMethod<Q, A> method) {
    return ServiceMethod.server(
        SERVICE,
        method.name(),
        GrpcMessageEncoder.encoder(),
        decoder(method.request(), method.request()));
  }

  /**
   * Returns a message decoder.
   *
   * @param fallback replaces a message that cannot be decoded. If null, the decoder throws instead,
   *     which a Vert.x server does not handle
   */
  private static <T extends MessageLite> GrpcMessageDecoder<T> decoder(
      T prototype, @Nullable T fallback) {
    @SuppressWarnings("unchecked") // a message's parser returns the message's class
    Parser<T> parser = (Parser<T>) prototype.getParserForType();
    return new GrpcMessageDecoder<>() {
      @Override
      public T decode(GrpcMessage message) throws CodecException {
        try {
          return parser.parseFrom(VertxAdapters.view(message.payload()));
        } catch (IOException e) {
          if (fallback == null) {
            throw new CodecException(e);
          }
          return fallback;
        }
      }

      @Override
      public boolean accepts(WireFormat format) {
        return format == WireFormat.PROTOBUF;
      }
    };
  }
}
