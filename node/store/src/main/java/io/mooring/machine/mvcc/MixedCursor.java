package io.mooring.machine.mvcc;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor whose current version comes either from an engine cursor or from the heap. A tombstone
 * is represented as version 0 of its key. Subclasses define the order. Only one thread may use it
 * at a time.
 */
abstract class MixedCursor implements ChangeCursor {

  private @Nullable VersionCursor stored;
  private @Nullable Version onHeap;

  /**
   * Positions this cursor at an engine cursor's current version. Always returns true, so that
   * {@link #next} can return the result.
   */
  final boolean moveTo(VersionCursor cursor) {
    stored = cursor;
    onHeap = null;
    return true;
  }

  /**
   * Positions this cursor at a heap version, which must include its payload. Always returns true,
   * so that {@link #next} can return the result.
   */
  final boolean moveTo(Version version) {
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
    byte[] payload = Check.present(onHeap.payload(), "version is missing its payload");
    return ByteBuffer.wrap(payload).asReadOnlyBuffer();
  }

  private VersionCursor stored() {
    return Check.present(stored, "the cursor is not at a version");
  }
}
