package io.mooring.fuzz;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * Damages valid inputs in the ways that decoders are known to be weak against. All that it does
 * follows from its seed.
 */
public final class Mutator {

  /** Repeating parts may make an input this much longer, which is enough to exceed most limits. */
  private static final int MAX_GROWTH = 64 << 10;

  private static final byte[][] NUMBERS = {
    {0},
    {(byte) 0x80},
    {(byte) 0xff, (byte) 0xff},
    {0x7f, (byte) 0xff, (byte) 0xff, (byte) 0xff},
    {(byte) 0xff, (byte) 0xff, (byte) 0xff, (byte) 0xff},
    {(byte) 0xff, (byte) 0xff, (byte) 0xff, (byte) 0xff, 0x07}, // the largest int32 as a varint
    {-1, -1, -1, -1, -1, -1, -1, -1, -1, 1}, // -1 as a varint
  };

  private final Random random;

  Mutator(long seed) {
    // The first numbers of a Random hardly differ between neighboring seeds.
    this.random = new Random(new SplittableRandom(seed).nextLong());
  }

  /** For choices of the test. */
  public Random random() {
    return random;
  }

  /** Returns one of some values. */
  public <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  /**
   * Returns an input with none to four kinds of damage.
   *
   * @param others inputs from which parts are spliced in
   */
  public byte[] damage(byte[] input, List<byte[]> others) {
    byte[] damaged = input.clone();
    for (int i = random.nextInt(5); i > 0; i--) {
      damaged = damageOnce(damaged, others);
    }
    return damaged;
  }

  /**
   * Returns an input that consists of parts, such as frames or lines. Some of them are missing, in
   * another order, repeated or damaged.
   */
  public byte[] damageParts(List<byte[]> parts) {
    List<byte[]> changed = new ArrayList<>(parts);
    for (int i = random.nextInt(4); i > 0; i--) {
      int at = random.nextInt(changed.size());
      switch (random.nextInt(5)) {
        case 0 -> Collections.swap(changed, at, random.nextInt(changed.size()));
        case 1 -> changed.addAll(at, Collections.nCopies(random.nextInt(50), changed.get(at)));
        case 2 -> {
          if (changed.size() > 1) {
            changed.remove(at);
          }
        }
        default -> changed.set(at, damage(changed.get(at), parts));
      }
    }
    ByteArrayOutputStream joined = new ByteArrayOutputStream();
    changed.forEach(joined::writeBytes);
    return joined.toByteArray();
  }

  private byte[] damageOnce(byte[] input, List<byte[]> others) {
    int from = random.nextInt(input.length + 1);
    int to = from + random.nextInt(input.length - from + 1);
    return switch (random.nextInt(8)) {
      case 0 -> {
        if (input.length > 0) {
          input[random.nextInt(input.length)] ^= (byte) (1 << random.nextInt(8));
        }
        yield input;
      }
      case 1 -> Arrays.copyOf(input, from);
      case 2 -> replace(input, from, to, new byte[0]);
      case 3 -> replace(input, to, to, repeated(Arrays.copyOfRange(input, from, to)));
      case 4 -> {
        byte[] noise = new byte[random.nextInt(20)];
        random.nextBytes(noise);
        yield replace(input, from, from, noise);
      }
      case 5 -> {
        byte[] other = others.isEmpty() ? input : pick(others);
        int begin = random.nextInt(other.length + 1);
        yield replace(input, from, to, Arrays.copyOfRange(other, begin, other.length));
      }
      default -> {
        byte[] number = NUMBERS[random.nextInt(NUMBERS.length)];
        yield replace(input, from, Math.min(input.length, from + number.length), number);
      }
    };
  }

  /** Repeats a part a few times, or very often. */
  private byte[] repeated(byte[] part) {
    int most = MAX_GROWTH / Math.max(1, part.length);
    int times = random.nextInt(4) > 0 ? Math.min(most, 1 + random.nextInt(4)) : most;
    byte[] all = new byte[times * part.length];
    for (int i = 0; i < times; i++) {
      System.arraycopy(part, 0, all, i * part.length, part.length);
    }
    return all;
  }

  private static byte[] replace(byte[] input, int from, int to, byte[] by) {
    byte[] out = new byte[input.length - (to - from) + by.length];
    System.arraycopy(input, 0, out, 0, from);
    System.arraycopy(by, 0, out, from, by.length);
    System.arraycopy(input, to, out, from + by.length, input.length - to);
    return out;
  }
}
