package io.mooring.peer;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.StringValue;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.CompareAnswer;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.InitAnswer;
import io.mooring.api.internalpb.InitRequest;
import io.mooring.api.internalpb.JoinAnswer;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.LeaderAnswer;
import io.mooring.api.internalpb.LeaderAsk;
import io.mooring.api.internalpb.PasswordsAnswer;
import io.mooring.api.internalpb.PasswordsRequest;
import io.mooring.api.internalpb.RepairAnswer;
import io.mooring.api.internalpb.RepairRequest;
import io.mooring.api.internalpb.TransferAnswer;
import io.mooring.api.internalpb.TransferFrame;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.grpc.common.CodecException;
import io.vertx.grpc.common.GrpcMessage;
import io.vertx.grpc.common.GrpcMessageDecoder;
import io.vertx.grpc.common.GrpcMessageEncoder;
import io.vertx.grpc.common.ServiceMethod;
import io.vertx.grpc.common.ServiceName;
import io.vertx.grpc.common.WireFormat;
import io.vertx.grpc.server.GrpcProtocol;
import io.vertx.grpc.server.GrpcServer;
import io.vertx.grpc.server.GrpcServerOptions;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * gRPC between members: the methods of {@code internalpb.Peers} as client and server declare them.
 */
final class PeerGrpc {

  private static final Logger LOG = LoggerFactory.getLogger(PeerGrpc.class);
  private static final ServiceName SERVICE = ServiceName.create("internalpb", "Peers");

  static final String TRANSFER_PATH = SERVICE.pathOf("Transfer");

  /** The metadata with the greeting of a call whose message has none. */
  static final String GREETING = "greeting-bin";

  private PeerGrpc() {}

  /** Why a connection or request to another member failed. It has no stack trace. */
  static final class PeerUnavailableException extends Exception {

    private static final long serialVersionUID = 1;

    PeerUnavailableException(String message) {
      super(message, null, false, false);
    }
  }

  /**
   * Sends a response of a call, unless its caller has left or has broken the protocol. Vert.x has
   * ended such a call already, and tells that by an exception.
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

  /** Creates a server without methods. */
  static GrpcServer newServer(Vertx vertx, int maxMessageBytes) {
    return GrpcServer.server(
        vertx,
        new GrpcServerOptions()
            .setMaxMessageSize(maxMessageBytes)
            .removeEnabledProtocol(GrpcProtocol.WEB)
            .removeEnabledProtocol(GrpcProtocol.WEB_TEXT)
            .removeEnabledProtocol(GrpcProtocol.TRANSCODING));
  }

  /** The description of a cluster, as its client declares it. */
  static ServiceMethod<ClusterDescription, DescribeCluster> describeClient() {
    return client("Describe", ClusterDescription.parser());
  }

  /** The description of a cluster, as its server declares it. */
  static ServiceMethod<DescribeCluster, ClusterDescription> describeServer() {
    return server("Describe", DescribeCluster.parser(), DescribeCluster.getDefaultInstance());
  }

  /** The request of a newcomer, as its client declares it. */
  static ServiceMethod<JoinAnswer, JoinRequest> joinClient() {
    return client("Join", JoinAnswer.parser());
  }

  /** The request of a newcomer, as its server declares it. */
  static ServiceMethod<JoinRequest, JoinAnswer> joinServer() {
    return server("Join", JoinRequest.parser(), JoinRequest.getDefaultInstance());
  }

  /** The request to found a cluster, as its client declares it. */
  static ServiceMethod<InitAnswer, InitRequest> initClient() {
    return client("Init", InitAnswer.parser());
  }

  /** The request to found a cluster, as its server declares it. */
  static ServiceMethod<InitRequest, InitAnswer> initServer() {
    return server("Init", InitRequest.parser(), InitRequest.getDefaultInstance());
  }

  /** A request to the leader, as its client declares it. */
  static ServiceMethod<LeaderAnswer, LeaderAsk> askClient() {
    return client("Ask", LeaderAnswer.parser());
  }

  /** A request to the leader, as its server declares it. */
  static ServiceMethod<LeaderAsk, LeaderAnswer> askServer() {
    return server("Ask", LeaderAsk.parser(), LeaderAsk.getDefaultInstance());
  }

  /** A question of the console, as its client declares it. */
  static ServiceMethod<StringValue, StringValue> inquireClient() {
    return client("Inquire", StringValue.parser());
  }

  /** A question of the console, as its server declares it. */
  static ServiceMethod<StringValue, StringValue> inquireServer() {
    return server("Inquire", StringValue.parser(), StringValue.getDefaultInstance());
  }

  /** The comparison of two states, as its client declares it. */
  static ServiceMethod<CompareAnswer, CompareRequest> compareClient() {
    return client("Compare", CompareAnswer.parser());
  }

  /** The comparison of two states, as its server declares it. */
  static ServiceMethod<CompareRequest, CompareAnswer> compareServer() {
    return server("Compare", CompareRequest.parser(), CompareRequest.getDefaultInstance());
  }

  /** The request of a damaged member, as its client declares it. */
  static ServiceMethod<RepairAnswer, RepairRequest> repairClient() {
    return client("Repair", RepairAnswer.parser());
  }

  /** The request of a damaged member, as its server declares it. */
  static ServiceMethod<RepairRequest, RepairAnswer> repairServer() {
    return server("Repair", RepairRequest.parser(), RepairRequest.getDefaultInstance());
  }

  /** The request for verified passwords, as its client declares it. */
  static ServiceMethod<PasswordsAnswer, PasswordsRequest> passwordsClient() {
    return client("Passwords", PasswordsAnswer.parser());
  }

  /** The request for verified passwords, as its server declares it. */
  static ServiceMethod<PasswordsRequest, PasswordsAnswer> passwordsServer() {
    return server("Passwords", PasswordsRequest.parser(), PasswordsRequest.getDefaultInstance());
  }

  /** The stream of a snapshot, as its client declares it. */
  static ServiceMethod<TransferAnswer, TransferFrame> transferClient() {
    return client("Transfer", TransferAnswer.parser());
  }

  /** The stream of a snapshot, as its server declares it. */
  static ServiceMethod<TransferFrame, TransferAnswer> transferServer() {
    return server("Transfer", TransferFrame.parser(), TransferFrame.getDefaultInstance());
  }

  private static <I extends MessageLite, O extends MessageLite> ServiceMethod<I, O> client(
      String name, Parser<I> parser) {
    return ServiceMethod.client(SERVICE, name, GrpcMessageEncoder.encoder(), decoder(parser, null));
  }

  /** A malformed request counts as an empty one, which its receiver refuses. */
  private static <I extends MessageLite, O extends MessageLite> ServiceMethod<I, O> server(
      String name, Parser<I> parser, I empty) {
    return ServiceMethod.server(
        SERVICE, name, GrpcMessageEncoder.encoder(), decoder(parser, empty));
  }

  /**
   * Returns a decoder.
   *
   * @param malformed takes the place of a message that cannot be decoded. With null the decoder
   *     throws an exception, which a server of Vert.x does not handle
   */
  private static <T extends MessageLite> GrpcMessageDecoder<T> decoder(
      Parser<T> parser, @Nullable T malformed) {
    return new GrpcMessageDecoder<>() {
      @Override
      public T decode(GrpcMessage message) throws CodecException {
        Buffer payload = message.payload();
        try {
          return parser.parseFrom(payload.getBytes());
        } catch (IOException e) {
          if (malformed == null) {
            throw new CodecException(e);
          }
          return malformed;
        }
      }

      @Override
      public boolean accepts(WireFormat format) {
        return format == WireFormat.PROTOBUF;
      }
    };
  }
}
