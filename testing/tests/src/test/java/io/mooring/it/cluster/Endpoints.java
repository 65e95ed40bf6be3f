package io.mooring.it.cluster;

import io.mooring.testing.RawClient;
import java.util.List;

/**
 * A client's connections to several servers. It uses one of them at a time. Not thread-safe.
 *
 * <p>Each client has its own channels, because calls on a shared channel would wait for each other.
 */
final class Endpoints implements AutoCloseable {

  private final List<RawClient> clients;
  private int current;

  /**
   * Creates the connections, which open on first use.
   *
   * @param ports the servers' client ports
   * @param first index of the server to use first
   * @param timeoutMs deadline of every unary call
   */
  Endpoints(List<Integer> ports, int first, long timeoutMs) {
    this.clients = ports.stream().map(port -> new RawClient(port, timeoutMs)).toList();
    this.current = first % ports.size();
  }

  RawClient current() {
    return clients.get(current);
  }

  /** Switches to the next server and connects at once, even if earlier attempts have failed. */
  RawClient next() {
    current = (current + 1) % clients.size();
    clients.get(current).connectSoon();
    return clients.get(current);
  }

  @Override
  public void close() {
    clients.forEach(RawClient::close);
  }
}
