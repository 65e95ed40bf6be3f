package io.mooring.net.dial;

import io.mooring.api.util.Threads;
import io.netty.util.NetUtil;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Resolves host names without blocking the caller. Each name being looked up gets its own thread,
 * so an unresponsive DNS server does not delay other names. Nothing is cached. Thread-safe.
 */
public final class HostResolver {

  /**
   * Uses the operating system's resolver, which honors {@code nsswitch.conf}, the hosts file and
   * {@code resolv.conf}. The server disables the JDK's address cache.
   */
  public static final HostResolver SYSTEM = ofSystem();

  /** Maximum concurrent lookups, far more than the number of host names in a cluster. */
  private static final int MAX_CONCURRENT_LOOKUPS = 128;

  /** A blocking source of addresses. */
  public interface Lookup {

    /** Returns at least one address, the preferred one first. */
    List<InetAddress> addresses(String name) throws UnknownHostException;
  }

  /** Thrown when a lookup is not attempted because too many are in progress. */
  public static final class BusyException extends UnknownHostException {
    private static final long serialVersionUID = 1;

    BusyException(String host) {
      super(host + ": " + MAX_CONCURRENT_LOOKUPS + " other DNS lookups are in progress");
    }
  }

  private final Lookup lookup;
  private final Map<String, CompletableFuture<List<InetAddress>>> running =
      new ConcurrentHashMap<>();
  private final Executor threads =
      new ThreadPoolExecutor(
          0,
          MAX_CONCURRENT_LOOKUPS,
          0, // no idle thread may outlive an embedded member
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          task -> Threads.daemon("resolver", task));

  /** Returns a resolver like {@link #SYSTEM}, but with its own limit on concurrent lookups. */
  public static HostResolver ofSystem() {
    return new HostResolver(name -> List.of(InetAddress.getAllByName(name)));
  }

  public HostResolver(Lookup lookup) {
    this.lookup = lookup;
  }

  /**
   * Resolves all addresses of a host. Only the operating system's timeouts apply.
   *
   * @param context the context on which the future completes
   * @param host a name, or an IP address without brackets
   * @return the addresses, or an {@link UnknownHostException} failure if there are none
   */
  public Future<List<InetAddress>> resolve(Context context, String host) {
    // An IPv6 zone refers to a network interface, which only the JDK can look up.
    InetAddress literal =
        host.contains("%") ? null : NetUtil.createInetAddressFromIpAddressString(host);
    if (literal != null) {
      return Future.succeededFuture(List.of(literal));
    }
    return start(context, host, lookup);
  }

  /**
   * Performs a reverse lookup of an IP address through the operating system. The name is accepted
   * only if it resolves back to the address. {@code localhost} is replaced with this host's name.
   *
   * @return the name, or an {@link UnknownHostException} failure if there is none
   */
  public Future<String> reverseLookup(Context context, String address) {
    return start(context, address, HostResolver::lookUpName)
        .map(named -> named.get(0).getHostName());
  }

  private static List<InetAddress> lookUpName(String text) throws UnknownHostException {
    InetAddress address = InetAddress.getByName(text);
    String name = address.getCanonicalHostName();
    if (name.equals(address.getHostAddress())) {
      throw new UnknownHostException(text + " has no name");
    }
    if (address.isLoopbackAddress() && name.contains("localhost")) {
      name = InetAddress.getLocalHost().getHostName();
    }
    return List.of(InetAddress.getByAddress(name, address.getAddress()));
  }

  private Future<List<InetAddress>> start(Context context, String host, Lookup source) {
    CompletableFuture<List<InetAddress>> newLookup = new CompletableFuture<>();
    CompletableFuture<List<InetAddress>> shared = running.putIfAbsent(host, newLookup);
    if (shared == null) {
      try {
        threads.execute(() -> lookUp(host, source, newLookup));
      } catch (RejectedExecutionException e) {
        running.remove(host);
        newLookup.completeExceptionally(new BusyException(host));
      }
    }
    return Future.fromCompletionStage(shared == null ? newLookup : shared, context);
  }

  private void lookUp(String name, Lookup source, CompletableFuture<List<InetAddress>> result) {
    try {
      List<InetAddress> addresses = source.addresses(name);
      running.remove(name);
      result.complete(addresses);
    } catch (UnknownHostException | RuntimeException e) {
      running.remove(name);
      result.completeExceptionally(e);
    }
  }
}
