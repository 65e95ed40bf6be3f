package io.mooring.machine.hash;

import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * 64-bit digests of bytes and numbers. They detect accidental differences between members, but
 * offer no protection against an attacker. A digest of bytes concatenates two checksums, which
 * detect every change within 32 consecutive bits. A final mix spreads the checksums' bits, so that
 * a sum of digests is as strong as a single digest.
 */
public final class Digest {

  private static final long ODD_MULTIPLIER = 0x9e3779b97f4a7c15L;

  private final CRC32 first = new CRC32();
  private final CRC32C second = new CRC32C();

  public long of(byte[] bytes) {
    first.reset();
    second.reset();
    first.update(bytes);
    second.update(bytes);
    return mix((first.getValue() << 32 | second.getValue()) + ODD_MULTIPLIER * bytes.length);
  }

  /**
   * Extends a digest with another number. The function is injective in each argument, so different
   * digests stay different as long as they are extended with the same numbers.
   */
  public static long chain(long digest, long next) {
    return mix(digest + ODD_MULTIPLIER * next);
  }

  /**
   * The SplitMix64 finalizer. It is a bijection in which every input bit affects every output bit.
   */
  private static long mix(long value) {
    long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
