package io.mooring.client.vertx;

import io.mooring.client.ServiceInstance;
import io.vertx.core.net.Address;
import java.net.URI;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The address of a service in Mooring's registry, for use as the server of a request. A client with
 * a {@link MooringAddressResolver} sends the request to one of the service's instances. Immutable.
 */
public final class MooringAddress implements Address {
  private final String service;
  private final @Nullable String scheme;

  private MooringAddress(String service, @Nullable String scheme) {
    this.service = Objects.requireNonNull(service, "service");
    this.scheme = scheme;
  }

  /** Returns an address that resolves to the main endpoint of each instance of {@code service}. */
  public static MooringAddress of(String service) {
    return new MooringAddress(service, null);
  }

  /**
   * Returns an address that resolves to the endpoint with the given scheme, such as {@code grpc},
   * of each instance of {@code service} that has one. The scheme only selects the endpoint; the
   * client's options determine whether TLS is used.
   */
  public static MooringAddress of(String service, String scheme) {
    return new MooringAddress(service, scheme.toLowerCase(Locale.ROOT));
  }

  /** Returns the service name. */
  public String service() {
    return service;
  }

  Optional<URI> endpointOf(ServiceInstance instance) {
    return scheme == null ? Optional.of(instance.endpoints().get(0)) : instance.endpoint(scheme);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof MooringAddress that
        && service.equals(that.service)
        && Objects.equals(scheme, that.scheme);
  }

  @Override
  public int hashCode() {
    return Objects.hash(service, scheme);
  }

  @Override
  public String toString() {
    return "service " + service + (scheme == null ? "" : " (" + scheme + ")");
  }
}
