package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The keys and values of a benchmark.
 *
 * <p>Keys are {@code bench/} and a number of ten digits, so that neighbours in number are
 * neighbours in the store. Every value begins with the digits of its key, by which a reply is
 * checked; the rest is random, so that no engine can compress it.
 *
 * @param count how many keys are loaded before the measurement
 * @param valueBytes the size of every value, at least {@value #DIGITS}
 * @param leases how many leases are granted before the measurement
 * @param pool random bytes, longer than a value
 */
public record KeySpace(int count, int valueBytes, int leases, byte[] pool) {

  static final String PREFIX = "bench/";
  static final int DIGITS = 10;
  static final int KEY_BYTES = PREFIX.length() + DIGITS;

  private static final byte[] PREFIX_BYTES = PREFIX.getBytes(StandardCharsets.US_ASCII);

  /** Values in one block of a store must not overlap in the pool, or the block would compress. */
  private static final int POOL_BYTES = 2 << 20;

  /** A server may refuse a larger delete, or let its other clients wait for it. */
  private static final int DELETE_KEYS = 10_000;

  /** Creates a key space whose random bytes follow from a fixed seed. */
  public static KeySpace of(int count, int valueBytes, int leases) {
    byte[] pool = new byte[POOL_BYTES + valueBytes];
    new SplittableRandom(20).nextBytes(pool);
    return new KeySpace(count, valueBytes, leases, pool);
  }

  /** Returns the request that deletes all keys of a key space. */
  public static DeleteRangeRequest deleteAll() {
    return delete(PREFIX);
  }

  /** Returns small requests that together delete what {@link #deleteAll} does. */
  List<DeleteRangeRequest> deleteInParts() {
    List<DeleteRangeRequest> parts = new ArrayList<>();
    DeleteRangeRequest.Builder rest = deleteAll().toBuilder();
    for (long end = DELETE_KEYS; end < count; end += DELETE_KEYS) {
      ByteBuf key = Unpooled.buffer(KEY_BYTES);
      writeKey(key, end);
      ByteString boundary = ByteString.copyFrom(key.nioBuffer());
      parts.add(rest.clone().setRangeEnd(boundary).build());
      rest.setKey(boundary);
    }
    parts.add(rest.build());
    return parts;
  }

  /** Returns the request that deletes a prefix whose only slash is at its end. */
  static DeleteRangeRequest delete(String prefix) {
    return DeleteRangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(prefix))
        .setRangeEnd(ByteString.copyFromUtf8(prefix.replace('/', '0')))
        .build();
  }

  static void writeKey(ByteBuf out, long number) {
    out.writeBytes(PREFIX_BYTES);
    writeDigits(out, number);
  }

  static void writeDigits(ByteBuf out, long number) {
    int start = out.writerIndex();
    out.writeZero(DIGITS);
    long rest = number;
    for (int i = DIGITS - 1; i >= 0; i--) {
      out.setByte(start + i, (int) ('0' + rest % 10));
      rest /= 10;
    }
  }

  /** Writes a value for a key; the random number chooses its other bytes. */
  void writeValue(ByteBuf out, long number, long random) {
    writeDigits(out, number);
    int from = (int) (random >>> 20 & POOL_BYTES - 1);
    out.writeBytes(pool, from, valueBytes - DIGITS);
  }

  /** Whether a key and its value, both at known places of a reply, belong together. */
  boolean isRight(byte[] reply, int keyAt, int keyBytes, int valueAt, int length) {
    if (keyBytes != KEY_BYTES || length != valueBytes) {
      return false;
    }
    int digitsAt = keyAt + PREFIX_BYTES.length;
    return Arrays.equals(reply, digitsAt, digitsAt + DIGITS, reply, valueAt, valueAt + DIGITS);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KeySpace space
        && space.count == count
        && space.valueBytes == valueBytes
        && space.leases == leases
        && Arrays.equals(space.pool, pool);
  }

  @Override
  public int hashCode() {
    return 31 * count + valueBytes;
  }

  @Override
  public String toString() {
    return count + " keys with values of " + valueBytes + " bytes";
  }
}
