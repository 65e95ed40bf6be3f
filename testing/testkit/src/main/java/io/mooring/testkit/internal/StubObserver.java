package io.mooring.testkit.internal;

import io.mooring.client.internal.Endpoint;
import io.mooring.client.internal.RegistrationObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Hands the registrations of Mooring's Java client to the {@link Stubs} of their cluster. Only that
 * client loads this class, so the kit works without it.
 */
public final class StubObserver implements RegistrationObserver {

  @Override
  public void opened(
      Object registration,
      List<Endpoint> endpoints,
      Supplier<CompletableFuture<Void>> close,
      CompletableFuture<Void> ended) {
    for (Stubs stubs : Stubs.ofOpenClusters()) {
      if (endpoints.stream().anyMatch(it -> stubs.isMember(it.host(), it.port()))) {
        stubs.add(registration, close);
        var unused = ended.thenRun(() -> stubs.remove(registration));
      }
    }
  }

  @Override
  public void ownedByApplication(Object registration) {
    Stubs.ofOpenClusters().forEach(stubs -> stubs.remove(registration));
  }
}
