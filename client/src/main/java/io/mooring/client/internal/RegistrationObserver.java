package io.mooring.client.internal;

import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Exposes this JVM's registrations to the test kit, which is the only implementation. A
 * registration comes back if its key is deleted, so the test kit can remove a test's stub only by
 * closing it.
 *
 * <p>The methods may be called on any thread, and must not block.
 */
public interface RegistrationObserver {

  /** Empty unless the test kit is on the class path. */
  List<RegistrationObserver> ALL = load();

  /**
   * Reports a registration before it is first stored.
   *
   * @param registration the object that identifies the registration
   * @param endpoints the endpoints with which its client was configured
   * @param close closes the registration and returns a future for its removal
   * @param ended completes when the registration or its client is closed
   */
  void opened(
      Object registration,
      List<Endpoint> endpoints,
      Supplier<CompletableFuture<Void>> close,
      CompletableFuture<Void> ended);

  /** Reports that a framework created this registration for the application itself. */
  void ownedByApplication(Object registration);

  private static List<RegistrationObserver> load() {
    Class<RegistrationObserver> type = RegistrationObserver.class;
    try {
      return ServiceLoader.load(type, type.getClassLoader()).stream()
          .map(ServiceLoader.Provider::get)
          .toList();
    } catch (ServiceConfigurationError | LinkageError e) {
      // The test kit's class loader cannot see the client, or sees a different copy of it.
      System.getLogger(type.getName())
          .log(System.Logger.Level.WARNING, "The test kit's reset cannot close registrations", e);
      return List.of();
    }
  }
}
