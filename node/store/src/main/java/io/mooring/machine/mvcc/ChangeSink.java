package io.mooring.machine.mvcc;

import org.jspecify.annotations.Nullable;

/** Receives every change of a key, in order, on the apply thread. */
public interface ChangeSink {

  /**
   * Returns whether previous values should be read for it. This never influences what is written.
   */
  boolean wantsPrevious();

  /**
   * A key was put.
   *
   * @param revision main revision
   * @param key frozen
   * @param payload the encoded {@code mvccpb.KeyValue}, frozen
   * @param previous the payload at the revision before; null if the key did not exist, or if it was
   *     not read
   * @param previousKnown whether {@code previous} is valid: it was read, or the key did not exist
   */
  void put(
      long revision, byte[] key, byte[] payload, byte @Nullable [] previous, boolean previousKnown);

  /** A key was deleted; the parameters are those of {@link #put}. */
  void delete(long revision, byte[] key, byte @Nullable [] previous, boolean previousKnown);
}
