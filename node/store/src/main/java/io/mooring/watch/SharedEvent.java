package io.mooring.watch;

import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.apply.ChangeEvent;
import io.mooring.base.WireBuffer;
import io.mooring.machine.mvcc.CredentialMask;
import org.jspecify.annotations.Nullable;

/**
 * An event shared by a hub's watchers. Its key-values are already encoded, and are copied directly
 * into each response as an element of {@code WatchResponse.events}:
 *
 * <pre>
 *   | 5a | length | 08 01 (a delete) | 12 | length | KeyValue | 1a | length | previous KeyValue |
 * </pre>
 */
final class SharedEvent {

  private final long revision;
  private final ChangeEvent change;

  /** The masked key-values, which are computed at most once for all watchers. */
  private byte @Nullable [] maskedKv;

  private byte @Nullable [] maskedPrevKv;

  SharedEvent(long revision, ChangeEvent change) {
    this.revision = revision;
    this.change = change;
  }

  long revision() {
    return revision;
  }

  ChangeEvent change() {
    return change;
  }

  /** Appends the encoded element. */
  void writeTo(WireBuffer to, boolean prevKv, CredentialMask mask) {
    boolean masked = mask.appliesTo(change.key());
    byte[] previous = prevKv ? change.prevKv() : null;
    int kvBytes = kvBytes();
    to.beginDelimitedField(WatchResponse.EVENTS_FIELD_NUMBER, eventBytes(kvBytes, previous));
    if (change.delete()) {
      to.writeInt64Field(Event.TYPE_FIELD_NUMBER, Event.EventType.DELETE_VALUE);
      to.beginDelimitedField(Event.KV_FIELD_NUMBER, kvBytes);
      to.writeBytesField(KeyValue.KEY_FIELD_NUMBER, change.key());
      to.writeInt64Field(KeyValue.MOD_REVISION_FIELD_NUMBER, revision);
    } else {
      to.writeBytesField(Event.KV_FIELD_NUMBER, masked ? maskedKv() : change.kv());
    }
    if (previous != null) {
      to.writeBytesField(Event.PREV_KV_FIELD_NUMBER, masked ? maskedPrevKv(previous) : previous);
    }
  }

  private byte[] maskedKv() {
    if (maskedKv == null) {
      maskedKv = CredentialMask.mask(change.kv());
    }
    return maskedKv;
  }

  private byte[] maskedPrevKv(byte[] previous) {
    if (maskedPrevKv == null) {
      maskedPrevKv = CredentialMask.mask(previous);
    }
    return maskedPrevKv;
  }

  /** Returns the number of bytes that {@link #writeTo} appends. */
  int encodedBytes(boolean prevKv) {
    return fieldBytes(eventBytes(kvBytes(), prevKv ? change.prevKv() : null));
  }

  private int kvBytes() {
    return change.delete()
        ? fieldBytes(change.key().length) + 1 + WireBuffer.varintSize(revision)
        : change.kv().length;
  }

  private int eventBytes(int kvBytes, byte @Nullable [] previous) {
    return (change.delete() ? 2 : 0)
        + fieldBytes(kvBytes)
        + (previous == null ? 0 : fieldBytes(previous.length));
  }

  private static int fieldBytes(int length) {
    return 1 + WireBuffer.varintSize(length) + length;
  }
}
