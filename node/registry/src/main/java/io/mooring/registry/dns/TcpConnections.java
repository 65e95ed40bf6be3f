package io.mooring.registry.dns;

import io.netty.channel.Channel;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The open connections. One too many closes that which has been idle for longest, so that idle
 * connections cannot lock out a client that has a query. One thread.
 */
final class TcpConnections {

  private final Set<Channel> byLastUse = new LinkedHashSet<>();
  private final int capacity;
  private final DnsMeter meter;

  TcpConnections(int capacity, DnsMeter meter) {
    this.capacity = capacity;
    this.meter = meter;
  }

  /** Notes that a connection has opened, or has sent a query. */
  @SuppressWarnings("FutureReturnValueIgnored")
  void used(Channel channel) {
    byLastUse.remove(channel);
    byLastUse.add(channel);
    if (byLastUse.size() > capacity) {
      Channel idlest = byLastUse.iterator().next();
      byLastUse.remove(idlest);
      idlest.close();
    }
    meter.connections = byLastUse.size();
  }

  void closed(Channel channel) {
    byLastUse.remove(channel);
    meter.connections = byLastUse.size();
  }
}
