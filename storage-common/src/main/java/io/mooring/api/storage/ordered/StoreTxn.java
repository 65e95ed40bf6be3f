package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A store's write transaction, used by the writer thread. Its changes are invisible until {@link
 * #commit} and are atomic across all spaces. A crash may lose a transaction only in its entirety,
 * and only together with all later ones.
 *
 * <p>The store does not retain keys or values. Values are <em>direct</em> buffers that are read
 * from position to limit, and their position is undefined afterward.
 */
public interface StoreTxn extends AutoCloseable {

  /** Inserts or replaces a row. */
  void put(Space space, byte[] key, ByteBuffer value);

  /**
   * Like {@link #put}, for a key that is greater than every key in the space. This hint lets a
   * store fill its pages completely.
   */
  void append(Space space, byte[] key, ByteBuffer value);

  /** Deletes a row. Has no effect if the row does not exist. */
  void delete(Space space, byte[] key);

  /**
   * Deletes a range of rows from the start of a space. Used only on spaces for which {@link
   * Space#shortKeys} is true. The engine keeps these ranges small enough that even row-by-row
   * deletion takes only a few milliseconds.
   *
   * @param from the first key, inclusive
   * @param to the end of the range, exclusive
   */
  void deleteRange(Space space, byte[] from, byte[] to);

  /**
   * Returns a key's committed value, or null. If this transaction has written the key, the store
   * may return either the old or the new value; the engine relies on neither. The buffer is valid
   * until the next call.
   */
  @Nullable ByteBuffer get(Space space, byte[] key);

  /**
   * Makes the transaction visible to new views. It becomes durable either before this call returns
   * or later, and the store reports that through {@link OrderedStore.Listener#durable}.
   *
   * @param sequence the sequence number of the newest engine-level commit batched into this store
   *     transaction, or the previous number if there is none. Never decreases
   */
  void commit(long sequence);

  /** Aborts the transaction unless it has been committed. */
  @Override
  void close();
}
