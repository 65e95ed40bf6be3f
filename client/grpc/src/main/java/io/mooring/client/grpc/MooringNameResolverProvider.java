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
 * Lets grpc-java channels discover the instances of a service through the target {@code
 * mooring:///service}. The service may be in {@linkplain Registry another namespace}.
 *
 * <pre>{@code
 * NameResolverRegistry.getDefaultRegistry()
 *     .register(MooringNameResolverProvider.create(mooring.registry()));
 * ManagedChannel channel = Grpc.newChannelBuilder("mooring:///pay", credentials)
 *     .defaultLoadBalancingPolicy("round_robin")
 *     .build();
 * }</pre>
 *
 * <p>For each instance, the resolver uses the {@code grpc} or {@code grpcs} endpoint, or the main
 * endpoint if there is neither. The channel's authority, which TLS verifies, is the service name.
 * Changes are pushed to the channel, which keeps the last list while Mooring is unavailable. While
 * the service has no instance that is up, calls fail with {@code UNAVAILABLE}. Thread-safe.
 */
public final class MooringNameResolverProvider extends NameResolverProvider {
  /**
   * The attribute that contains each address group's instance, for load balancers that use weights
   * or zones.
   */
  public static final Attributes.Key<ServiceInstance> INSTANCE =
      Attributes.Key.create("io.mooring.instance");

  private static final String SCHEME = "mooring";

  private final Registry registry;
  private final boolean keepsLastInstances;

  private MooringNameResolverProvider(Registry registry, boolean keepsLastInstances) {
    this.keepsLastInstances = keepsLastInstances;
    this.registry = Objects.requireNonNull(registry, "registry");
  }

  /** Returns a provider that resolves the services in {@code registry}. */
  public static MooringNameResolverProvider create(Registry registry) {
    return new MooringNameResolverProvider(registry, false);
  }

  /**
   * Returns a provider whose {@code round_robin} channels keep calling a service's last instances
   * after they have been drained or removed, until another instance is up.
   */
  public MooringNameResolverProvider keepingLastInstances() {
    return new MooringNameResolverProvider(registry, true);
  }

  /**
   * Called by gRPC for each channel.
   *
   * @return the resolver, or null if the target has a different scheme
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
    return new MooringNameResolver(registry, path.substring(1), keepsLastInstances, args);
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  /**
   * Lower than the DNS resolver's 5, so that DNS remains the default for targets without a scheme.
   */
  @Override
  protected int priority() {
    return 4;
  }
}
