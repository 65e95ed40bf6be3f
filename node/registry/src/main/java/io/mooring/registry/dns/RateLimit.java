package io.mooring.registry.dns;

import it.unimi.dsi.fastutil.HashCommon;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Limits the datagrams sent to one address, since the source of a query can be forged to flood a
 * third party with responses. An address may use a second's worth at once.
 *
 * <p>The table has a fixed size, so forged sources cannot exhaust memory. Addresses with the same
 * hash share their limit; the seed keeps others from knowing which. One thread.
 */
final class RateLimit {

  private static final int SLOTS = 1 << 14;
  private static final long BURST_NS = TimeUnit.SECONDS.toNanos(1);

  /** For each slot, the time until which its responses so far have used up the rate. */
  private final long[] usedUntilNs = new long[SLOTS];

  private final long intervalNs;
  private final long seed;

  /**
   * Creates a limit that no address has used yet.
   *
   * @param perSecond 0 for no limit
   */
  RateLimit(int perSecond, long seed, long nowNs) {
    this.intervalNs = perSecond == 0 ? 0 : BURST_NS / perSecond;
    this.seed = seed;
    Arrays.fill(usedUntilNs, nowNs);
  }

  /** Returns whether the address may get a response, and if so counts it. */
  boolean admits(InetAddress address, long nowNs) {
    int slot = (int) HashCommon.murmurHash3(network(address) ^ seed) & (SLOTS - 1);
    long aheadNs = Math.max(0, usedUntilNs[slot] - nowNs) + intervalNs;
    if (aheadNs > BURST_NS) {
      return false;
    }
    usedUntilNs[slot] = nowNs + aheadNs;
    return true;
  }

  /** With IPv6 one host commonly has a whole /64. */
  private static long network(InetAddress address) {
    ByteBuffer bytes = ByteBuffer.wrap(address.getAddress());
    return bytes.remaining() == Integer.BYTES ? bytes.getInt() : bytes.getLong();
  }
}
