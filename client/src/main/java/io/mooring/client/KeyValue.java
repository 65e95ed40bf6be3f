package io.mooring.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** One version of a key. Immutable. */
public final class KeyValue {

  private final io.mooring.api.mvccpb.KeyValue proto;

  KeyValue(io.mooring.api.mvccpb.KeyValue proto) {
    this.proto = proto;
  }

  static List<KeyValue> listOf(List<io.mooring.api.mvccpb.KeyValue> protos) {
    return protos.stream().map(KeyValue::new).toList();
  }

  /** Returns the key. Call {@code toString()} on it to get the key as text. */
  public Bytes key() {
    return new Bytes(proto.getKey());
  }

  /** Returns the value. Call {@code toString()} on it to get the value as text. */
  public Bytes value() {
    return new Bytes(proto.getValue());
  }

  /** Returns the decoded value. Any exception from the codec is propagated. */
  public <T> T value(Codec<T> codec) {
    return codec.decode(value());
  }

  /** Returns the store revision at which the key was last created. */
  public long createRevision() {
    return proto.getCreateRevision();
  }

  /** Returns the store revision at which this version was written. */
  public long modRevision() {
    return proto.getModRevision();
  }

  /** Returns the number of puts since the key was created, starting at 1. */
  public long version() {
    return proto.getVersion();
  }

  /**
   * Returns the ID of the lease that the key is attached to, or 0 for none. The key is deleted when
   * that lease expires or is revoked.
   */
  public long lease() {
    return proto.getLease();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof KeyValue kv && proto.equals(kv.proto);
  }

  @Override
  public int hashCode() {
    return proto.hashCode();
  }

  /** Returns the key and its mod revision. The value is omitted because it may be a secret. */
  @Override
  public String toString() {
    return key() + "@" + modRevision();
  }
}
