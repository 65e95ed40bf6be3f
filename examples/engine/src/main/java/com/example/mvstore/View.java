package com.example.mvstore;

import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreCursor;
import io.mooring.api.storage.ordered.StoreView;
import java.nio.ByteBuffer;
import java.util.Map;
import org.h2.mvstore.Cursor;
import org.h2.mvstore.RootReference;

/** The maps as one commit has left them. */
final class View implements StoreView {

  private final MvStore store;
  private final Map<Space, RootReference<byte[], byte[]>> roots;
  private Runnable release;

  View(MvStore store, Map<Space, RootReference<byte[], byte[]>> roots, Runnable release) {
    this.store = store;
    this.roots = roots;
    this.release = release;
  }

  static ByteBuffer wrap(byte[] bytes) {
    return bytes == null ? null : ByteBuffer.wrap(bytes).asReadOnlyBuffer();
  }

  @Override
  public ByteBuffer get(Space space, byte[] key) {
    return wrap(store.call(() -> store.map(space).get(roots.get(space).root, key)));
  }

  @Override
  public StoreCursor cursor(Space space) {
    return new Rows(space);
  }

  @Override
  public void close() {
    release.run();
    release = () -> {};
  }

  private final class Rows implements StoreCursor {

    private final Space space;
    private Cursor<byte[], byte[]> cursor;

    Rows(Space space) {
      this.space = space;
    }

    @Override
    public boolean seek(byte[] from) {
      cursor = store.call(() -> store.map(space).cursor(roots.get(space), from, null, false));
      return next();
    }

    @Override
    public boolean next() {
      if (cursor == null) {
        return seek(new byte[0]);
      }
      return store.call(() -> cursor.hasNext() && cursor.next() != null);
    }

    @Override
    public ByteBuffer key() {
      return wrap(cursor.getKey());
    }

    @Override
    public ByteBuffer value() {
      return wrap(cursor.getValue());
    }

    @Override
    public void close() {}
  }
}
