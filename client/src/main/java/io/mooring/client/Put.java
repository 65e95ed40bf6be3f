package io.mooring.client;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;

/** Writes a key, which must not be empty. By default, the key is not attached to a lease. */
public final class Put extends Op<PutResult> {

  private final PutRequest proto;

  private Put(PutRequest.Builder proto) {
    this.proto = proto.build();
  }

  /** Writes text. */
  public static Put of(String key, String value) {
    return of(Bytes.utf8(key), Bytes.utf8(value));
  }

  /** Writes bytes. */
  public static Put of(Bytes key, Bytes value) {
    return of(key.proto, value.proto);
  }

  /** Writes an object, which is encoded immediately. */
  public static <T> Put of(String key, T value, Codec<T> codec) {
    return of(Bytes.utf8(key), codec.encode(value).proto);
  }

  private static Put of(ByteString key, ByteString value) {
    return new Put(PutRequest.newBuilder().setKey(KeyRange.checkKey(key)).setValue(value));
  }

  /** Attaches the key to a lease, such as {@link Session#leaseId}. 0 means no lease. */
  public Put withLease(long leaseId) {
    return new Put(proto.toBuilder().setLease(leaseId).setIgnoreLease(false));
  }

  /** Keeps the key's current lease. The key must exist. */
  public Put keepLease() {
    return new Put(proto.toBuilder().clearLease().setIgnoreLease(true));
  }

  /** Keeps the key's current value and ignores the given one. The key must exist. */
  public Put keepValue() {
    return new Put(proto.toBuilder().clearValue().setIgnoreValue(true));
  }

  /** Requests the replaced version, which {@link PutResult#previous} returns. */
  public Put withPrevious() {
    return new Put(proto.toBuilder().setPrevKv(true));
  }

  @Override
  Call<?, ?, PutResult> call() {
    return new Call<>(Rpc.PUT, proto, put -> new PutResult(put, put.getHeader().getRevision()));
  }

  @Override
  RequestOp request() {
    return RequestOp.newBuilder().setRequestPut(proto).build();
  }

  @Override
  PutResult result(ResponseOp response, long revision) {
    return new PutResult(response.getResponsePut(), revision);
  }

  @Override
  boolean isReadOnly() {
    return false;
  }
}
