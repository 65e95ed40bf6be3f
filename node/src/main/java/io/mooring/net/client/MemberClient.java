package io.mooring.net.client;

import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.net.dial.Connector;
import io.mooring.net.dial.GrpcConnections;
import io.mooring.net.dial.HostResolver;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpVersion;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.client.GrpcClientResponse;
import io.vertx.grpc.common.GrpcMessageDecoder;
import io.vertx.grpc.common.GrpcMessageEncoder;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.common.ServiceMethod;
import io.vertx.grpc.common.ServiceName;
import java.net.URI;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A gRPC client for the commands that talk to members. */
public final class MemberClient {

  private static final long TIMEOUT_MS = 2_000;

  /** For each address of a member. Several fit into the time that a command waits for a call. */
  private static final int CONNECT_TIMEOUT_MS = 10_000;

  private final GrpcConnections client;

  /** Creates a client for members without TLS. */
  public MemberClient(Vertx vertx) {
    this(vertx, new HttpClientOptions());
  }

  /**
   * Creates a client.
   *
   * @param tls the options for URLs with TLS
   */
  MemberClient(Vertx vertx, HttpClientOptions tls) {
    Connector connector =
        new Connector(
            vertx,
            HostResolver.SYSTEM,
            secure ->
                (secure ? new HttpClientOptions(tls) : new HttpClientOptions())
                    .setProtocolVersion(HttpVersion.HTTP_2)
                    .setHttp2ClearTextUpgrade(false)
                    .setConnectTimeout(CONNECT_TIMEOUT_MS));
    // A watch may return values of any size that the member accepts.
    this.client = new GrpcConnections(vertx, connector, Integer.MAX_VALUE);
  }

  /** Requests the status of a member. */
  public Future<StatusResponse> status(int port) {
    return call(
        port,
        "Maintenance",
        "Status",
        StatusRequest.getDefaultInstance(),
        StatusResponse.getDefaultInstance());
  }

  /**
   * Sends one request to a member on this machine and returns one response; works for a stream,
   * too.
   *
   * @param reply default instance of the response
   * @return fails when there is no response within 2 s, or its status is not OK
   */
  public <R extends Message> Future<R> call(
      int port, String service, String method, Message request, R reply) {
    return call(
            new Target(URI.create("http://127.0.0.1:" + port), null),
            service,
            method,
            request,
            reply)
        // This includes the connection: another program on the port may never respond.
        .timeout(TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  /**
   * A member, and the user that calls it.
   *
   * @param token proves the user; null for none
   */
  public record Target(URI url, @Nullable String token) {}

  /** Sends one request to any member and returns one response. The caller limits the time. */
  public <R extends Message> Future<R> call(
      Target target, String service, String method, Message request, R reply) {
    return call(target, service, method, request, reply, MemberClient::answer);
  }

  /**
   * Sends one request to any member, whose responses the caller reads.
   *
   * @param reader gets the response on the event loop, before its first message, and must set its
   *     handlers there. A listener that another thread adds to a future may come too late, when
   *     messages have been dropped.
   */
  public <R extends Message, T> Future<T> call(
      Target target,
      String service,
      String method,
      Message request,
      R reply,
      Function<GrpcClientResponse<Message, R>, Future<T>> reader) {
    return request(target, service, method, reply)
        .compose(call -> call.send(request).compose(reader));
  }

  /**
   * Begins a call. The caller sends the requests, and sets the handlers of the response on the
   * event loop: in the function that it gives to {@link Future#compose}.
   */
  public <R extends Message> Future<GrpcClientRequest<Message, R>> request(
      Target target, String service, String method, R reply) {
    ServiceMethod<R, Message> called =
        ServiceMethod.client(
            ServiceName.create("etcdserverpb", service),
            method,
            GrpcMessageEncoder.encoder(),
            GrpcMessageDecoder.decoder(reply));
    return client
        .request(target.url(), called)
        .map(
            (GrpcClientRequest<Message, R> call) -> {
              if (target.token() != null) {
                call.headers().set("token", target.token());
              }
              return call;
            });
  }

  /** A member has refused a call. */
  public static final class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final GrpcStatus status;

    private RefusedException(GrpcStatus status, String text) {
      super(status + " " + text, null, false, false);
      this.status = status;
    }

    public GrpcStatus status() {
      return status;
    }
  }

  private static <R extends Message> Future<R> answer(GrpcClientResponse<Message, R> response) {
    return response
        .last()
        .transform(
            message -> {
              GrpcStatus status = response.status();
              boolean refused = status != null && status != GrpcStatus.OK;
              return refused
                  ? Future.failedFuture(new RefusedException(status, response.statusMessage()))
                  : message.succeeded()
                      ? Future.succeededFuture(message.result())
                      : Future.failedFuture(message.cause());
            });
  }

  public Future<Void> close() {
    return client.close();
  }
}
