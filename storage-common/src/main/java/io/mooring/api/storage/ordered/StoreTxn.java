package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The write transaction of a store, used by the writer thread. Its changes are invisible until
 * {@link #commit}, atomic across all spaces, and a crash loses a transaction only as a whole and
 * only together with all later ones.
 *
 * <p>Key arrays are not kept. Values are <em>direct</em> buffers, read from position to limit and
 * not kept; their position afterwards is undefined.
 */
public interface StoreTxn extends AutoCloseable {

  /** Writes a row and replaces an existing one. */
  void put(Space space, byte[] key, ByteBuffer value);

  /**
   * {@link #put} of a key that is above all keys of the space. This hint lets a store fill its
   * pages completely.
   */
  void append(Space space, byte[] key, ByteBuffer value);

  /** Removes a row; no effect when it does not exist. */
  void delete(Space space, byte[] key);

  /**
   * Removes the rows of a range at the front of a space with short keys. The engine keeps the
   * ranges so short that even row-by-row deletion takes only a few milliseconds.
   *
   * @param from first key, inclusive
   * @param to end of the range, exclusive
   */
  void deleteRange(Space space, byte[] from, byte[] to);

  /**
   * The value of a key as of the <em>last commit</em>, or null. Whether the writes of this
   * transaction are visible depends on the store, so the engine does not rely on it. Borrowed until
   * the next call.
   */
  @Nullable ByteBuffer get(Space space, byte[] key);

  /**
   * Makes the transaction visible to new views. It is durable when the call returns or later;
   * {@link OrderedStore.Listener#durable} reports it.
   *
   * @param sequence number of the newest engine commit in this transaction; it never falls. A
   *     transaction without a new commit repeats the last number
   */
  void commit(long sequence);

  /** Drops the transaction unless it was committed. */
  @Override
  void close();
}
