package io.mooring.backup;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.base.WireBuffer;
import java.nio.ByteBuffer;

/**
 * Encodes a change as etcd stores it in the {@code key} bucket:
 *
 * <pre>
 *   key     | main revision 8 | '_' | sub 8 | 't' if a tombstone |   big-endian
 *   value   | mvccpb.KeyValue; a tombstone's contains only the key |
 * </pre>
 *
 * <p>A version's payload is already in this value format. The buffers are reused, so only one
 * thread may use an instance at a time.
 */
final class StoredEntry {

  private static final int REVISION_BYTES = 17;
  private static final int KEY_FIELD = 0x0a;

  private final ByteBuffer revision = ByteBuffer.allocate(REVISION_BYTES + 1);
  private byte[] tombstone = new byte[256];

  /** Returns a version's bucket key, which is valid until the next call. */
  ByteBuffer encodeKey(long main, int sub) {
    revision.clear().putLong(main).put((byte) '_').putLong(sub);
    return revision.flip();
  }

  /** Returns a change's bucket key, which is valid until the next call. */
  ByteBuffer encodeKey(ChangeCursor change) {
    encodeKey(change.modRevision(), change.modSub());
    if (change.tombstone()) {
      revision.limit(REVISION_BYTES + 1).put(REVISION_BYTES, (byte) 't');
    }
    return revision;
  }

  /**
   * Returns a change's bucket value, which is valid until the next call or until the cursor moves.
   */
  ByteBuffer encodeValue(ChangeCursor change) {
    if (!change.tombstone()) {
      return change.payload();
    }
    ByteBuffer key = change.key();
    int keyBytes = key.remaining();
    int size = 1 + WireBuffer.varintSize(keyBytes) + keyBytes;
    if (tombstone.length < size) {
      tombstone = new byte[2 * size];
    }
    tombstone[0] = KEY_FIELD;
    int at = WireBuffer.putVarint(tombstone, 1, keyBytes);
    key.get(tombstone, at, keyBytes);
    return ByteBuffer.wrap(tombstone, 0, size);
  }
}
