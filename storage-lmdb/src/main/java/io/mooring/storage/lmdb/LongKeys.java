package io.mooring.storage.lmdb;

import io.mooring.api.storage.ordered.Space;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores keys that exceed LMDB's length limit as a trie of fragments, preserving their exact order.
 *
 * <p>A key of at most {@value #MAX_PLAIN_BYTES} bytes is stored unchanged in its space. A longer
 * key is stored as its first {@value #MAX_PLAIN_BYTES} bytes followed by a zero byte, with a node
 * number as the value. The rest of the key is stored in that node in the same way. All nodes share
 * one database. Widths are in bytes.
 *
 * <pre>
 *   in the space    | key, up to 502 |                    -> value
 *                   | first 502 of the key | 0 |          -> node 8
 *   in long keys    | node 8 | rest, up to 502 |          -> value
 *                   | node 8 | next 502 | 0 |             -> node 8
 *                   | 0 8 |                               -> last allocated node number 8
 * </pre>
 *
 * <p>The order is exact because all keys in a node start with the same 502 bytes, and therefore
 * sort after the plain key that consists of exactly those bytes. Any other key that sorts after
 * that plain key differs within the first 502 bytes, so it also sorts after every key in the node.
 * The fragment with its trailing zero occupies exactly this position, and no plain key is that
 * long.
 */
final class LongKeys {

  /** Maximum length of a key or fragment that is stored unchanged. */
  static final int MAX_PLAIN_BYTES = 502;

  /** Maximum length of a key passed to LMDB, whose limit is 511. */
  static final int MAX_STORED_BYTES = Long.BYTES + MAX_PLAIN_BYTES + 1;

  /**
   * The node number that stands for the space itself. Its fragments are not prefixed with a node
   * number.
   */
  static final long ROOT = 0;

  private LongKeys() {}

  static @Nullable ByteBuffer get(NativeTxn transaction, Space space, byte[] key) {
    long node = ROOT;
    int offset = 0;
    while (key.length - offset > MAX_PLAIN_BYTES) {
      ByteBuffer next = lookUp(transaction, space, node, key, offset, true);
      if (next == null) {
        return null;
      }
      node = next.getLong();
      offset += MAX_PLAIN_BYTES;
    }
    return lookUp(transaction, space, node, key, offset, false);
  }

  static void put(NativeTxn transaction, Space space, byte[] key, ByteBuffer value) {
    long node = ROOT;
    int offset = 0;
    while (key.length - offset > MAX_PLAIN_BYTES) {
      ByteBuffer next = lookUp(transaction, space, node, key, offset, true);
      long child;
      if (next == null) {
        child = newNode(transaction);
        putChildLink(
            transaction, space, node, fragmentKey(transaction, node, key, offset, true), child);
      } else {
        child = next.getLong();
      }
      node = child;
      offset += MAX_PLAIN_BYTES;
    }
    ByteBuffer fragment = fragmentKey(transaction, node, key, offset, false);
    if (node == ROOT) {
      transaction.databases.of(space).put(transaction.txn, fragment, value);
    } else {
      transaction.databases.longKeys().put(transaction.txn, fragment, value);
    }
  }

  /** Deletes a key and any nodes that become empty. */
  static void delete(NativeTxn transaction, Space space, byte[] key) {
    List<Long> path = new ArrayList<>();
    long node = ROOT;
    int offset = 0;
    while (key.length - offset > MAX_PLAIN_BYTES) {
      path.add(node);
      ByteBuffer next = lookUp(transaction, space, node, key, offset, true);
      if (next == null) {
        return;
      }
      node = next.getLong();
      offset += MAX_PLAIN_BYTES;
    }
    remove(transaction, space, node, fragmentKey(transaction, node, key, offset, false));
    for (int i = path.size() - 1; i >= 0 && isEmpty(transaction, node); i--) {
      node = path.get(i);
      offset -= MAX_PLAIN_BYTES;
      remove(transaction, space, node, fragmentKey(transaction, node, key, offset, true));
    }
  }

  /**
   * Returns the stored key for a fragment, in a borrowed buffer.
   *
   * @param offset where the fragment starts in the key
   * @param continues whether the key continues in another node
   */
  static ByteBuffer fragmentKey(
      NativeTxn transaction, long node, byte[] key, int offset, boolean continues) {
    ByteBuffer stored = transaction.clearKeyBuffer();
    if (node != ROOT) {
      stored.putLong(node);
    }
    if (continues) {
      return stored.put(key, offset, MAX_PLAIN_BYTES).put((byte) 0).flip();
    }
    return stored.put(key, offset, key.length - offset).flip();
  }

  private static @Nullable ByteBuffer lookUp(
      NativeTxn transaction, Space space, long node, byte[] key, int offset, boolean continues) {
    ByteBuffer stored = fragmentKey(transaction, node, key, offset, continues);
    return node == ROOT
        ? transaction.databases.of(space).get(transaction.txn, stored)
        : transaction.databases.longKeys().get(transaction.txn, stored);
  }

  private static void putChildLink(
      NativeTxn transaction, Space space, long node, ByteBuffer stored, long child) {
    ByteBuffer value = transaction.encodeNumber(child);
    if (node == ROOT) {
      transaction.databases.of(space).put(transaction.txn, stored, value);
    } else {
      transaction.databases.longKeys().put(transaction.txn, stored, value);
    }
  }

  private static void remove(NativeTxn transaction, Space space, long node, ByteBuffer stored) {
    if (node == ROOT) {
      transaction.databases.of(space).delete(transaction.txn, stored);
    } else {
      transaction.databases.longKeys().delete(transaction.txn, stored);
    }
  }

  private static long newNode(NativeTxn transaction) {
    ByteBuffer counter = transaction.clearKeyBuffer().putLong(ROOT).flip();
    ByteBuffer last = transaction.databases.longKeys().get(transaction.txn, counter);
    long node = last == null ? 1 : last.getLong() + 1;
    counter.rewind();
    transaction.databases.longKeys().put(transaction.txn, counter, transaction.encodeNumber(node));
    return node;
  }

  private static boolean isEmpty(NativeTxn transaction, long node) {
    ByteBuffer first = transaction.clearKeyBuffer().putLong(node).flip();
    try (org.lmdbjava.Cursor<ByteBuffer> cursor =
        transaction.databases.longKeys().openCursor(transaction.txn)) {
      return !cursor.get(first, org.lmdbjava.GetOp.MDB_SET_RANGE)
          || cursor.key().getLong(0) != node;
    }
  }
}
