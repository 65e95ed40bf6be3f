package io.mooring.client.grpc;

import io.grpc.Attributes;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.mooring.client.Registry;
import io.mooring.client.ServiceInstance;
import java.net.URI;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lets grpc-java channels find the instances of a service by the target {@code mooring:///service}.
 *
 * <pre>{@code
 * NameResolverRegistry.getDefaultRegistry()
 *     .register(MooringNameResolverProvider.create(mooring.registry()));
 * ManagedChannel channel = Grpc.newChannelBuilder("mooring:///pay", credentials)
 *     .defaultLoadBalancingPolicy("round_robin")
 *     .build();
 * }</pre>
 *
 * <p>Of each instance the endpoint with the scheme {@code grpc} or {@code grpcs} is used, and the
 * main one if it has neither. The channel's authority, which TLS verifies, is the service's name.
 * Changes are pushed to the channel, which keeps the last list while Mooring is away. Thread-safe.
 */
public final class MooringNameResolverProvider extends NameResolverProvider {
  /** The instance behind each address group, for load balancers that read weights or zones. */
  public static final Attributes.Key<ServiceInstance> INSTANCE =
      Attributes.Key.create("io.mooring.instance");

  private static final String SCHEME = "mooring";

  private final Registry registry;

  private MooringNameResolverProvider(Registry registry) {
    this.registry = Objects.requireNonNull(registry, "registry");
  }

  /** A provider over the services in {@code registry}. */
  public static MooringNameResolverProvider create(Registry registry) {
    return new MooringNameResolverProvider(registry);
  }

  /**
   * Called by gRPC for each channel.
   *
   * @return null if the target has another scheme
   * @throws IllegalArgumentException if the target is not of the form {@code mooring:///service}
   */
  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    if (!SCHEME.equalsIgnoreCase(target.getScheme())) {
      return null;
    }
    String path = target.getPath();
    if (path == null
        || !path.matches("/[^/\\p{Cc}]+")
        || target.getAuthority() != null
        || target.getQuery() != null
        || target.getFragment() != null) {
      throw new IllegalArgumentException(
          "invalid target: expected mooring:///service, with three slashes");
    }
    return new MooringNameResolver(registry, path.substring(1), args);
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  /** Below the 5 of DNS, which so remains the resolver of targets without a scheme. */
  @Override
  protected int priority() {
    return 4;
  }
}
