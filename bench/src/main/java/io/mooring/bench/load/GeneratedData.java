package io.mooring.bench.load;

import io.mooring.bench.support.Text;
import io.mooring.loadclient.EurekaRecords;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * A data set generated from a fixed seed.
 *
 * <p>Each key is {@code bench/} followed by ten digits, so consecutive numbers are adjacent in the
 * store. Each value starts with the digits of its key, which lets responses be verified. The rest
 * is sliced from a precomputed pool, because generating values would slow down the load generator.
 */
public final class GeneratedData implements Dataset {

  /** The kind of values. */
  public enum Values {
    /** Incompressible bytes. */
    RANDOM(256),
    /** JSON records of registry instances. */
    RECORDS(DIGITS + EurekaRecords.BYTES);

    private final int defaultBytes;

    Values(int defaultBytes) {
      this.defaultBytes = defaultBytes;
    }

    /** Returns the default value size. */
    public int defaultBytes() {
      return defaultBytes;
    }
  }

  static final int DIGITS = 10;
  static final int KEY_BYTES = KeySpace.PREFIX.length() + DIGITS;

  private static final byte[] PREFIX = KeySpace.PREFIX.getBytes(StandardCharsets.US_ASCII);

  /**
   * Large enough that the values in one storage block don't overlap in the pool, which would make
   * the block compressible.
   */
  private static final int POOL_BYTES = 2 << 20;

  private final int count;
  private final int valueBytes;
  private final Values values;
  private final byte[] pool;

  /** Values start at pool offsets that are multiples of this. */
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
      EurekaRecords.fill(pool, random);
      alignment = EurekaRecords.BYTES;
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

  /**
   * Writes the key with this number, which takes {@link #KEY_BYTES} bytes and need not be in the
   * data set.
   */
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
  public boolean isCorrect(
      int index, byte[] reply, int keyAt, int keyBytes, int valueAt, int valueBytes) {
    if (keyBytes != KEY_BYTES || valueBytes != this.valueBytes) {
      return false;
    }
    int digitsAt = keyAt + PREFIX.length;
    return Arrays.equals(reply, digitsAt, digitsAt + DIGITS, reply, valueAt, valueAt + DIGITS);
  }
}
