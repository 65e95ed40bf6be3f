package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.storage.tree.TreeEditor;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory ordered store for tests and simulators that behaves like one on disk. When the store
 * is abandoned, durable transactions survive in its {@link Disk} and all others are lost. Commits
 * become durable immediately or, if the store is {@code lazy}, at the next {@link #startFlush} or
 * {@link #sync}.
 */
public final class HeapStore implements OrderedStore {

  /** The durable data, which outlives the store. */
  public static final class Disk {
    volatile Map<Space, PersistentTree<byte[]>> durable = emptySpaces();

    /** Returns an independent copy of the data that is currently durable. */
    public Disk copy() {
      Disk copy = new Disk();
      copy.durable = durable;
      return copy;
    }
  }

  private static Map<Space, PersistentTree<byte[]>> emptySpaces() {
    Map<Space, PersistentTree<byte[]>> spaces = new EnumMap<>(Space.class);
    for (Space space : Space.values()) {
      spaces.put(space, PersistentTree.empty());
    }
    return spaces;
  }

  private static PersistentTree<byte[]> tree(
      Map<Space, PersistentTree<byte[]>> spaces, Space space) {
    return Objects.requireNonNull(spaces.get(space));
  }

  private final Disk disk;
  private final boolean lazy;
  private volatile Map<Space, PersistentTree<byte[]>> committed;
  private volatile boolean closed;
  private @Nullable Listener listener;
  private long committedSequence;

  private volatile @Nullable EngineException commitFault;

  /** If set, this task runs once, just before the next view is opened. */
  final AtomicReference<@Nullable Runnable> beforeView = new AtomicReference<>();

  /**
   * Opens a store on the given disk. If {@code lazy} is true, commits are durable only after a
   * flush.
   */
  public HeapStore(Disk disk, boolean lazy) {
    this.disk = disk;
    this.lazy = lazy;
    committed = disk.durable;
  }

  /**
   * Makes all subsequent commits throw the given exception, as a failed disk would. Pass null to
   * let them succeed again. May be called on any thread.
   */
  public void failCommits(@Nullable EngineException fault) {
    commitFault = fault;
  }

  @Override
  public void listen(Listener newListener) {
    listener = newListener;
  }

  @Override
  public synchronized void startFlush() {
    disk.durable = committed;
    Listener current = listener;
    if (current != null) {
      current.durable(committedSequence);
    }
  }

  @Override
  public void sync() {
    startFlush();
  }

  @Override
  public void compact() {
    // Deleted rows take no space.
  }

  @Override
  public Sizes sizes() {
    return new Sizes(0, 0, 0, 0);
  }

  @Override
  public void close() {
    closed = true;
  }

  private void checkOpen() {
    if (closed) {
      throw new EngineException(EngineException.Kind.CLOSED, "heap store used after close", null);
    }
  }

  private synchronized void commit(Map<Space, PersistentTree<byte[]>> next, long sequence) {
    EngineException fault = commitFault;
    if (fault != null) {
      throw fault;
    }
    if (sequence < committedSequence) {
      throw new IllegalStateException(
          "sequence fell from " + committedSequence + " to " + sequence);
    }
    committed = next;
    committedSequence = sequence;
    if (!lazy) {
      startFlush();
    }
  }

  @Override
  public StoreTxn begin() {
    checkOpen();
    return new Txn(committed);
  }

  @Override
  public StoreView view() {
    checkOpen();
    Runnable task = beforeView.getAndSet(null);
    if (task != null) {
      task.run();
    }
    return new View(committed);
  }

  /** Modifies stored values without going through the engine, to simulate disk corruption. */
  void corrupt(Space space, Function<byte[], byte[]> change) {
    Map<Space, PersistentTree<byte[]>> next = new EnumMap<>(committed);
    TreeEditor<byte[]> editor = tree(committed, space).edit();
    TreeCursor<byte[]> cursor = tree(committed, space).cursor();
    while (cursor.next()) {
      editor.put(cursor.key(), change.apply(cursor.value().clone()));
    }
    next.put(space, editor.freeze());
    committed = next;
    disk.durable = next;
  }

  /** Returns the number of rows in a space. */
  long size(Space space) {
    return tree(committed, space).size();
  }

  private final class Txn implements StoreTxn {
    private final Map<Space, PersistentTree<byte[]>> start;
    private final Map<Space, TreeEditor<byte[]>> edits = new EnumMap<>(Space.class);

    Txn(Map<Space, PersistentTree<byte[]>> start) {
      this.start = start;
    }

    private TreeEditor<byte[]> edit(Space space) {
      return edits.computeIfAbsent(space, wanted -> tree(start, wanted).edit());
    }

    @Override
    public void put(Space space, byte[] key, ByteBuffer value) {
      if (!value.isDirect() || (space.shortKeys() && key.length > Space.SHORT_KEY_BYTES)) {
        throw new IllegalArgumentException("a store need not take this");
      }
      byte[] bytes = new byte[value.remaining()];
      value.get(bytes);
      edit(space).put(key.clone(), bytes);
    }

    @Override
    public void append(Space space, byte[] key, ByteBuffer value) {
      TreeEditor<byte[]> editor = edit(space);
      if (editor.count(key, null) > 0) {
        throw new IllegalArgumentException("not above every key of the space");
      }
      put(space, key, value);
    }

    @Override
    public void delete(Space space, byte[] key) {
      edit(space).remove(key);
    }

    @Override
    public void deleteRange(Space space, byte[] from, byte[] to) {
      if (!space.shortKeys()) {
        throw new IllegalArgumentException("ranges are deleted in spaces of short keys only");
      }
      TreeCursor<byte[]> cursor = tree(start, space).cursor(from, to);
      while (cursor.next()) {
        edit(space).remove(cursor.key());
      }
    }

    /** Ignores this transaction's own writes, because the engine must not rely on seeing them. */
    @Override
    public @Nullable ByteBuffer get(Space space, byte[] key) {
      byte[] value = tree(start, space).get(key);
      return value == null ? null : ByteBuffer.wrap(value).asReadOnlyBuffer();
    }

    @Override
    public void commit(long sequence) {
      Map<Space, PersistentTree<byte[]>> next = new EnumMap<>(start);
      edits.forEach((space, editor) -> next.put(space, editor.freeze()));
      HeapStore.this.commit(next, sequence);
    }

    @Override
    public void close() {
      edits.clear();
    }
  }

  private final class View implements StoreView {
    private final Map<Space, PersistentTree<byte[]>> spaces;
    private byte[] borrowed = {};

    View(Map<Space, PersistentTree<byte[]>> spaces) {
      this.spaces = spaces;
    }

    @Override
    public @Nullable ByteBuffer get(Space space, byte[] key) {
      checkOpen();
      // Overwrite the previous call's buffer, so that tests detect code that still uses it.
      Arrays.fill(borrowed, (byte) 0x55);
      byte[] value = tree(spaces, space).get(key);
      if (value == null) {
        return null;
      }
      borrowed = value.clone();
      return ByteBuffer.wrap(borrowed).asReadOnlyBuffer();
    }

    @Override
    public StoreCursor cursor(Space space) {
      checkOpen();
      return new Cursor(tree(spaces, space));
    }

    @Override
    public void close() {
      Arrays.fill(borrowed, (byte) 0x55);
    }
  }

  private static final class Cursor implements StoreCursor {
    private final PersistentTree<byte[]> tree;
    private @Nullable TreeCursor<byte[]> cursor;
    private byte[] key = {};
    private byte[] value = {};

    Cursor(PersistentTree<byte[]> tree) {
      this.tree = tree;
    }

    @Override
    public boolean seek(byte[] from) {
      cursor = tree.cursor(from, null);
      return next();
    }

    @Override
    public boolean next() {
      TreeCursor<byte[]> walk = cursor;
      if (walk == null) {
        walk = tree.cursor();
        cursor = walk;
      }
      Arrays.fill(key, (byte) 0x55);
      Arrays.fill(value, (byte) 0x55);
      if (!walk.next()) {
        return false;
      }
      key = walk.key().clone();
      value = walk.value().clone();
      return true;
    }

    @Override
    public ByteBuffer key() {
      return ByteBuffer.wrap(key).asReadOnlyBuffer();
    }

    @Override
    public ByteBuffer value() {
      return ByteBuffer.wrap(value).asReadOnlyBuffer();
    }

    @Override
    public void close() {
      cursor = null;
    }
  }
}
