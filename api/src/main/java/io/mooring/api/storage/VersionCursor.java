package io.mooring.api.storage;

import java.nio.ByteBuffer;

/**
 * A cursor over key versions. The buffers that it returns are borrowed: they are read-only and
 * valid only until the next call to {@link #next()} or {@link #close()}, so copy anything that is
 * needed for longer. The caller may change a borrowed buffer's position and limit.
 *
 * <p>Opening a cursor is cheap. It must be closed before the reader that opened it.
 */
public interface VersionCursor extends AutoCloseable {

  /**
   * Advances to the next version.
   *
   * @return false at the end, and on every later call
   */
  boolean next();

  /** The cursor's position after a {@link #step}. */
  enum Step {
    /** The cursor is at a version. */
    VERSION,
    /**
     * The cursor is at a key that did not exist at the cursor's revision. Only {@link #key} is
     * valid.
     */
    ABSENT,
    /** The cursor has reached the end. */
    END
  }

  /**
   * Advances like {@link #next}, but may stop at a key that has no version. At an old revision, a
   * single call to {@code next} may skip millions of newer keys on disk; this method lets the
   * caller pause between them.
   */
  default Step step() {
    return next() ? Step.VERSION : Step.END;
  }

  /** Returns the user key. */
  ByteBuffer key();

  /** Returns the main revision of the put that created the key. */
  long createRevision();

  /** Returns the main revision of this version. */
  long modRevision();

  /** Returns the position of this version within its main revision. */
  int modSub();

  /** Returns the number of puts since the key was created. */
  long version();

  /** Returns the attached lease, or 0 for none. */
  long leaseId();

  /**
   * Returns the version's payload. It is fetched lazily by this call, so a caller that only counts
   * keys does not pay for payloads.
   */
  ByteBuffer payload();

  @Override
  void close();
}
