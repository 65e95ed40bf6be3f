package io.mooring.catalogue.control;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceName;
import io.mooring.client.internal.ControlValue;
import io.mooring.client.internal.InstanceValue;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The keys of an instance at one revision, and the transaction that replaces them. */
final class InstanceKeys {

  private final InstanceName name;
  private final KeyValue serving;
  private final KeyValue standby;
  private final KeyValue control;
  private final TxnResponse found;

  /** Takes the response to {@link #read} or {@link #readWithChecks}. */
  InstanceKeys(InstanceName name, TxnResponse found) {
    this.name = name;
    this.serving = keyValue(found, 0);
    this.standby = keyValue(found, 1);
    this.control = keyValue(found, 2);
    this.found = found;
  }

  /**
   * Returns the read of the three keys. It is linearizable, since the catalogue learns of a change
   * before a serializable read shows it.
   */
  static TxnRequest read(InstanceName name) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (String key : List.of(name.key(true), name.key(false), name.controlKey())) {
      txn.addSuccess(
          RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(utf8(key))));
    }
    return txn.build();
  }

  /** Like {@link #read}, and also reads the keys of the TTL checks. */
  static TxnRequest readWithChecks(InstanceName name) {
    String prefix = name.alivePrefix();
    RangeRequest.Builder alive =
        RangeRequest.newBuilder()
            .setKey(utf8(prefix))
            .setRangeEnd(utf8(prefix.substring(0, prefix.length() - 1) + (char) ('/' + 1)));
    return read(name).toBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(alive)).build();
  }

  /** Returns the draft, in which the TTL checks without a key are critical. Needs those keys. */
  @Nullable Draft withLapsedChecks() {
    Draft draft = draft();
    if (draft == null) {
      return null;
    }
    List<ByteString> alive =
        found.getResponses(3).getResponseRange().getKvsList().stream()
            .map(KeyValue::getKey)
            .toList();
    for (HealthCheck check : draft.checks()) {
      if (check.leaseId() != 0 && !alive.contains(utf8(aliveKey(check)))) {
        String reason = "not renewed within " + check.ttlSeconds() + " s";
        draft.put(check.onLease(0).with(HealthCheck.State.CRITICAL, reason));
      }
    }
    return draft;
  }

  private static KeyValue keyValue(TxnResponse found, int index) {
    RangeResponse range = found.getResponses(index).getResponseRange();
    return range.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : range.getKvs(0);
  }

  private static boolean exists(KeyValue key) {
    return key.getModRevision() != 0;
  }

  private KeyValue stored() {
    return exists(serving) ? serving : standby;
  }

  /** Returns a new draft of the stored instance; null if it has no key. */
  @Nullable Draft draft() {
    return exists(stored())
        ? Draft.read(
            name,
            new InstanceValue(exists(serving), stored().getValue().toStringUtf8()),
            stored().getLease())
        : null;
  }

  /**
   * Returns the write, on condition that none of the three keys has changed; null if the store is
   * as wanted.
   *
   * @param wanted null to remove the instance
   */
  @Nullable TxnRequest write(@Nullable Draft wanted) {
    if (wanted != null && !wanted.isOurs()) {
      return null;
    }
    InstanceValue value =
        wanted == null
            ? null
            : wanted.toValue(ControlValue.parseOrNone(control.getValue().toStringUtf8()));
    if (wanted == null || value == null ? !exists(stored()) : isStored(value, wanted.leaseId())) {
      return null;
    }
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(unchanged(name.key(true), serving))
            .addCompare(unchanged(name.key(false), standby))
            .addCompare(unchanged(name.controlKey(), control));
    if (wanted != null && value != null) {
      txn.addSuccess(put(name.key(value.serving()), value.json(), wanted.leaseId()));
      wanted.renewing().forEach(check -> txn.addSuccess(put(aliveKey(check), "", check.leaseId())));
    }
    for (boolean directory : List.of(true, false)) {
      if (exists(directory ? serving : standby)
          && (value == null || value.serving() != directory)) {
        txn.addSuccess(delete(name.key(directory)));
      }
    }
    Draft before = draft();
    for (HealthCheck check : before == null ? List.<HealthCheck>of() : before.checks()) {
      HealthCheck after = wanted == null ? null : wanted.check(check.id());
      if (check.leaseId() != 0 && (after == null || after.leaseId() == 0)) {
        txn.addSuccess(delete(aliveKey(check)));
      }
    }
    return txn.build();
  }

  private boolean isStored(InstanceValue value, long leaseId) {
    Draft before = draft();
    return before != null
        && before.isOurs()
        && value.serving() == exists(serving)
        && leaseId == stored().getLease()
        && new JsonObject(value.json()).equals(new JsonObject(stored().getValue().toStringUtf8()));
  }

  private String aliveKey(HealthCheck check) {
    return name.alivePrefix() + check.id();
  }

  private static Compare unchanged(String key, KeyValue found) {
    return Compare.newBuilder()
        .setKey(utf8(key))
        .setTarget(Compare.CompareTarget.MOD)
        .setModRevision(found.getModRevision())
        .build();
  }

  private static RequestOp put(String key, String value, long leaseId) {
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder().setKey(utf8(key)).setValue(utf8(value)).setLease(leaseId))
        .build();
  }

  private static RequestOp delete(String key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(utf8(key)))
        .build();
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
