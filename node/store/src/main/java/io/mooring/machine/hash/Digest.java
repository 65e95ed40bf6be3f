package io.mooring.machine.hash;

import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * 64-bit digests of bytes and numbers. They detect accidental differences between members, and are
 * no protection against an attacker. Two checksums side by side detect every change of up to 32
 * neighbouring bits. The final mix spreads their bits, so that sums of digests are as good as
 * single digests.
 */
public final class Digest {

  private static final long ODD = 0x9e3779b97f4a7c15L;

  private final CRC32 first = new CRC32();
  private final CRC32C second = new CRC32C();

  /** Returns the digest of bytes. */
  public long of(byte[] bytes) {
    first.reset();
    second.reset();
    first.update(bytes);
    second.update(bytes);
    return mix((first.getValue() << 32 | second.getValue()) + ODD * bytes.length);
  }

  /**
   * Continues a digest with another number. This is one to one in each argument: different digests
   * stay different as long as the numbers that follow are equal.
   */
  public static long chain(long digest, long next) {
    return mix(digest + ODD * next);
  }

  /** The final mix of SplitMix64: one to one, and every input bit influences every output bit. */
  private static long mix(long value) {
    long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
