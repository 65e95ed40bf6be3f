package io.mooring.testkit.internal;

import io.mooring.client.internal.Endpoint;
import io.mooring.client.internal.RegistrationObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Reports the Java client's registrations to their cluster's {@link StubRegistrations}. Only the
 * client loads this class, so the test kit works without the client.
 */
public final class StubObserver implements RegistrationObserver {

  @Override
  public void opened(
      Object registration,
      List<Endpoint> endpoints,
      Supplier<CompletableFuture<Void>> close,
      CompletableFuture<Void> ended) {
    for (StubRegistrations stubs : StubRegistrations.ofOpenClusters()) {
      if (endpoints.stream().anyMatch(it -> stubs.isMemberAddress(it.host(), it.port()))) {
        stubs.add(registration, close);
        var _ = ended.thenRun(() -> stubs.remove(registration));
      }
    }
  }

  @Override
  public void ownedByApplication(Object registration) {
    StubRegistrations.ofOpenClusters().forEach(stubs -> stubs.remove(registration));
  }
}
