package io.mooring.storage.lmdb;

import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.GetOp;

/**
 * A cursor over a space. When it reaches a long key, it descends into the {@link LongKeys} trie:
 * the root cursor stays on the row that points to the first node, and a second cursor traverses the
 * nodes. The path has one level per 502 key bytes, so no method may recurse along it.
 */
final class LmdbCursor implements StoreCursor {

  /** A node on the path: its number, and the key fragment that leads to it. */
  @SuppressWarnings("ArrayRecordComponent") // never modified or compared
  private record Level(long node, byte[] fragment) {}

  private final LmdbView view;
  private final NativeTxn transaction;
  private final Cursor<ByteBuffer> rootCursor;

  /**
   * The root cursor's page, valid if {@link #pageEntered} is set. If {@link #pageAheadOfCursor} is
   * set, direct page reads have advanced past the cursor's row.
   */
  private final LeafPage page;

  private boolean pageEntered;
  private boolean pageAheadOfCursor;
  private final boolean shortKeys;
  private @Nullable Cursor<ByteBuffer> nodeCursor;
  private final List<Level> path = new ArrayList<>();
  private boolean positioned;
  private boolean exhausted;
  private boolean closed;

  LmdbCursor(LmdbView view, NativeTxn transaction, Space space) {
    this.view = view;
    this.transaction = transaction;
    shortKeys = space.shortKeys();
    rootCursor = transaction.databases.of(space).openCursor(transaction.txn);
    page = new LeafPage(transaction.databases.geometry());
  }

  @Override
  public boolean seek(byte[] from) {
    view.checkOpen();
    positioned = true;
    path.clear();
    pageEntered = false;
    pageAheadOfCursor = false;
    try {
      boolean plain = shortKeys || from.length <= LongKeys.MAX_PLAIN_BYTES;
      exhausted = !(plain ? seekPlain(from) : seekLong(from));
      return !exhausted;
    } catch (RuntimeException e) {
      throw view.error(e);
    }
  }

  private boolean seekPlain(byte[] from) {
    return advanceToCompleteKey(rootCursor.get(transaction.key(from), GetOp.MDB_SET_RANGE));
  }

  private boolean seekLong(byte[] from) {
    long node = LongKeys.ROOT;
    int offset = 0;
    while (true) {
      boolean continues = from.length - offset > LongKeys.MAX_PLAIN_BYTES;
      ByteBuffer seekKey = LongKeys.fragmentKey(transaction, node, from, offset, continues);
      int seekKeyBytes = seekKey.remaining();
      Cursor<ByteBuffer> cursor = node == LongKeys.ROOT ? rootCursor : nodeCursor();
      if (!cursor.get(seekKey, GetOp.MDB_SET_RANGE)) {
        return advanceToCompleteKey(false);
      }
      boolean exact =
          continues
              && cursor.key().remaining() == seekKeyBytes
              && cursor.key().mismatch(seekKey.rewind()) < 0;
      if (!exact) {
        return advanceToCompleteKey(true);
      }
      node = cursor.val().getLong(0);
      int end = offset + LongKeys.MAX_PLAIN_BYTES;
      path.add(new Level(node, Arrays.copyOfRange(from, offset, end)));
      offset = end;
    }
  }

  @Override
  public boolean next() {
    view.checkOpen();
    if (exhausted) {
      return false;
    }
    try {
      if (!positioned) {
        positioned = true;
        exhausted = !advanceToCompleteKey(rootCursor.first());
      } else {
        exhausted = !advanceToCompleteKey(path.isEmpty() ? nextInRoot() : nodeCursor().next());
      }
      return !exhausted;
    } catch (RuntimeException e) {
      throw view.error(e);
    }
  }

  /**
   * Moves to the next root row, reading it from the current page if possible and using the cursor
   * otherwise.
   */
  private boolean nextInRoot() {
    if (!pageEntered) {
      page.enter(rootCursor.key(), rootCursor.val());
      pageEntered = true;
    }
    if (page.next()) {
      pageAheadOfCursor = true;
      return true;
    }
    syncRootCursor();
    boolean hasRow = rootCursor.next();
    if (hasRow) {
      page.enter(rootCursor.key(), rootCursor.val());
    }
    return hasRow;
  }

  /** Moves the root cursor to the current row, if direct page reads have advanced past it. */
  private void syncRootCursor() {
    if (pageAheadOfCursor) {
      pageAheadOfCursor = false;
      ByteBuffer currentKey = transaction.clearKeyBuffer().put(page.key()).flip();
      if (!rootCursor.get(currentKey, GetOp.MDB_SET_RANGE)) {
        throw LmdbErrors.corrupt("a row read from a leaf page cannot be found by its key");
      }
    }
  }

  /**
   * Advances to the first row that completes a key, descending into each node that a row points to
   * and ascending from each node that is exhausted.
   *
   * @param moved whether the current level's cursor has found a row
   * @return false at the end of the space
   */
  private boolean advanceToCompleteKey(boolean moved) {
    boolean hasRow = moved;
    while (true) {
      if (path.isEmpty()) {
        if (!hasRow || shortKeys || rootKey().remaining() <= LongKeys.MAX_PLAIN_BYTES) {
          return hasRow;
        }
        syncRootCursor();
        hasRow = enterNode(rootCursor, 0);
      } else if (!hasRow || nodeCursor().key().getLong(0) != currentNode()) {
        hasRow = leaveNode();
      } else if (nodeCursor().key().remaining() > Long.BYTES + LongKeys.MAX_PLAIN_BYTES) {
        hasRow = enterNode(nodeCursor(), Long.BYTES);
      } else {
        return true;
      }
    }
  }

  private ByteBuffer rootKey() {
    return pageAheadOfCursor ? page.key() : rootCursor.key();
  }

  private long currentNode() {
    return path.getLast().node();
  }

  /**
   * Descends to the first row of the node that a cursor's row points to. Returns false if there is
   * no row.
   */
  private boolean enterNode(Cursor<ByteBuffer> cursor, int fragmentOffset) {
    byte[] fragment = new byte[LongKeys.MAX_PLAIN_BYTES];
    cursor.key().get(fragmentOffset, fragment);
    long node = cursor.val().getLong(0);
    if (!path.isEmpty() && node <= currentNode()) { // possible cycle: child numbers must increase
      throw LmdbErrors.corrupt("cycle in the long key trie at node " + node);
    }
    path.add(new Level(node, fragment));
    return nodeCursor().get(transaction.clearKeyBuffer().putLong(node).flip(), GetOp.MDB_SET_RANGE);
  }

  /**
   * Ascends to the row after the one that pointed to the current node. Returns false if there is no
   * row.
   */
  private boolean leaveNode() {
    Level exited = path.removeLast();
    if (path.isEmpty()) {
      return nextInRoot();
    }
    ByteBuffer row =
        transaction
            .clearKeyBuffer()
            .putLong(currentNode())
            .put(exited.fragment())
            .put((byte) 0)
            .flip();
    return nodeCursor().get(row, GetOp.MDB_SET_RANGE) && nodeCursor().next();
  }

  private Cursor<ByteBuffer> nodeCursor() {
    Cursor<ByteBuffer> cursor = nodeCursor;
    if (cursor == null) {
      cursor = transaction.databases.longKeys().openCursor(transaction.txn);
      nodeCursor = cursor;
    }
    return cursor;
  }

  @Override
  public ByteBuffer key() {
    if (path.isEmpty()) {
      return rootKey();
    }
    ByteBuffer last = nodeCursor().key();
    int lastBytes = last.remaining() - Long.BYTES;
    byte[] key = new byte[path.size() * LongKeys.MAX_PLAIN_BYTES + lastBytes];
    int offset = 0;
    for (Level level : path) {
      System.arraycopy(level.fragment(), 0, key, offset, LongKeys.MAX_PLAIN_BYTES);
      offset += LongKeys.MAX_PLAIN_BYTES;
    }
    last.get(Long.BYTES, key, offset, lastBytes);
    return ByteBuffer.wrap(key);
  }

  @Override
  public ByteBuffer value() {
    if (!path.isEmpty()) {
      return nodeCursor().val();
    }
    return pageAheadOfCursor ? page.value() : rootCursor.val();
  }

  /** Frees the native cursors. The view calls this for cursors that are still open. */
  void release() {
    if (!closed) {
      closed = true;
      rootCursor.close();
      Cursor<ByteBuffer> cursor = nodeCursor;
      if (cursor != null) {
        cursor.close();
      }
    }
  }

  @Override
  public void close() {
    if (!closed) {
      release();
      view.onCursorClosed(this);
    }
  }
}
