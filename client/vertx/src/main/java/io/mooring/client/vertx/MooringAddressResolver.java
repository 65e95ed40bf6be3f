package io.mooring.client.vertx;

import io.mooring.client.Discovery;
import io.mooring.client.MooringException;
import io.mooring.client.Registry;
import io.mooring.client.ServiceInstance;
import io.mooring.client.internal.AdapterFormat;
import io.mooring.client.vertx.internal.VertxFutures;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.net.Address;
import io.vertx.core.net.AddressResolver;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.net.endpoint.LoadBalancer;
import io.vertx.core.net.endpoint.ServerEndpoint;
import io.vertx.core.spi.endpoint.EndpointBuilder;
import io.vertx.core.spi.endpoint.EndpointResolver;
import java.net.URI;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a {@link MooringAddress} for Vert.x's HTTP and gRPC clients.
 *
 * <pre>{@code
 * HttpClient http = vertx.httpClientBuilder()
 *     .withAddressResolver(MooringAddressResolver.create(mooring.registry()))
 *     .build();
 * http.request(new RequestOptions().setServer(MooringAddress.of("pay")).setURI("/"));
 * }</pre>
 *
 * <p>The first request for a service starts a watch, and fails if Mooring does not respond within
 * the Mooring client's timeout. Later requests use the list that the watch maintains, even while
 * Mooring is unavailable. Watches last until the Mooring client is closed.
 *
 * <p>Thread-safe. Share one resolver between all clients so that they share its watches.
 */
public final class MooringAddressResolver implements AddressResolver<MooringAddress> {
  private final Registry registry;
  private final ConcurrentMap<String, Discovery> discoveries = new ConcurrentHashMap<>();

  private MooringAddressResolver(Registry registry) {
    this.registry = Objects.requireNonNull(registry, "registry");
  }

  /** Returns a resolver for the services in {@code registry}. */
  public static MooringAddressResolver create(Registry registry) {
    return new MooringAddressResolver(registry);
  }

  /**
   * Returns a load balancer that picks an instance at random, in proportion to its weight. Vert.x's
   * own load balancers ignore weights. Servers that do not come from Mooring have weight 1.
   */
  public static LoadBalancer weighted() {
    return servers -> {
      long[] cumulativeWeights =
          servers.stream().mapToLong(MooringAddressResolver::weightOf).toArray();
      Arrays.parallelPrefix(cumulativeWeights, Long::sum);
      return () -> {
        if (cumulativeWeights.length == 0) {
          return -1;
        }
        long point =
            ThreadLocalRandom.current().nextLong(cumulativeWeights[cumulativeWeights.length - 1])
                + 1;
        int found = Arrays.binarySearch(cumulativeWeights, point);
        return found >= 0 ? found : -found - 1;
      };
    };
  }

  private static long weightOf(ServerEndpoint endpoint) {
    return endpoint.unwrap() instanceof Server server ? server.weight() : 1;
  }

  /** Called by Vert.x, once for each client. */
  @Override
  public EndpointResolver<MooringAddress, ?, ?, ?> endpointResolver(Vertx vertx) {
    return new Resolver<>(vertx);
  }

  /**
   * Stops watching a service that has no instances, so that unused names cannot accumulate. A
   * service with instances is kept, in case Mooring is unavailable at the next request.
   */
  private void forgetIfEmpty(String service, Discovery discovery) {
    if (instancesOf(discovery).isEmpty() && discoveries.remove(service, discovery)) {
      discovery.close();
    }
  }

  /** For an empty list, Vert.x fails the request with an error that contains the whole name. */
  private static List<ServiceInstance> instancesOf(Discovery discovery) {
    try {
      return discovery.instances();
    } catch (MooringException notListedYet) {
      return List.of();
    }
  }

  private record Server(SocketAddress address, int weight) {}

  /** {@code E} is Vert.x's own type for a server list together with its load balancer state. */
  private final class Resolver<E>
      implements EndpointResolver<MooringAddress, Server, Service<E>, E> {
    private final Vertx vertx;

    Resolver(Vertx vertx) {
      this.vertx = vertx;
    }

    @Override
    public @Nullable MooringAddress tryCast(Address address) {
      return address instanceof MooringAddress ours ? ours : null;
    }

    @Override
    public SocketAddress addressOf(Server server) {
      return server.address();
    }

    @Override
    public Future<Service<E>> resolve(MooringAddress address, EndpointBuilder<E, Server> builder) {
      Discovery discovery;
      try {
        discovery = discoveries.computeIfAbsent(address.service(), registry.allRegions()::discover);
      } catch (RuntimeException e) {
        return Future.failedFuture(e);
      }
      return Future.fromCompletionStage(discovery.ready(), vertx.getOrCreateContext())
          .map(first -> new Service<>(registry, address, discovery, builder))
          .recover(failure -> {
            Throwable cause = VertxFutures.cause(failure);
            if (cause instanceof MooringException error
                && error.reason() == MooringException.Reason.NOT_FOUND) {
              // Keep the watch, or every request would start one until the service is up.
              return Future.succeededFuture(new Service<>(registry, address, discovery, builder));
            }
            forgetIfEmpty(address.service(), discovery);
            return Future.failedFuture(
                new VertxException("cannot resolve " + address + ": " + cause.getMessage(), cause));
          });
    }

    @Override
    public E endpoint(Service<E> service) {
      return service.servers();
    }

    @Override
    public boolean isValid(Service<E> service) {
      return service.discovery.equals(discoveries.get(service.address.service()));
    }

    @Override
    public void dispose(Service<E> service) {
      forgetIfEmpty(service.address.service(), service.discovery);
    }

    @Override
    public void close() {}
  }

  /** One client's view of a service, rebuilt when a request finds that the list has changed. */
  private static final class Service<E> {
    private record Snapshot<E>(List<ServiceInstance> instances, String region, E servers) {}

    private final Registry registry;
    private final MooringAddress address;
    private final Discovery discovery;
    private final EndpointBuilder<E, Server> emptyBuilder;
    private volatile Snapshot<E> snapshot;

    Service(
        Registry registry,
        MooringAddress address,
        Discovery discovery,
        EndpointBuilder<E, Server> emptyBuilder) {
      this.registry = registry;
      this.address = address;
      this.discovery = discovery;
      this.emptyBuilder = emptyBuilder;
      snapshot = new Snapshot<>(List.of(), "", emptyBuilder.build());
    }

    @SuppressWarnings("ReferenceEquality") // Each change is a new list.
    E servers() {
      Snapshot<E> last = snapshot;
      List<ServiceInstance> instances = instancesOf(discovery);
      String region = registry.region();
      if (instances == last.instances() && region.equals(last.region())) {
        return last.servers();
      }
      // Local instances without the address's scheme must not hide other regions' that have it.
      List<ServiceInstance> usable =
          instances.stream().filter(it -> address.endpointOf(it).isPresent()).toList();
      EndpointBuilder<E, Server> builder = emptyBuilder;
      for (ServiceInstance instance :
          AdapterFormat.chooseByRegion(usable, region, ServiceInstance::metadata)) {
        URI url = address.endpointOf(instance).orElseThrow();
        // Using the instance ID as the key makes consistent hashing agree across processes.
        builder =
            builder.addServer(new Server(socketAddressOf(url), instance.weight()), instance.id());
      }
      E servers = builder.build();
      snapshot = new Snapshot<>(instances, region, servers);
      return servers;
    }

    private static SocketAddress socketAddressOf(URI url) {
      return SocketAddress.inetSocketAddress(
          ServiceInstance.portOf(url), ServiceInstance.hostOf(url));
    }
  }
}
