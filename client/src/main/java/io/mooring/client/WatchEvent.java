package io.mooring.client;

import io.mooring.api.mvccpb.Event;
import java.util.Optional;

/** A change to one key. Immutable. */
public final class WatchEvent {

  /** The kind of change. */
  public enum Type {
    /** The key was written. */
    PUT,
    /** The key was deleted, either directly or because its lease expired or was revoked. */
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

  /**
   * Returns the revision of the change. For a delete detected by a listing, this is the listing's
   * revision.
   */
  public long revision() {
    return proto.getKv().getModRevision();
  }

  /** Returns the new version. For a delete, it contains only the key and the mod revision. */
  public KeyValue keyValue() {
    return new KeyValue(proto.getKv());
  }

  /**
   * Returns the version before the change, if it was requested with {@link Watch#withPrevious}. The
   * result is empty for a new key, in a listing, or if that version has been compacted.
   */
  public Optional<KeyValue> previous() {
    return proto.hasPrevKv() ? Optional.of(new KeyValue(proto.getPrevKv())) : Optional.empty();
  }

  @Override
  public String toString() {
    return type() + " " + keyValue();
  }
}
