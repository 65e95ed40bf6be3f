package io.mooring.registry.dns;

import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.netty.channel.Channel;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Tracks the open TCP connections. When a new one exceeds the connection or memory limit, the
 * longest-idle connection is closed, so idle connections cannot lock out an active client. Confined
 * to the DNS thread.
 */
final class TcpConnections {

  /**
   * Memory charged per connection. A connection pauses at 64 KiB of unsent responses, and the last
   * response may add another 64 KiB.
   */
  static final int CONNECTION_BYTES = 128 << 10;

  private final Set<Channel> byLastUse = new LinkedHashSet<>();
  private final MemoryAccount memory;
  private final DnsMeter meter;

  TcpConnections(MemoryAccount memory, DnsMeter meter) {
    this.memory = memory;
    this.meter = meter;
  }

  /** Records that a connection has opened or sent a query. */
  @SuppressWarnings("FutureReturnValueIgnored")
  void markActive(Channel channel) {
    if (!byLastUse.remove(channel)) {
      boolean fits =
          byLastUse.size() < Limits.DNS_CONNECTIONS && memory.requestCapacity(CONNECTION_BYTES);
      if (!fits && !byLastUse.isEmpty()) {
        Channel idlest = byLastUse.iterator().next();
        onClosed(idlest);
        idlest.close();
      }
      memory.acquire(CONNECTION_BYTES);
    }
    byLastUse.add(channel);
    meter.connections = byLastUse.size();
  }

  void onClosed(Channel channel) {
    if (byLastUse.remove(channel)) {
      memory.release(CONNECTION_BYTES);
    }
    meter.connections = byLastUse.size();
  }
}
