package io.mooring.storage.lmdb;

import io.mooring.api.storage.ordered.Space;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Comparator;
import jnr.ffi.Pointer;
import org.lmdbjava.BufferProxy;
import org.lmdbjava.ByteBufferProxy;
import org.lmdbjava.DbiFlagSet;

/**
 * Passes direct buffers to and from LMDB without using JDK internals, for processes started without
 * {@code --add-opens java.base/java.nio=ALL-UNNAMED}. It allocates a buffer object per row, whereas
 * lmdbjava's own proxy reuses one.
 *
 * <pre>
 *   MDB_val:  | size 8 | address 8 |
 * </pre>
 */
final class PortableProxy extends BufferProxy<ByteBuffer> {

  private static final ByteBuffer EMPTY_BUFFER = ByteBuffer.allocateDirect(0);

  /** Returns the fastest proxy available in this process. */
  static BufferProxy<ByteBuffer> best() {
    return nioIsOpen() ? ByteBufferProxy.PROXY_OPTIMAL : new PortableProxy();
  }

  private static boolean nioIsOpen() {
    Module base = Object.class.getModule();
    Module library = BufferProxy.class.getModule();
    return base.isOpen("java.nio", library) && base.isExported("sun.nio.ch", library);
  }

  @Override
  protected ByteBuffer allocate() {
    return EMPTY_BUFFER;
  }

  @Override
  protected void deallocate(ByteBuffer buffer) {
    // Nothing was allocated.
  }

  @Override
  protected byte[] getBytes(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    return bytes;
  }

  @Override
  public Comparator<ByteBuffer> getComparator(DbiFlagSet flags) {
    return Space::compareKeys;
  }

  @Override
  protected boolean containsPrefix(ByteBuffer buffer, ByteBuffer prefix) {
    throw new UnsupportedOperationException("the engine doesn't use lmdbjava's prefix iteration");
  }

  @Override
  protected ByteBuffer prefixSuccessor(ByteBuffer prefix) {
    throw new UnsupportedOperationException("the engine doesn't use lmdbjava's prefix iteration");
  }

  @Override
  protected Pointer in(ByteBuffer buffer, Pointer value) {
    return in(buffer, buffer.remaining(), value);
  }

  @Override
  protected Pointer in(ByteBuffer buffer, int size, Pointer value) {
    value.putLong(0, size);
    value.putAddress(Long.BYTES, MemorySegment.ofBuffer(buffer).address());
    return value;
  }

  @Override
  @SuppressWarnings("restricted") // LMDB's binding already needs native access
  protected ByteBuffer out(ByteBuffer buffer, Pointer value) {
    long size = value.getLong(0);
    long address = value.getAddress(Long.BYTES);
    return size == 0
        ? EMPTY_BUFFER
        : MemorySegment.ofAddress(address).reinterpret(size).asByteBuffer();
  }
}
