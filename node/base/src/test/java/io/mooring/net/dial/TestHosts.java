package io.mooring.net.dial;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Host names that a test defines. No other name resolves, and DNS is never asked. */
public final class TestHosts implements HostResolver.Lookup {

  private final Map<String, CompletableFuture<List<InetAddress>>> names = new ConcurrentHashMap<>();

  /** Gives a name its addresses, also for the lookups that {@link #hold} has blocked. */
  public void set(String name, String... addresses) {
    List<InetAddress> parsed =
        Stream.of(addresses).map(NetUtil::createInetAddressFromIpAddressString).toList();
    CompletableFuture<List<InetAddress>> held =
        names.put(name, CompletableFuture.completedFuture(parsed));
    if (held != null) {
      held.complete(parsed);
    }
  }

  void remove(String name) {
    names.remove(name);
  }

  /** Blocks the lookups of a name until it is {@link #set}. */
  public void hold(String name) {
    names.put(name, new CompletableFuture<>());
  }

  @Override
  public List<InetAddress> addresses(String name) throws UnknownHostException {
    CompletableFuture<List<InetAddress>> addresses = names.get(name);
    if (addresses == null) {
      throw new UnknownHostException(name + ": no such host");
    }
    return addresses.join();
  }
}
