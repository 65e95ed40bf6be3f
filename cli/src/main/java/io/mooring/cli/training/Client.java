package io.mooring.cli.training;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.loadclient.GrpcConnection;
import io.mooring.loadclient.ResponseListener;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends etcd requests on one connection. A future completes when its request has succeeded, or
 * shortly after it has failed. Confined to the event loop of its {@link Driver}.
 */
final class Client {

  private static final String PUT = "/etcdserverpb.KV/Put";
  private static final String RANGE = "/etcdserverpb.KV/Range";
  private static final String KEEP_ALIVE = "/etcdserverpb.Lease/LeaseKeepAlive";

  /** Keeps a closed loop from flooding a server that rejects everything. */
  private static final int BACKOFF_MS = 20;

  final GrpcConnection connection;
  private final Driver driver;
  private @Nullable RenewalStream renewals;
  private boolean flushScheduled;

  Client(Driver driver, GrpcConnection connection) {
    this.driver = driver;
    this.connection = connection;
  }

  CompletableFuture<Void> put(PutRequest put) {
    return call(PUT, put);
  }

  /**
   * Sends a put with a deadline of one second, and cancels and retries it when that passes. Must
   * not be mixed with other calls on this client, because the deadline applies to them too.
   */
  void putImpatiently(PutRequest put, int attempts) {
    connection.setTimeout(1);
    Reply reply = new Reply();
    GrpcConnection.Call call = start(PUT, put, reply);
    Runnable onDeadline =
        () -> {
          if (!reply.done.isDone()) {
            call.cancel();
            flushSoon();
            if (attempts > 1) {
              putImpatiently(put, attempts - 1);
            }
          }
        };
    var _ = driver.loop.schedule(onDeadline, 1, TimeUnit.SECONDS);
  }

  CompletableFuture<Void> txn(TxnRequest txn) {
    return call("/etcdserverpb.KV/Txn", txn);
  }

  CompletableFuture<Void> delete(ByteString key) {
    return call(
        "/etcdserverpb.KV/DeleteRange", DeleteRangeRequest.newBuilder().setKey(key).build());
  }

  CompletableFuture<Void> get(ByteString key) {
    return range(key, ByteString.EMPTY);
  }

  /** Reads all keys under a prefix that ends with a slash. */
  CompletableFuture<Void> list(String prefix) {
    return range(ByteString.copyFromUtf8(prefix), rangeEnd(prefix));
  }

  CompletableFuture<Void> range(ByteString from, ByteString to) {
    return call(RANGE, RangeRequest.newBuilder().setKey(from).setRangeEnd(to).build());
  }

  /** Reads the revision of a key's last change; 0 if the key is missing or the read fails. */
  CompletableFuture<Long> modRevision(ByteString key) {
    var reply =
        new Reply() {
          long revision;

          @Override
          public void onMessage(ByteBuf message) {
            RangeResponse response = parse(RangeResponse.parser(), message);
            revision = response.getKvsCount() == 0 ? 0 : response.getKvs(0).getModRevision();
          }
        };
    start(RANGE, RangeRequest.newBuilder().setKey(key).build(), reply);
    return reply.done.thenApply(end -> reply.revision);
  }

  CompletableFuture<Void> grant(long lease, int ttlSeconds) {
    return call(
        "/etcdserverpb.Lease/LeaseGrant",
        LeaseGrantRequest.newBuilder().setID(lease).setTTL(ttlSeconds).build());
  }

  CompletableFuture<Void> revoke(long lease) {
    return call(
        "/etcdserverpb.Lease/LeaseRevoke", LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  /** Renews a lease with a call of its own, like Mooring's Java client. */
  CompletableFuture<Void> renewInCall(long lease) {
    return call(KEEP_ALIVE, renewal(lease));
  }

  /** Renews a lease on a new stream and then cancels it, like Go's {@code KeepAliveOnce}. */
  CompletableFuture<Void> renewOnce(long lease) {
    RenewalStream stream = new RenewalStream();
    return stream.renew(lease).thenRun(stream.call::cancel);
  }

  /** Renews a lease on a stream that stays open, like Go's {@code KeepAlive}. */
  CompletableFuture<Void> renewOnStream(long lease) {
    if (renewals == null || renewals.ended) {
      renewals = new RenewalStream();
    }
    return renewals.renew(lease);
  }

  /**
   * Watches prefixes on a new stream, and discards the events. The future completes when the server
   * has accepted all watches.
   */
  CompletableFuture<Void> watch(List<String> prefixes) {
    Reply reply =
        new Reply() {
          private int created;

          @Override
          public void onMessage(ByteBuf message) {
            if (done.isDone()) {
              return;
            }
            WatchResponse response = parse(WatchResponse.parser(), message);
            if (response.getCanceled()) {
              fail(response.getCancelReason(), done);
            } else if (response.getCreated() && ++created == prefixes.size()) {
              succeed(done);
            }
          }
        };
    GrpcConnection.Call stream = connection.open("/etcdserverpb.Watch/Watch", reply);
    for (int id = 0; id < prefixes.size(); id++) {
      WatchCreateRequest.Builder watch =
          WatchCreateRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8(prefixes.get(id)))
              .setRangeEnd(rangeEnd(prefixes.get(id)))
              .setWatchId(id);
      send(stream, WatchRequest.newBuilder().setCreateRequest(watch).build(), /* last= */ false);
    }
    return reply.done;
  }

  private CompletableFuture<Void> call(String path, MessageLite request) {
    Reply reply = new Reply();
    start(path, request, reply);
    return reply.done;
  }

  private GrpcConnection.Call start(String path, MessageLite request, Reply reply) {
    GrpcConnection.Call call = connection.open(path, reply);
    send(call, request, /* last= */ true);
    return call;
  }

  private void send(GrpcConnection.Call call, MessageLite request, boolean last) {
    call.send(Unpooled.wrappedBuffer(request.toByteArray()), last);
    flushSoon();
  }

  /** Lets the requests of one event loop iteration share a write. */
  private void flushSoon() {
    if (!flushScheduled) {
      flushScheduled = true;
      driver.loop.execute(() -> {
        flushScheduled = false;
        connection.flush();
      });
    }
  }

  private void succeed(CompletableFuture<Void> done) {
    driver.countResponse();
    done.complete(null);
  }

  private void fail(String reason, CompletableFuture<Void> done) {
    driver.countFailure(reason);
    var _ = driver.loop.schedule(() -> done.complete(null), BACKOFF_MS, TimeUnit.MILLISECONDS);
  }

  private static LeaseKeepAliveRequest renewal(long lease) {
    return LeaseKeepAliveRequest.newBuilder().setID(lease).build();
  }

  private static ByteString rangeEnd(String prefix) {
    return ByteString.copyFromUtf8(prefix.substring(0, prefix.length() - 1) + '0');
  }

  private static <T> T parse(Parser<T> parser, ByteBuf message) {
    try {
      return parser.parseFrom(message.nioBuffer());
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Completes a future when a call ends. */
  private class Reply implements ResponseListener {
    final CompletableFuture<Void> done = new CompletableFuture<>();

    @Override
    public void onEnd(int status, String reason) {
      if (status == OK) {
        succeed(done);
      } else if (!done.isDone()) {
        fail(reason, done);
      }
    }
  }

  /** A keepalive stream. Each response completes the oldest pending renewal. */
  private final class RenewalStream implements ResponseListener {
    private final ArrayDeque<CompletableFuture<Void>> pending = new ArrayDeque<>();
    private boolean ended;
    private final GrpcConnection.Call call = connection.open(KEEP_ALIVE, this);

    CompletableFuture<Void> renew(long lease) {
      CompletableFuture<Void> done = new CompletableFuture<>();
      if (ended) {
        fail("the connection was closed", done);
      } else {
        pending.add(done);
        send(call, renewal(lease), /* last= */ false);
      }
      return done;
    }

    @Override
    public void onMessage(ByteBuf message) {
      succeed(pending.remove());
    }

    @Override
    public void onEnd(int status, String reason) {
      ended = true;
      pending.forEach(done -> fail(reason, done));
    }
  }
}
