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

  /** Returns the key; its {@code toString()} is the key as text. */
  public Bytes key() {
    return new Bytes(proto.getKey());
  }

  /** Returns the value; its {@code toString()} is the value as text. */
  public Bytes value() {
    return new Bytes(proto.getValue());
  }

  /** Returns the decoded value, or throws what the codec throws. */
  public <T> T value(Codec<T> codec) {
    return codec.decode(value());
  }

  /** Returns the revision of the store at which the key was last created. */
  public long createRevision() {
    return proto.getCreateRevision();
  }

  /** Returns the revision of the store at which this version was written. */
  public long modRevision() {
    return proto.getModRevision();
  }

  /** Returns the number of puts since the key was created, from 1. */
  public long version() {
    return proto.getVersion();
  }

  /** Returns the id of the lease whose end deletes the key, or 0. */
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

  /** Names the key and revision. The value may be a secret, and is left out. */
  @Override
  public String toString() {
    return key() + "@" + modRevision();
  }
}
