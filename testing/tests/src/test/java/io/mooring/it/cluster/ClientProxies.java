package io.mooring.it.cluster;

import io.mooring.it.ServerProcess;
import io.mooring.testing.Link;
import io.mooring.testing.TcpProxy;
import java.util.List;

/** A proxy before the client port of each member, which can lose responses. */
public final class ClientProxies implements AutoCloseable {

  private final Link requests = new Link();
  private final Link responses = new Link();
  private final List<TcpProxy> proxies;

  public ClientProxies(List<Integer> clientPorts) {
    TcpProxy.Route route = new TcpProxy.Route(requests, responses);
    proxies = clientPorts.stream().map(port -> new TcpProxy(port, socket -> route)).toList();
  }

  public List<String> urls() {
    return proxies.stream().map(proxy -> ServerProcess.url(proxy.port())).toList();
  }

  /** Lets requests pass, and holds all responses back. */
  public void holdResponses() {
    responses.cut();
  }

  /** Resets all connections, which loses the responses held back. New connections work. */
  public void dropConnections() {
    proxies.forEach(proxy -> proxy.reset(route -> true));
    responses.heal();
  }

  @Override
  public void close() {
    proxies.forEach(TcpProxy::close);
    responses.heal();
  }
}
