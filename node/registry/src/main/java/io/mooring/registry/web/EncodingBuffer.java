package io.mooring.registry.web;

import io.mooring.base.BackPressure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Collects an encoding whose size the stored data decides, such as the list of a large service, and
 * counts it against the {@link HttpMemory} until it is closed. Every reader thread may be at such
 * work at once, and a growing array or a joined string takes several times the result.
 *
 * <p>Its methods throw "too many requests" when the budget is used up. One thread at a time.
 */
public final class EncodingBuffer implements AutoCloseable {

  private static final int FIRST_PART_BYTES = 1 << 10;
  private static final int MAX_PART_BYTES = 64 << 10;

  private final HttpMemory.Reservation reservation;
  private final List<byte[]> fullParts = new ArrayList<>();
  private byte[] part = new byte[0];
  private int usedOfPart;
  private long sizeBytes;

  public EncodingBuffer(HttpMemory budget) {
    this.reservation = budget.open();
  }

  public boolean isEmpty() {
    return sizeBytes == 0;
  }

  public EncodingBuffer append(byte[] bytes) {
    for (int copied = 0; copied < bytes.length; ) {
      if (usedOfPart == part.length) {
        beginPart();
      }
      int length = Math.min(bytes.length - copied, part.length - usedOfPart);
      System.arraycopy(bytes, copied, part, usedOfPart, length);
      usedOfPart += length;
      copied += length;
    }
    sizeBytes += bytes.length;
    return this;
  }

  private void beginPart() {
    int length = Math.min(MAX_PART_BYTES, Math.max(FIRST_PART_BYTES, 2 * part.length));
    reserve(length);
    if (part.length > 0) {
      fullParts.add(part);
    }
    part = new byte[length];
    usedOfPart = 0;
  }

  /** Returns the content as the body of a reply, without copying more than its last part. */
  public List<byte[]> toParts() {
    List<byte[]> parts = new ArrayList<>(fullParts);
    parts.add(Arrays.copyOf(part, usedOfPart));
    return parts;
  }

  /** Returns the content in one array, which takes twice the memory for a moment. */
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

  /** Returns its share of the budget. The reply or the cache counts the result from now on. */
  @Override
  public void close() {
    reservation.close();
  }
}
