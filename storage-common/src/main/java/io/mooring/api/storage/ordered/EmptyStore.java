package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link OrderedStore#empty}. It has no state, so it serves as its own view and cursor.
 */
final class EmptyStore implements OrderedStore, StoreView, StoreCursor {

  @Override
  public void listen(Listener listener) {}

  @Override
  public StoreTxn begin() {
    throw new IllegalStateException("the store is read-only");
  }

  @Override
  public StoreView view() {
    return this;
  }

  @Override
  public void startFlush() {}

  @Override
  public void sync() {}

  @Override
  public Sizes sizes() {
    return new Sizes(0, 0, 0, 0);
  }

  @Override
  public void compact() {}

  @Override
  public @Nullable ByteBuffer get(Space space, byte[] key) {
    return null;
  }

  @Override
  public StoreCursor cursor(Space space) {
    return this;
  }

  @Override
  public boolean seek(byte[] from) {
    return false;
  }

  @Override
  public boolean next() {
    return false;
  }

  @Override
  public ByteBuffer key() {
    throw new IllegalStateException("no current row");
  }

  @Override
  public ByteBuffer value() {
    throw new IllegalStateException("no current row");
  }

  @Override
  public void close() {}
}
