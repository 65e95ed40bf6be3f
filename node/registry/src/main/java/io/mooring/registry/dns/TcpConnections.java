package io.mooring.registry.dns;

import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.netty.channel.Channel;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The open connections. One too many, by their number or their memory, closes that which has been
 * idle for longest, so that idle connections cannot lock out a client that has a query. One thread.
 */
final class TcpConnections {

  /** A connection stops at 64 KiB of unsent responses, and the last one may be as large. */
  static final int CONNECTION_BYTES = 128 << 10;

  private final Set<Channel> byLastUse = new LinkedHashSet<>();
  private final MemoryAccount memory;
  private final DnsMeter meter;

  TcpConnections(MemoryAccount memory, DnsMeter meter) {
    this.memory = memory;
    this.meter = meter;
  }

  /** Notes that a connection has opened, or has sent a query. */
  @SuppressWarnings("FutureReturnValueIgnored")
  void used(Channel channel) {
    if (!byLastUse.remove(channel)) {
      boolean fits =
          byLastUse.size() < Limits.DNS_CONNECTIONS && memory.requestCapacity(CONNECTION_BYTES);
      if (!fits && !byLastUse.isEmpty()) {
        Channel idlest = byLastUse.iterator().next();
        closed(idlest);
        idlest.close();
      }
      memory.acquire(CONNECTION_BYTES);
    }
    byLastUse.add(channel);
    meter.connections = byLastUse.size();
  }

  void closed(Channel channel) {
    if (byLastUse.remove(channel)) {
      memory.release(CONNECTION_BYTES);
    }
    meter.connections = byLastUse.size();
  }
}
