package io.mooring.client;

import io.mooring.api.mvccpb.Event;
import java.util.Optional;

/** A change of one key. Immutable. */
public final class WatchEvent {

  /** The kind of change. */
  public enum Type {
    /** The key was written. */
    PUT,
    /** The key was deleted, or its lease has ended. */
    DELETE
  }

  private final Event proto;

  WatchEvent(Event proto) {
    this.proto = proto;
  }

  /** Returns the kind of change. */
  public Type type() {
    return proto.getType() == Event.EventType.DELETE ? Type.DELETE : Type.PUT;
  }

  /** Returns the key. */
  public Bytes key() {
    return new Bytes(proto.getKv().getKey());
  }

  /** Returns the revision of the change; for a delete that a listing found, that of the listing. */
  public long revision() {
    return proto.getKv().getModRevision();
  }

  /** Returns the new version. That of a delete has only a key and a mod revision. */
  public KeyValue keyValue() {
    return new KeyValue(proto.getKv());
  }

  /**
   * Returns the version before the change, if {@link Watch#withPrevious} asked for it. Empty for a
   * new key, when that version has been compacted, and in a listing.
   */
  public Optional<KeyValue> previous() {
    return proto.hasPrevKv() ? Optional.of(new KeyValue(proto.getPrevKv())) : Optional.empty();
  }

  @Override
  public String toString() {
    return type() + " " + keyValue();
  }
}
