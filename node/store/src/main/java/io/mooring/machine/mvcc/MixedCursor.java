package io.mooring.machine.mvcc;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that is positioned either at the version of an engine's cursor or at a version on the
 * heap. A tombstone is version 0 of its key. Subclasses decide the order. One thread at a time.
 */
abstract class MixedCursor implements ChangeCursor {

  private @Nullable VersionCursor stored;
  private @Nullable Version onHeap;

  /** Moves to the current version of an engine's cursor. Always returns true, for {@link #next}. */
  final boolean show(VersionCursor cursor) {
    stored = cursor;
    onHeap = null;
    return true;
  }

  /** Moves to a version with its payload. Always returns true, for {@link #next}. */
  final boolean show(Version version) {
    onHeap = version;
    return true;
  }

  @Override
  public final boolean tombstone() {
    return onHeap != null
        ? onHeap.version() == 0
        : stored() instanceof ChangeCursor change && change.tombstone();
  }

  @Override
  public final ByteBuffer key() {
    return onHeap != null ? ByteBuffer.wrap(onHeap.key()).asReadOnlyBuffer() : stored().key();
  }

  @Override
  public final long createRevision() {
    return onHeap != null ? onHeap.createRevision() : stored().createRevision();
  }

  @Override
  public final long modRevision() {
    return onHeap != null ? onHeap.modRevision() : stored().modRevision();
  }

  @Override
  public final int modSub() {
    return onHeap != null ? onHeap.modSub() : stored().modSub();
  }

  @Override
  public final long version() {
    return onHeap != null ? onHeap.version() : stored().version();
  }

  @Override
  public final long leaseId() {
    return onHeap != null ? onHeap.leaseId() : stored().leaseId();
  }

  @Override
  public final ByteBuffer payload() {
    if (onHeap == null) {
      return stored().payload();
    }
    byte[] payload = Check.present(onHeap.payload(), "a version without its payload");
    return ByteBuffer.wrap(payload).asReadOnlyBuffer();
  }

  private VersionCursor stored() {
    return Check.present(stored, "the cursor is not at a version");
  }
}
