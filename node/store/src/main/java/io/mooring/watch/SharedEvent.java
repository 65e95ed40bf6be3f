package io.mooring.watch;

import io.mooring.apply.ChangeEvent;
import io.mooring.base.WireBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An event for the watchers of one hub. It is encoded when the first watcher needs it, and all
 * others share the bytes. They are a complete element of {@code WatchResponse.events}, so a
 * response is its head followed by such elements:
 *
 * <pre>
 *   | 5a | length | 08 01 (a delete) | 12 | length | KeyValue | 1a | length | previous KeyValue |
 * </pre>
 */
final class SharedEvent {

  private static final int EVENTS_TAG = 0x5a;
  private static final int TYPE_TAG = 0x08;
  private static final int KV_TAG = 0x12;
  private static final int PREV_KV_TAG = 0x1a;
  private static final int KEY_TAG = 0x0a;
  private static final int MOD_REVISION_TAG = 0x18;

  private final long revision;
  private final ChangeEvent change;
  private byte @Nullable [] plain;
  private byte @Nullable [] withPrevKv;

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

  /** Returns the encoded element. The array is shared and must not be changed. */
  byte[] encoded(boolean prevKv) {
    byte[] previous = prevKv ? change.prevKv() : null;
    if (previous != null) {
      if (withPrevKv == null) {
        withPrevKv = encode(previous);
      }
      return withPrevKv;
    }
    if (plain == null) {
      plain = encode(null);
    }
    return plain;
  }

  /** Returns the size of {@link #encoded}, without encoding anything. */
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

  private byte[] encode(byte @Nullable [] previous) {
    byte[] key = change.key();
    int kvBytes = kvBytes();
    int eventBytes = eventBytes(kvBytes, previous);
    byte[] to = new byte[fieldBytes(eventBytes)];
    int at = WireBuffer.putVarint(to, put(to, 0, EVENTS_TAG), eventBytes);
    if (change.delete()) {
      at = put(to, put(to, at, TYPE_TAG), 1);
    }
    at = WireBuffer.putVarint(to, put(to, at, KV_TAG), kvBytes);
    if (change.delete()) {
      at = bytes(to, WireBuffer.putVarint(to, put(to, at, KEY_TAG), key.length), key);
      at = WireBuffer.putVarint(to, put(to, at, MOD_REVISION_TAG), revision);
    } else {
      at = bytes(to, at, change.kv());
    }
    if (previous != null) {
      bytes(to, WireBuffer.putVarint(to, put(to, at, PREV_KV_TAG), previous.length), previous);
    }
    return to;
  }

  private static int fieldBytes(int length) {
    return 1 + WireBuffer.varintSize(length) + length;
  }

  private static int put(byte[] to, int at, int value) {
    to[at] = (byte) value;
    return at + 1;
  }

  private static int bytes(byte[] to, int at, byte[] from) {
    System.arraycopy(from, 0, to, at, from.length);
    return at + from.length;
  }
}
