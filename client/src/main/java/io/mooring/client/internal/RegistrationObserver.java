package io.mooring.client.internal;

import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Shows the registrations of this JVM to the test kit, which is its only provider. A registration
 * returns when its key is deleted, so the kit can remove a test's stub only by closing it.
 *
 * <p>The methods are called on any thread, and must not block.
 */
public interface RegistrationObserver {

  /** Empty unless the test kit is on the class path. */
  List<RegistrationObserver> ALL = load();

  /**
   * Reports a registration before it is first stored.
   *
   * @param registration identifies it
   * @param endpoints those with which its client was built
   * @param close closes it, and returns a future for its removal
   * @param ended completes when it or its client is closed
   */
  void opened(
      Object registration,
      List<Endpoint> endpoints,
      Supplier<CompletableFuture<Void>> close,
      CompletableFuture<Void> ended);

  /** Reports that a framework has made a registration for the application itself. */
  void ownedByApplication(Object registration);

  private static List<RegistrationObserver> load() {
    Class<RegistrationObserver> type = RegistrationObserver.class;
    try {
      return ServiceLoader.load(type, type.getClassLoader()).stream()
          .map(ServiceLoader.Provider::get)
          .toList();
    } catch (ServiceConfigurationError | LinkageError e) {
      // The kit is in a class loader that sees no client, or another one.
      System.getLogger(type.getName())
          .log(System.Logger.Level.WARNING, "The test kit's reset cannot close registrations", e);
      return List.of();
    }
  }
}
