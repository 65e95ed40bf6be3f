package io.mooring.machine.mvcc;

import org.jspecify.annotations.Nullable;

/** Receives every key change, in order, on the apply thread. */
public interface ChangeSink {

  /** Returns whether this sink needs previous values. This never affects what is written. */
  boolean wantsPrevious();

  /**
   * Called when a key has been put.
   *
   * @param revision the main revision
   * @param key must not be modified
   * @param payload the encoded {@code mvccpb.KeyValue}; must not be modified
   * @param previous the payload at the previous revision, or null if the key did not exist or the
   *     payload was not read
   * @param previousKnown whether {@code previous} is valid, because it was read or the key did not
   *     exist
   */
  void put(
      long revision, byte[] key, byte[] payload, byte @Nullable [] previous, boolean previousKnown);

  /** Called when a key has been deleted. See {@link #put} for the parameters. */
  void delete(long revision, byte[] key, byte @Nullable [] previous, boolean previousKnown);
}
