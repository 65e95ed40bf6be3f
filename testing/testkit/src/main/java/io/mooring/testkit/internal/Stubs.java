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
 * The open registrations that tests have made in one cluster with Mooring's Java client. Deleting
 * their keys is not enough for a reset, since the client writes them again. Thread-safe.
 */
public final class Stubs implements AutoCloseable {

  private static final List<Stubs> OF_OPEN_CLUSTERS = new CopyOnWriteArrayList<>();

  private final List<URI> clientUrls;

  /** How to close each registration. This class names no type of the client, which is optional. */
  private final Map<Object, Supplier<CompletableFuture<Void>>> closers = new HashMap<>();

  private boolean collecting = true;

  private Stubs(List<URI> clientUrls) {
    this.clientUrls = clientUrls;
  }

  /** Begins to collect the registrations of the clients of a cluster. */
  public static Stubs of(List<URI> clientUrls) {
    Stubs stubs = new Stubs(clientUrls);
    OF_OPEN_CLUSTERS.add(stubs);
    return stubs;
  }

  static List<Stubs> ofOpenClusters() {
    return OF_OPEN_CLUSTERS;
  }

  /** Says whether new registrations are stubs. Between tests they belong to a class's set-up. */
  public synchronized void collect(boolean on) {
    collecting = on;
  }

  /** Closes all stubs. The future completes when their clients have stopped writing them. */
  public CompletableFuture<Void> closeAll() {
    List<Supplier<CompletableFuture<Void>>> taken;
    synchronized (this) {
      taken = new ArrayList<>(closers.values());
      closers.clear();
    }
    return CompletableFuture.allOf(
        taken.stream().map(Supplier::get).toArray(CompletableFuture<?>[]::new));
  }

  /** Stops collecting, for a cluster that is closed. */
  @Override
  public void close() {
    OF_OPEN_CLUSTERS.remove(this);
  }

  boolean isMember(String host, int port) {
    return clientUrls.stream()
        .anyMatch(
            url ->
                url.getPort() == port && (host.equals("localhost") || host.equals(url.getHost())));
  }

  synchronized void add(Object registration, Supplier<CompletableFuture<Void>> closer) {
    if (collecting) {
      closers.put(registration, closer);
    }
  }

  synchronized void remove(Object registration) {
    closers.remove(registration);
  }
}
