package io.mooring.bench.load;

import io.mooring.bench.support.Text;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * Keys and values that follow from a fixed seed.
 *
 * <p>Keys are {@code bench/} and a number of ten digits, so that neighbours in number are
 * neighbours in the store. Every value begins with the digits of its key, by which a reply is
 * checked. The rest is cut from a pool, since making values would cost the load generator its time.
 */
public final class GeneratedData implements Dataset {

  /** What the values consist of. */
  public enum Values {
    /** Bytes that no engine can compress. */
    RANDOM(256),
    /** The JSON of a registry's instances. */
    RECORDS(DIGITS + Records.BYTES);

    private final int usualBytes;

    Values(int usualBytes) {
      this.usualBytes = usualBytes;
    }

    /** Returns the size of a value unless another is asked for. */
    public int usualBytes() {
      return usualBytes;
    }
  }

  static final int DIGITS = 10;
  static final int KEY_BYTES = KeySpace.PREFIX.length() + DIGITS;

  private static final byte[] PREFIX = KeySpace.PREFIX.getBytes(StandardCharsets.US_ASCII);

  /** Values in one block of a store must not overlap in the pool, or the block would compress. */
  private static final int POOL_BYTES = 2 << 20;

  private final int count;
  private final int valueBytes;
  private final Values values;
  private final byte[] pool;

  /** A value starts at a multiple of this in the pool. */
  private final int alignment;

  /**
   * Creates the data.
   *
   * @param valueBytes the size of every value, at least {@value #DIGITS}
   */
  public GeneratedData(int count, int valueBytes, Values values) {
    this.count = count;
    this.valueBytes = valueBytes;
    this.values = values;
    this.pool = new byte[POOL_BYTES + valueBytes];
    SplittableRandom random = new SplittableRandom(20);
    if (values == Values.RECORDS) {
      Records.fill(pool, random);
      alignment = Records.BYTES;
    } else {
      random.nextBytes(pool);
      alignment = 1;
    }
  }

  @Override
  public int count() {
    return count;
  }

  @Override
  public long totalBytes() {
    return (long) count * largestBytes();
  }

  @Override
  public int largestBytes() {
    return KEY_BYTES + valueBytes;
  }

  @Override
  public String describe() {
    return Text.format(
        "%,d keys with %s of %,d bytes",
        count, values == Values.RECORDS ? "records" : "random values", valueBytes);
  }

  @Override
  public int keyBytes(int index) {
    return KEY_BYTES;
  }

  @Override
  public void writeKey(ByteBuf out, int index) {
    writeNumberedKey(out, index);
  }

  /** Writes the {@link #KEY_BYTES} of the key with any number. */
  static void writeNumberedKey(ByteBuf out, int number) {
    out.writeBytes(PREFIX);
    writeDigits(out, number);
  }

  static void writeDigits(ByteBuf out, int number) {
    out.writeZero(DIGITS);
    setDigits(out, out.writerIndex() - DIGITS, number);
  }

  static void setDigits(ByteBuf out, int start, int number) {
    int rest = number;
    for (int i = DIGITS - 1; i >= 0; i--) {
      out.setByte(start + i, '0' + rest % 10);
      rest /= 10;
    }
  }

  @Override
  public int valueBytes(int index) {
    return valueBytes;
  }

  @Override
  public void writeValue(ByteBuf out, int index, long random) {
    writeDigits(out, index);
    int from = (int) (random >>> 20 & POOL_BYTES - 1);
    out.writeBytes(pool, from - from % alignment, valueBytes - DIGITS);
  }

  @Override
  public boolean isRight(
      int index, byte[] reply, int keyAt, int keyBytes, int valueAt, int valueBytes) {
    if (keyBytes != KEY_BYTES || valueBytes != this.valueBytes) {
      return false;
    }
    int digitsAt = keyAt + PREFIX.length;
    return Arrays.equals(reply, digitsAt, digitsAt + DIGITS, reply, valueAt, valueAt + DIGITS);
  }
}
