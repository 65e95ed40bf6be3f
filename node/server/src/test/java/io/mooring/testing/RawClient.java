package io.mooring.testing;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.Attributes;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.lite.ProtoLiteUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.ResponseHeader;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.netty.handler.ssl.SslContext;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Iterator;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A client without retries or other automatic behavior, for Mooring and other servers. */
public final class RawClient implements AutoCloseable {

  private static final int MAX_REPLY_BYTES = 64 << 20;

  private final ManagedChannel channel;
  private final long timeoutMs;
  private final CallOptions options;

  /** Creates a client whose calls all ask to fail while no leader is known. */
  public static RawClient requiringLeader(int port, long timeoutMs) {
    return new RawClient(port, timeoutMs, metadata("hasleader", "true"));
  }

  /** Creates a client that sends a token with each call. */
  public static RawClient withToken(int port, String token) {
    return new RawClient(port, 30_000, metadata("token", token));
  }

  private static ClientInterceptor metadata(String name, String value) {
    Metadata metadata = new Metadata();
    metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return MetadataUtils.newAttachHeadersInterceptor(metadata);
  }

  public RawClient(int port) {
    this(port, 30_000);
  }

  public RawClient(int port, long timeoutMs) {
    this(port, timeoutMs, new ClientInterceptor[0]);
  }

  private RawClient(int port, long timeoutMs, ClientInterceptor... interceptors) {
    this(NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext(), timeoutMs, interceptors);
  }

  /** Creates a client that connects from an address of the loopback network, such as 127.0.0.2. */
  public static RawClient from(String address, int port, long timeoutMs) {
    NettyChannelBuilder.LocalSocketPicker source =
        new NettyChannelBuilder.LocalSocketPicker() {
          @Override
          public SocketAddress createSocketAddress(SocketAddress remote, Attributes attributes) {
            return new InetSocketAddress(address, 0);
          }
        };
    return new RawClient(
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .localSocketPicker(source)
            // A window that grows by itself would buffer the replies that a test leaves unread.
            .flowControlWindow(NettyChannelBuilder.DEFAULT_FLOW_CONTROL_WINDOW),
        timeoutMs);
  }

  /** Creates a client that connects with TLS. */
  public static RawClient secure(int port, SslContext tls) {
    return new RawClient(NettyChannelBuilder.forAddress("127.0.0.1", port).sslContext(tls), 30_000);
  }

  private RawClient(
      NettyChannelBuilder builder, long timeoutMs, ClientInterceptor... interceptors) {
    this.timeoutMs = timeoutMs;
    this.channel =
        builder
            .disableRetry()
            .intercept(interceptors)
            .maxInboundMessageSize(MAX_REPLY_BYTES)
            .build();
    this.options = CallOptions.DEFAULT;
  }

  private RawClient(ManagedChannel channel, long timeoutMs, CallOptions options) {
    this.channel = channel;
    this.timeoutMs = timeoutMs;
    this.options = options;
  }

  /**
   * Returns a client that sends a token with each call.
   *
   * @param token null for none
   */
  public RawClient as(@Nullable String token) {
    return token == null
        ? this
        : new RawClient(channel, timeoutMs, options.withCallCredentials(new Token(token)));
  }

  private static final class Token extends CallCredentials {
    private final Metadata metadata = new Metadata();

    Token(String token) {
      metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    }

    @Override
    public void applyRequestMetadata(
        RequestInfo request, Executor executor, MetadataApplier applier) {
      applier.apply(metadata);
    }
  }

  /**
   * An answer or a refusal.
   *
   * @param status the status of the call
   * @param message the answer, or null if the call failed
   */
  public record Reply<R extends Message>(Status status, @Nullable R message) {
    public boolean ok() {
      return status.isOk();
    }

    /** Returns the message of a successful call. */
    public R value() {
      if (message == null) {
        throw new IllegalStateException(status.toString());
      }
      return message;
    }
  }

  /** Calls a unary method of any service, such as KV or Lease. */
  public <R extends Message> Reply<R> call(String path, Message request, R reply) {
    try {
      return new Reply<>(
          Status.OK,
          ClientCalls.blockingUnaryCall(
              channel,
              method(MethodType.UNARY, path, request, reply),
              options.withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS),
              request));
    } catch (StatusRuntimeException e) {
      return new Reply<>(e.getStatus(), null);
    }
  }

  /** Starts a unary call without sending its request, so that the server waits for it. */
  public <Q extends Message, R extends Message> ClientCall<Q, R> open(
      String path, Q request, R reply) {
    return channel.newCall(method(MethodType.UNARY, path, request, reply), options);
  }

  /** Starts a unary call with a deadline of its own. */
  public <Q extends Message, R extends Message> void send(
      String path, Q request, R reply, long deadlineMs, StreamObserver<R> outcome) {
    CallOptions limited = options.withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS);
    ClientCalls.asyncUnaryCall(
        channel.newCall(method(MethodType.UNARY, path, request, reply), limited), request, outcome);
  }

  /** Opens a watch stream. */
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
    return stream(
        "etcdserverpb.Watch/Watch",
        WatchRequest.getDefaultInstance(),
        WatchResponse.getDefaultInstance(),
        responses);
  }

  /**
   * Sends one request to a method that answers with a stream, and returns its first message; null
   * if the stream ends without one.
   */
  public <R extends Message> Reply<R> first(String path, Message request, R reply) {
    ClientCall<Message, R> call =
        channel.newCall(
            method(MethodType.SERVER_STREAMING, path, request, reply),
            options.withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS));
    try {
      Iterator<R> replies = ClientCalls.blockingServerStreamingCall(call, request);
      return new Reply<>(Status.OK, replies.hasNext() ? replies.next() : null);
    } catch (StatusRuntimeException e) {
      return new Reply<>(e.getStatus(), null);
    } finally {
      call.cancel("done", null);
    }
  }

  /** Renews a lease once and waits for the answer. */
  public LeaseKeepAliveResponse keepAlive(long id) {
    LeaseKeepAliveRequest request = LeaseKeepAliveRequest.newBuilder().setID(id).build();
    ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call =
        channel.newCall(
            method(
                MethodType.SERVER_STREAMING,
                "etcdserverpb.Lease/LeaseKeepAlive",
                request,
                LeaseKeepAliveResponse.getDefaultInstance()),
            options.withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS));
    return ClientCalls.blockingServerStreamingCall(call, request).next();
  }

  /**
   * Opens a stream of any bidirectional method. To cancel it, pass an error to the request
   * observer.
   */
  public <Q extends Message, R extends Message> StreamObserver<Q> stream(
      String path, Q request, R reply, StreamObserver<R> replies) {
    ClientCall<Q, R> call =
        channel.newCall(method(MethodType.BIDI_STREAMING, path, request, reply), options);
    return ClientCalls.asyncBidiStreamingCall(call, replies);
  }

  /** Resets the delay before the next connection attempt. */
  public void connectSoon() {
    channel.resetConnectBackoff();
  }

  /** Describes a method by its path and the default instances of its messages. */
  @SuppressWarnings("unchecked")
  public static <Q extends Message, R extends Message> MethodDescriptor<Q, R> method(
      MethodType type, String path, Q request, R reply) {
    return MethodDescriptor.<Q, R>newBuilder()
        .setType(type)
        .setFullMethodName(path)
        .setRequestMarshaller(
            (MethodDescriptor.Marshaller<Q>)
                ProtoLiteUtils.marshaller(request.getDefaultInstanceForType()))
        .setResponseMarshaller(ProtoLiteUtils.marshaller(reply))
        .build();
  }

  /**
   * Returns a copy of a response without the fields that differ between two clusters: ids and term.
   */
  public static Message comparable(Message response) {
    Message.Builder builder = response.toBuilder();
    for (FieldDescriptor field : response.getDescriptorForType().getFields()) {
      boolean isMessage = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
      if (!isMessage || field.isMapField()) {
        continue;
      }
      if (field.isRepeated()) {
        for (int i = 0; i < response.getRepeatedFieldCount(field); i++) {
          builder.setRepeatedField(
              field, i, comparable((Message) response.getRepeatedField(field, i)));
        }
      } else if (response.hasField(field)) {
        builder.setField(field, comparable((Message) response.getField(field)));
      }
    }
    if (builder instanceof ResponseHeader.Builder header) {
      header.clearClusterId().clearMemberId().clearRaftTerm();
    }
    return builder.build();
  }

  @Override
  public void close() {
    channel.shutdownNow();
    try {
      channel.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
