package io.mooring.registry.dns;

import it.unimi.dsi.fastutil.HashCommon;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Limits the rate of UDP responses per address, because a query's source can be spoofed to flood a
 * third party. An address may burst up to one second's quota.
 *
 * <p>The table has a fixed size, so spoofed sources cannot exhaust memory. Addresses that hash to
 * the same slot share a limit, and the seed keeps outsiders from predicting which ones do. Confined
 * to the DNS thread.
 */
final class ResponseRateLimiter {

  private static final int SLOTS = 1 << 14;
  private static final long BURST_NS = TimeUnit.SECONDS.toNanos(1);

  /** For each slot, the time up to which past responses have consumed its quota. */
  private final long[] usedUntilNs = new long[SLOTS];

  private final long intervalNs;
  private final long seed;

  /**
   * Creates a limiter in which every address has its full quota.
   *
   * @param perSecond 0 for no limit
   */
  ResponseRateLimiter(int perSecond, long seed, long nowNs) {
    this.intervalNs = perSecond == 0 ? 0 : BURST_NS / perSecond;
    this.seed = seed;
    Arrays.fill(usedUntilNs, nowNs);
  }

  /** Returns whether a response may be sent to the address, and counts it if so. */
  boolean tryAcquire(InetAddress address, long nowNs) {
    int slot = (int) HashCommon.murmurHash3(network(address) ^ seed) & (SLOTS - 1);
    long aheadNs = Math.max(0, usedUntilNs[slot] - nowNs) + intervalNs;
    if (aheadNs > BURST_NS) {
      return false;
    }
    usedUntilNs[slot] = nowNs + aheadNs;
    return true;
  }

  /**
   * Returns the IPv4 address or the IPv6 /64 prefix, because one IPv6 host often owns a whole /64.
   */
  private static long network(InetAddress address) {
    ByteBuffer bytes = ByteBuffer.wrap(address.getAddress());
    return bytes.remaining() == Integer.BYTES ? bytes.getInt() : bytes.getLong();
  }
}
