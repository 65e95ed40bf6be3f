package com.example.mvstore;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import io.mooring.api.storage.ordered.OrderedStore;
import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreTxn;
import io.mooring.api.storage.ordered.StoreView;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.h2.mvstore.DataUtils;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.MVStoreException;
import org.h2.mvstore.RootReference;
import org.h2.mvstore.type.ByteArrayDataType;

/**
 * One file with a map for each {@link Space}. The maps copy on write, so a view is just their roots
 * after a commit. Each commit is synced before it returns.
 */
final class MvStore implements OrderedStore {

  /** Each commit also rewrites so many bytes from the emptiest parts of the file. */
  private static final int REWRITE_BYTES = 256 << 10;

  private static final int TARGET_FILL_PERCENT = 50;

  /** MVStore waits 45 s before it reuses space, for disks that were not synced. This one is. */
  private static final int RETENTION_MS = 1_000;

  private final Path file;
  private final MVStore store;
  private final Map<Space, MVMap<byte[], byte[]>> maps = new EnumMap<>(Space.class);

  private Map<Space, RootReference<byte[], byte[]>> roots; // guarded by this
  private volatile Sizes sizes;
  private volatile boolean closed;
  private Listener listener;

  private MvStore(Path file, MVStore store) {
    this.file = file;
    this.store = store;
    store.setRetentionTime(RETENTION_MS);
    for (Space space : Space.values()) {
      MVMap.Builder<byte[], byte[]> map = new MVMap.Builder<>();
      map.keyType(new KeyType()).valueType(ByteArrayDataType.INSTANCE);
      maps.put(space, store.openMap(space.storedName(), map));
    }
    write();
  }

  static MvStore open(Path directory, long cacheBytes, boolean compress) {
    Path file = directory.resolve("store.mv");
    MVStore.Builder builder =
        new MVStore.Builder()
            .fileName(file.toString())
            .cacheSize((int) Math.max(1, cacheBytes >> 20))
            .autoCommitDisabled()
            .autoCommitBufferSize(0); // or a large transaction would be stored in parts
    if (compress) {
      builder.compress();
    }
    try {
      return new MvStore(file, builder.open());
    } catch (MVStoreException e) {
      throw fault(file, e);
    }
  }

  @Override
  public void listen(Listener listener) {
    this.listener = listener;
  }

  @Override
  public StoreTxn begin() {
    return call(() -> new Transaction(this));
  }

  @Override
  public synchronized StoreView view() {
    return call(
        () -> {
          // Keeps the pages of these roots in the file until the view is closed.
          MVStore.TxCounter usage = store.registerVersionUsage();
          return new View(this, roots, () -> store.deregisterVersionUsage(usage));
        });
  }

  MVMap<byte[], byte[]> map(Space space) {
    return maps.get(space);
  }

  void commit(List<Runnable> changes, long sequence) {
    call(
        () -> {
          store.compact(TARGET_FILL_PERCENT, REWRITE_BYTES);
          changes.forEach(Runnable::run);
          write();
          return null;
        });
    listener.durable(sequence);
  }

  private void write() {
    synchronized (this) {
      store.commit();
      roots = new EnumMap<>(Space.class);
      maps.forEach((space, map) -> roots.put(space, map.flushAndGetRoot()));
    }
    store.sync();
    long fileBytes = store.getFileStore().size();
    sizes = new Sizes(fileBytes, fileBytes * store.getFillRate() / 100, 0, 0);
  }

  @Override
  public void startFlush() {} // commits are durable when they return

  @Override
  public void sync() {}

  @Override
  public void compact() {} // commits do it, bit by bit

  @Override
  public Sizes sizes() {
    return sizes;
  }

  @Override
  public void close() {
    closed = true;
    store.closeImmediately(); // nothing is left to write
  }

  /** Runs an operation of MVStore, and reports its faults as the SPI asks. */
  <T> T call(Supplier<T> operation) {
    if (closed) {
      throw new EngineException(Kind.CLOSED, file + " is closed", null);
    }
    try {
      return operation.get();
    } catch (MVStoreException e) {
      throw fault(file, e);
    }
  }

  private static EngineException fault(Path file, MVStoreException cause) {
    Kind kind =
        switch (cause.getErrorCode()) {
          case DataUtils.ERROR_FILE_CORRUPT, DataUtils.ERROR_CHUNK_NOT_FOUND -> Kind.CORRUPT;
          case DataUtils.ERROR_UNSUPPORTED_FORMAT -> Kind.INCOMPATIBLE;
          case DataUtils.ERROR_CLOSED -> Kind.CLOSED;
          default -> Kind.IO;
        };
    return new EngineException(kind, file + ": " + cause.getMessage(), cause);
  }
}
