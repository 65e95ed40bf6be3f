package io.mooring.testkit.internal;

import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * Tracks the open registrations (stubs) that tests have made in one cluster with Mooring's Java
 * client. A reset must close them, because the client would recreate any deleted keys. Thread-safe.
 */
public final class StubRegistrations implements AutoCloseable {

  private static final List<StubRegistrations> OF_OPEN_CLUSTERS = new CopyOnWriteArrayList<>();

  private final List<URI> clientUrls;

  /**
   * The close action for each registration. The client is an optional dependency, so this class
   * references none of its types.
   */
  private final Map<Object, Supplier<CompletableFuture<Void>>> closers = new HashMap<>();

  private boolean tracking = true;

  private StubRegistrations(List<URI> clientUrls) {
    this.clientUrls = clientUrls;
  }

  /** Starts tracking the registrations made by a cluster's clients. */
  public static StubRegistrations of(List<URI> clientUrls) {
    StubRegistrations stubs = new StubRegistrations(clientUrls);
    OF_OPEN_CLUSTERS.add(stubs);
    return stubs;
  }

  static List<StubRegistrations> ofOpenClusters() {
    return OF_OPEN_CLUSTERS;
  }

  /**
   * Sets whether new registrations are tracked as stubs. Registrations made between tests are not
   * stubs, because they belong to a test class's setup.
   */
  public synchronized void setTracking(boolean on) {
    tracking = on;
  }

  /** Closes all stubs. The future completes once their clients have stopped writing them. */
  public CompletableFuture<Void> closeAll() {
    List<Supplier<CompletableFuture<Void>>> taken;
    synchronized (this) {
      taken = new ArrayList<>(closers.values());
      closers.clear();
    }
    return CompletableFuture.allOf(
        taken.stream().map(Supplier::get).toArray(CompletableFuture<?>[]::new));
  }

  /** Stops tracking, because the cluster is closed. */
  @Override
  public void close() {
    OF_OPEN_CLUSTERS.remove(this);
  }

  boolean isMemberAddress(String host, int port) {
    return clientUrls.stream()
        .anyMatch(url ->
            url.getPort() == port && (host.equals("localhost") || host.equals(url.getHost())));
  }

  synchronized void add(Object registration, Supplier<CompletableFuture<Void>> closer) {
    if (tracking) {
      closers.put(registration, closer);
    }
  }

  synchronized void remove(Object registration) {
    closers.remove(registration);
  }
}
