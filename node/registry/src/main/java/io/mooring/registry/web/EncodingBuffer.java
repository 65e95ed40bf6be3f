package io.mooring.registry.web;

import io.mooring.base.BackPressure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Accumulates encoded output whose size depends on stored data, such as the instance list of a
 * large service, and charges it to the {@link HttpMemory} until it is closed. This matters because
 * all reader threads may be encoding concurrently, and a growing array or a joined string would use
 * several times the size of the result.
 *
 * <p>Methods throw "too many requests" when the budget is exhausted. Not thread-safe.
 */
public final class EncodingBuffer implements AutoCloseable {

  private static final int FIRST_PART_BYTES = 1 << 10;
  private static final int MAX_PART_BYTES = 64 << 10;

  private final HttpMemory.Reservation reservation;
  private final List<byte[]> fullParts = new ArrayList<>();
  private byte[] part = new byte[0];
  private int partOffset;
  private long sizeBytes;

  public EncodingBuffer(HttpMemory budget) {
    this.reservation = budget.open();
  }

  public boolean isEmpty() {
    return sizeBytes == 0;
  }

  public EncodingBuffer append(byte[] bytes) {
    for (int copied = 0; copied < bytes.length; ) {
      if (partOffset == part.length) {
        beginPart();
      }
      int length = Math.min(bytes.length - copied, part.length - partOffset);
      System.arraycopy(bytes, copied, part, partOffset, length);
      partOffset += length;
      copied += length;
    }
    sizeBytes += bytes.length;
    return this;
  }

  private void beginPart() {
    int length = Math.clamp(2L * part.length, FIRST_PART_BYTES, MAX_PART_BYTES);
    reserve(length);
    if (part.length > 0) {
      fullParts.add(part);
    }
    part = new byte[length];
    partOffset = 0;
  }

  /** Returns the content as a response body, copying only the last part. */
  public List<byte[]> toParts() {
    List<byte[]> parts = new ArrayList<>(fullParts);
    parts.add(Arrays.copyOf(part, partOffset));
    return parts;
  }

  /** Returns the content as one array, which temporarily doubles the memory usage. */
  public byte[] toBytes() {
    reserve(sizeBytes);
    byte[] all = new byte[Math.toIntExact(sizeBytes)];
    int offset = 0;
    for (byte[] next : toParts()) {
      System.arraycopy(next, 0, all, offset, next.length);
      offset += next.length;
    }
    return all;
  }

  private void reserve(long bytes) {
    if (!reservation.tryReserve(bytes)) {
      throw BackPressure.Reason.HTTP_MEMORY.exception();
    }
  }

  /** Releases the reservation. From now on, the response or the cache accounts for the result. */
  @Override
  public void close() {
    reservation.close();
  }
}
