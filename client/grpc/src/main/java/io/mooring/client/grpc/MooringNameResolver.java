package io.mooring.client.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import io.mooring.client.Discovery;
import io.mooring.client.Registry;
import io.mooring.client.ServiceInstance;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one service for one channel. Its state is confined to the channel's synchronization
 * context. Host names are resolved on the channel's offload executor, one instance list at a time.
 */
final class MooringNameResolver extends NameResolver {
  private static final SocketAddress NOWHERE =
      InetSocketAddress.createUnresolved("no-instances.invalid", 0);

  private final Registry registry;
  private final String service;
  private final boolean keepsLastInstances;
  private final SynchronizationContext context;
  private final Executor offload;

  private @Nullable Listener2 listener;
  private @Nullable Discovery discovery;
  private @Nullable List<ServiceInstance> instances;
  private boolean resolving;
  private boolean changedWhileResolving;

  /** The addresses that the channel may be calling. */
  private List<EquivalentAddressGroup> inUse = List.of();

  MooringNameResolver(Registry registry, String service, boolean keepsLastInstances, Args args) {
    this.registry = registry;
    this.service = service;
    this.keepsLastInstances = keepsLastInstances;
    context = args.getSynchronizationContext();
    offload = requireNonNull(args.getOffloadExecutor(), "the channel has no offload executor");
  }

  @Override
  public String getServiceAuthority() {
    return URLEncoder.encode(service, UTF_8);
  }

  @Override
  public void start(Listener2 listener) {
    this.listener = listener;
    refresh();
  }

  /** The channel calls this when a connection fails, and with backoff after a resolution error. */
  @Override
  public void refresh() {
    if (listener == null) {
      return;
    }
    if (instances != null) {
      // The list is current, but one of its host names may now resolve to a different address.
      resolve();
      return;
    }
    try {
      if (discovery == null) {
        discovery = registry.discover(service, list -> context.execute(() -> update(list)));
      }
    } catch (RuntimeException e) {
      onInitialListFailed(e);
      return;
    }
    var _ =
        discovery
            .ready()
            .whenComplete((list, failure) -> {
              if (failure != null) {
                Throwable cause =
                    failure instanceof CompletionException
                        ? requireNonNullElse(failure.getCause(), failure)
                        : failure;
                context.execute(() -> onInitialListFailed(cause));
              }
            });
  }

  @Override
  public void shutdown() {
    listener = null;
    if (discovery != null) {
      discovery.close();
      discovery = null;
    }
  }

  private void onInitialListFailed(Throwable cause) {
    if (instances == null) {
      report(unavailable("cannot resolve service " + service + ": " + cause.getMessage(), cause));
    }
  }

  private void update(List<ServiceInstance> list) {
    instances = list;
    resolve();
  }

  private void resolve() {
    if (listener == null) {
      return;
    }
    changedWhileResolving = resolving;
    if (resolving) {
      return;
    }
    resolving = true;
    List<ServiceInstance> list = requireNonNull(instances);
    offload.execute(() -> {
      StatusOr<List<EquivalentAddressGroup>> groups = lookUp(list);
      context.execute(() -> {
        resolving = false;
        if (groups.hasValue()) {
          inUse = groups.getValue();
        } else if (!keepsLastInstances) {
          withdrawAllExcept(list);
        }
        report(groups);
        if (changedWhileResolving) {
          resolve();
        }
      });
    });
  }

  /**
   * Stops the calls to instances that are no longer listed, when there are no addresses to replace
   * theirs. A connected {@code round_robin} policy ignores both an error and an empty list, so it
   * is given an unresolved address, to which no transport connects.
   */
  private void withdrawAllExcept(List<ServiceInstance> listed) {
    List<EquivalentAddressGroup> remaining =
        inUse.stream().filter(group -> isListed(group, listed)).toList();
    if (remaining.size() == inUse.size()) {
      return;
    }
    // Custom policies expect every group to have an instance.
    EquivalentAddressGroup nowhere =
        new EquivalentAddressGroup(NOWHERE, inUse.getFirst().getAttributes());
    inUse = remaining;
    report(StatusOr.fromValue(remaining.isEmpty() ? List.of(nowhere) : remaining));
  }

  private static boolean isListed(EquivalentAddressGroup group, List<ServiceInstance> listed) {
    ServiceInstance used =
        requireNonNull(group.getAttributes().get(MooringNameResolverProvider.INSTANCE));
    return listed.stream().anyMatch(instance -> instance.endpoints().equals(used.endpoints()));
  }

  /**
   * Resolves the instances' host names. Blocks. An instance whose host is unknown is skipped, so
   * that the others remain usable.
   */
  private StatusOr<List<EquivalentAddressGroup>> lookUp(List<ServiceInstance> list) {
    List<EquivalentAddressGroup> groups = new ArrayList<>();
    UnknownHostException unknown = null;
    for (ServiceInstance instance : list) {
      try {
        groups.add(addressesOf(instance));
      } catch (UnknownHostException e) {
        unknown = e;
      }
    }
    if (!groups.isEmpty()) {
      return StatusOr.fromValue(groups);
    }
    return unknown == null
        ? unavailable("service " + service + " has no healthy instances", null)
        : unavailable("no instance of service " + service + " has a resolvable host", unknown);
  }

  private static EquivalentAddressGroup addressesOf(ServiceInstance instance)
      throws UnknownHostException {
    URI url =
        instance
            .endpoint("grpc")
            .or(() -> instance.endpoint("grpcs"))
            .orElse(instance.endpoints().get(0));
    List<SocketAddress> addresses = new ArrayList<>();
    for (InetAddress address : InetAddress.getAllByName(ServiceInstance.hostOf(url))) {
      addresses.add(new InetSocketAddress(address, ServiceInstance.portOf(url)));
    }
    return new EquivalentAddressGroup(
        addresses,
        Attributes.newBuilder().set(MooringNameResolverProvider.INSTANCE, instance).build());
  }

  private static StatusOr<List<EquivalentAddressGroup>> unavailable(
      String description, @Nullable Throwable cause) {
    return StatusOr.fromStatus(Status.UNAVAILABLE.withDescription(description).withCause(cause));
  }

  private void report(StatusOr<List<EquivalentAddressGroup>> groups) {
    if (listener != null) {
      listener.onResult2(ResolutionResult.newBuilder().setAddressesOrError(groups).build());
    }
  }
}
