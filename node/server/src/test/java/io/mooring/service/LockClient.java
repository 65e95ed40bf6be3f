package io.mooring.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.v3electionpb.CampaignRequest;
import io.mooring.api.v3electionpb.CampaignResponse;
import io.mooring.api.v3lockpb.LockRequest;
import io.mooring.api.v3lockpb.LockResponse;
import io.mooring.api.v3lockpb.UnlockRequest;
import io.mooring.api.v3lockpb.UnlockResponse;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.WireFixture;
import io.mooring.service.local.KeyQueue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;

/** A client with a connection of its own that locks, unlocks and campaigns. */
final class LockClient implements AutoCloseable {

  private static final long LIMIT_SECONDS = 6;

  private final ManagedChannel channel;

  LockClient(int port) {
    this(port, "");
  }

  /** Creates a client that sends a token with each call. */
  LockClient(int port, String token) {
    Metadata metadata = new Metadata();
    if (!token.isEmpty()) {
      metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    }
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(metadata))
            .build();
    // Calls that have waited for the connection leave in any order.
    MemberFixture.await(() -> channel.getState(true) == ConnectivityState.READY);
  }

  /** Waits until the member's loop has read this client's earlier calls and cancellations. */
  void flush() {
    queue("any");
  }

  /** Grants a lease. */
  long grant() {
    return grant(0);
  }

  /** Grants a lease with a chosen id. */
  long grant(long leaseId) {
    return get(grantLater(leaseId)).getID();
  }

  /** Grants a lease without waiting for the reply; for the id 0, the member chooses one. */
  Future<LeaseGrantResponse> grantLater(long leaseId) {
    return call(
        "/etcdserverpb.Lease/LeaseGrant",
        LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(60).build(),
        LeaseGrantResponse.getDefaultInstance(),
        CallOptions.DEFAULT);
  }

  void revoke(long leaseId) {
    get(
        call(
            "/etcdserverpb.Lease/LeaseRevoke",
            LeaseRevokeRequest.newBuilder().setID(leaseId).build(),
            LeaseRevokeResponse.getDefaultInstance(),
            CallOptions.DEFAULT));
  }

  /** Returns the queue of a name, the oldest key first, from the member's own state. */
  List<KeyValue> queue(String name) {
    RangeRequest request =
        KeyQueue.oldest(ByteString.copyFromUtf8(name)).setLimit(0).setSerializable(true).build();
    return get(call(
            "/etcdserverpb.KV/Range",
            request,
            RangeResponse.getDefaultInstance(),
            CallOptions.DEFAULT))
        .getKvsList();
  }

  /** Waits until a queue has so many keys. */
  void awaitQueue(String name, int length) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(LIMIT_SECONDS))
        .pollInterval(Duration.ofMillis(2))
        .until(() -> queue(name).size() == length);
  }

  /** Starts to wait for a lock; cancelling the future cancels the call. */
  Future<LockResponse> lock(String name, long leaseId) {
    return lock(name, leaseId, CallOptions.DEFAULT);
  }

  Future<LockResponse> lock(String name, long leaseId, CallOptions options) {
    return call(
        "/v3lockpb.Lock/Lock",
        LockRequest.newBuilder().setName(ByteString.copyFromUtf8(name)).setLease(leaseId).build(),
        LockResponse.getDefaultInstance(),
        options);
  }

  UnlockResponse unlock(ByteString key) {
    return get(unlockLater(key));
  }

  /** Unlocks without waiting for the reply. */
  Future<UnlockResponse> unlockLater(ByteString key) {
    return call(
        "/v3lockpb.Lock/Unlock",
        UnlockRequest.newBuilder().setKey(key).build(),
        UnlockResponse.getDefaultInstance(),
        CallOptions.DEFAULT);
  }

  /** Starts to wait for the leadership of an election. */
  Future<CampaignResponse> campaign(String name, long leaseId, String value) {
    return call(
        "/v3electionpb.Election/Campaign",
        CampaignRequest.newBuilder()
            .setName(ByteString.copyFromUtf8(name))
            .setLease(leaseId)
            .setValue(ByteString.copyFromUtf8(value))
            .build(),
        CampaignResponse.getDefaultInstance(),
        CallOptions.DEFAULT);
  }

  <Q extends MessageLite, R extends MessageLite> Future<R> call(
      String path, Q request, R reply, CallOptions options) {
    return ClientCalls.futureUnaryCall(
        channel.newCall(WireFixture.method(MethodType.UNARY, path, request, reply), options),
        request);
  }

  /** Waits for a reply. */
  static <R> R get(Future<R> reply) {
    try {
      return reply.get(LIMIT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StatusRuntimeException refused) {
        throw refused;
      }
      throw new AssertionError(e);
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError("no reply", e);
    }
  }

  /** Waits for a refusal, and returns its code and its text. */
  static String refusal(Future<?> reply) {
    try {
      return "success: " + get(reply);
    } catch (StatusRuntimeException e) {
      Status status = e.getStatus();
      return status.getCode() + " " + status.getDescription();
    }
  }

  /** Breaks the connection, with all its calls. */
  @Override
  public void close() {
    channel.shutdownNow();
  }
}
