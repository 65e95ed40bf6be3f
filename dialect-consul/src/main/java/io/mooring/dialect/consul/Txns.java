package io.mooring.dialect.consul;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.base.Check;
import io.mooring.dialect.RegistryAccess;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.vertx.core.Future;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * Builds and runs the transactions of KV and sessions. They run as root, since they also touch the
 * keys below {@link #OWN}; the routes check the caller's permission for the keys of values first.
 */
final class Txns {

  /** The prefix of what is kept beside the values. */
  static final String OWN = "/mooring/consul/";

  private final RegistryAccess registry;

  Txns(RegistryAccess registry) {
    this.registry = registry;
  }

  /** Returns a context of root, with the deadline of a caller. */
  CallContext asRoot(CallContext caller) {
    Credentials root = registry.registrar().asRoot().credentials();
    return new CallContext(caller.loop(), caller.deadlineNs(), root, false);
  }

  Future<TxnResponse> run(CallContext caller, TxnRequest.Builder txn) {
    return registry.store().txn(asRoot(caller), txn.build());
  }

  Future<TxnResponse> read(CallContext caller, boolean stale, RangeRequest.Builder... ranges) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (RangeRequest.Builder range : ranges) {
      txn.addSuccess(RequestOp.newBuilder().setRequestRange(range.setSerializable(stale)));
    }
    return run(caller, txn);
  }

  Future<Long> grant(CallContext caller, long ttlSeconds) {
    return registry.store().grant(asRoot(caller), ttlSeconds);
  }

  static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  static KeyRange range(String key, boolean prefix) {
    return prefix ? KeyRange.ofPrefix(utf8(key)) : KeyRange.of(utf8(key), ByteString.EMPTY);
  }

  static ByteString end(String prefix) {
    return ByteString.copyFrom(Check.present(range(prefix, true).to(), "a prefix without an end"));
  }

  static RangeRequest.Builder get(String key) {
    return get(key, false);
  }

  static RangeRequest.Builder get(String key, boolean prefix) {
    return RangeRequest.newBuilder()
        .setKey(utf8(key))
        .setRangeEnd(prefix ? end(key) : ByteString.EMPTY);
  }

  static List<KeyValue> all(TxnResponse found, int index) {
    return found.getResponses(index).getResponseRange().getKvsList();
  }

  /** Returns a key whose revisions are 0 if there is none. */
  static KeyValue one(TxnResponse found, int index) {
    return all(found, index).stream().findFirst().orElse(KeyValue.getDefaultInstance());
  }

  static boolean exists(KeyValue key) {
    return key.getModRevision() != 0;
  }

  /** Returns the value of one of our own keys; an empty object if it is absent or damaged. */
  static JsonObject json(KeyValue key) {
    try {
      return exists(key) ? new JsonObject(key.getValue().toStringUtf8()) : new JsonObject();
    } catch (DecodeException e) {
      return new JsonObject();
    }
  }

  static Compare.Builder unchanged(String key, long modRevision) {
    return Compare.newBuilder()
        .setKey(utf8(key))
        .setTarget(Compare.CompareTarget.MOD)
        .setModRevision(modRevision);
  }

  static RequestOp put(String key, ByteString value, long leaseId) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(utf8(key)).setValue(value).setLease(leaseId))
        .build();
  }

  /** Writes a key of which only the revision counts. */
  static RequestOp touch(String key) {
    return put(key, ByteString.EMPTY, 0);
  }

  static RequestOp delete(String key, boolean prefix) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(
            DeleteRangeRequest.newBuilder()
                .setKey(utf8(key))
                .setRangeEnd(prefix ? end(key) : ByteString.EMPTY))
        .build();
  }
}
