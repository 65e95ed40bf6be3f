package io.mooring.net.dial;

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
 * Resolves host names without blocking its caller. Each name that is being looked up has a thread,
 * so a name whose DNS server is silent delays no other. Nothing is cached. Any thread.
 */
public final class HostResolver {

  /**
   * Asks the operating system, which applies {@code nsswitch.conf}, the hosts file and {@code
   * resolv.conf}. The server turns off the cache of the JDK in between.
   */
  public static final HostResolver SYSTEM = ofSystem();

  /** Far above the names of a cluster. */
  private static final int MAX_LOOKUPS = 128;

  /** A blocking source of addresses. */
  public interface Lookup {

    /** Returns at least one address, the preferred one first. */
    List<InetAddress> addresses(String name) throws UnknownHostException;
  }

  /** A name was not looked up at all. */
  public static final class BusyException extends UnknownHostException {
    private static final long serialVersionUID = 1;

    BusyException(String host) {
      super(host + ": " + MAX_LOOKUPS + " other DNS lookups are in progress");
    }
  }

  private final Lookup lookup;
  private final Map<String, CompletableFuture<List<InetAddress>>> running =
      new ConcurrentHashMap<>();
  private final Executor threads =
      new ThreadPoolExecutor(
          0,
          MAX_LOOKUPS,
          0, // no idle thread outlives a member inside another program
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          task -> {
            Thread thread = new Thread(task, "resolver");
            thread.setDaemon(true);
            return thread;
          });

  /** Returns one like {@link #SYSTEM}, with a limit of lookups of its own. */
  public static HostResolver ofSystem() {
    return new HostResolver(name -> List.of(InetAddress.getAllByName(name)));
  }

  public HostResolver(Lookup lookup) {
    this.lookup = lookup;
  }

  /**
   * Returns all addresses of a host. Only the timeouts of the operating system limit the time.
   *
   * @param context where the future completes
   * @param host a name, or an IP address without brackets
   * @return fails with an {@link UnknownHostException} when there is no address
   */
  public Future<List<InetAddress>> resolve(Context context, String host) {
    // An IPv6 address with a zone names an interface, which only the JDK looks up.
    InetAddress literal =
        host.contains("%") ? null : NetUtil.createInetAddressFromIpAddressString(host);
    if (literal != null) {
      return Future.succeededFuture(List.of(literal));
    }
    return start(context, host, lookup);
  }

  /**
   * Asks the operating system for the name of an IP address. A name counts only if it resolves to
   * the address again, and {@code localhost} stands for the name of this host.
   *
   * @return fails with an {@link UnknownHostException} when there is no name
   */
  public Future<String> nameOf(Context context, String address) {
    return start(context, address, HostResolver::named).map(named -> named.get(0).getHostName());
  }

  private static List<InetAddress> named(String text) throws UnknownHostException {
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
    CompletableFuture<List<InetAddress>> own = new CompletableFuture<>();
    CompletableFuture<List<InetAddress>> shared = running.putIfAbsent(host, own);
    if (shared == null) {
      try {
        threads.execute(() -> lookUp(host, source, own));
      } catch (RejectedExecutionException e) {
        running.remove(host);
        own.completeExceptionally(new BusyException(host));
      }
    }
    return Future.fromCompletionStage(shared == null ? own : shared, context);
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
