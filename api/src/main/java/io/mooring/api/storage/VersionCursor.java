package io.mooring.api.storage;

import java.nio.ByteBuffer;

/**
 * A cursor over versions of keys. Its buffers are borrowed: they are read-only and valid until the
 * next call of {@link #next()} or {@link #close()}, so copy what is needed for longer. The caller
 * may move position and limit of a borrowed buffer.
 *
 * <p>Opening a cursor is cheap. It must be closed before the reader that opened it.
 */
public interface VersionCursor extends AutoCloseable {

  /**
   * Moves to the next version.
   *
   * @return false at the end, and on every later call
   */
  boolean next();

  /** Where a {@link #step} has led. */
  enum Step {
    /** To a version. */
    VERSION,
    /** To a key that did not exist at the cursor's revision; only {@link #key} is valid. */
    ABSENT,
    /** To the end. */
    END
  }

  /**
   * Moves like {@link #next}, but may stop at a key without a version. At an old revision, {@code
   * next} may pass millions of newer keys on the disk in one call; with this method the caller can
   * pause between them.
   */
  default Step step() {
    return next() ? Step.VERSION : Step.END;
  }

  /** The user key. */
  ByteBuffer key();

  /** Main revision of the put that created the key. */
  long createRevision();

  /** Main revision of this version. */
  long modRevision();

  /** Position of this version inside its main revision. */
  int modSub();

  /** Number of puts since the key was created. */
  long version();

  /** The attached lease, 0 for none. */
  long leaseId();

  /**
   * The payload of the version. It is fetched only by this call, so a caller that only counts keys
   * does not pay for payloads.
   */
  ByteBuffer payload();

  @Override
  void close();
}
