package io.mooring.read;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.Snapshot;

/**
 * Measures what the current change of a {@link ChangeCursor} turns into history, in the unit of
 * {@link io.mooring.api.storage.EngineState#logicalBytes}. The methods may block, and need the
 * snapshot that opened the cursor.
 */
public final class ChangeSizes {

  private ChangeSizes() {}

  /** Returns the size of the version that a change replaces or deletes; 0 if it creates the key. */
  public static long replacedBytes(Snapshot snapshot, ChangeCursor change) {
    if (!change.tombstone() && change.version() == 1) {
      return 0;
    }
    long knownBytes = change.replacedBytes();
    if (knownBytes >= 0) {
      return knownBytes;
    }
    byte[] payload = change.previousPayload(snapshot);
    return payload == null ? 0 : (long) change.key().remaining() + payload.length;
  }

  /** Returns {@link #replacedBytes}, plus the size of the tombstone if the change is a delete. */
  public static long historyBytes(Snapshot snapshot, ChangeCursor change) {
    return replacedBytes(snapshot, change) + (change.tombstone() ? change.key().remaining() : 0);
  }
}
