package io.mooring.client;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.api.registry.OverrideValue;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.RegistryFormat.StoredInstance;
import io.mooring.client.internal.ServiceReference;
import io.mooring.client.internal.Transport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Registers and discovers service instances. Each client has one registry, which is closed with the
 * client.
 *
 * <p>An instance that takes traffic is stored as the key {@code /services/NAME/ID}, in a format
 * that Kratos and etcd's Go resolver read and write. The Go resolver must be from etcd 3.5.27,
 * 3.6.8 or later, because earlier versions panic on the metadata.
 *
 * <p>To register, a user needs read and write permission on {@code /services/NAME/} and {@code
 * /mooring/registry/standby/NAME/}, and read permission on {@code /mooring/registry/control/NAME/}.
 * To discover, read permission on {@code /services/NAME/} is enough, but drains and weights apply
 * to other frameworks' instances only if the user can also read {@code
 * /mooring/registry/control/NAME/}.
 *
 * <p>To look up a service in another namespace, use its qualified name, such as {@code
 * ledger.service.pay.ns.mooring} for {@code ledger} in {@code pay}. A caller usually cannot tell
 * whether that namespace exists, so a lookup that finds no instance fails with {@code NOT_FOUND}.
 *
 * <p>Methods that take a service name throw {@link IllegalArgumentException} if it is empty,
 * contains {@code /} or a control character, or is a malformed qualified name.
 */
public final class Registry {

  private final MooringClient client;
  private final RegistrationManager registrationManager;
  private final NamespaceKeys keys;
  private final boolean allRegions;

  Registry(MooringClient client, RegistrationManager registrationManager) {
    this(client, registrationManager, /* allRegions= */ false);
  }

  private Registry(
      MooringClient client, RegistrationManager registrationManager, boolean allRegions) {
    this.client = client;
    this.allRegions = allRegions;
    this.registrationManager = registrationManager;
    this.keys = client.namespace();
  }

  /** Returns the name of this registry's {@linkplain ClientBuilder#namespace namespace}. */
  public String namespace() {
    return keys.name();
  }

  /**
   * Returns the region whose instances {@link #discover} prefers. The client also records it in the
   * {@code region} metadata of each instance that it registers, unless the instance has that key.
   *
   * <p>The client learns its region from the first response of an endpoint that has one, unless it
   * is {@linkplain ClientBuilder#region set}, and keeps it after a failover. Until then, and in the
   * {@link #allRegions} view, the result is empty.
   */
  public String region() {
    return allRegions ? "" : client.transport().region.name();
  }

  /**
   * Returns a view of this registry whose discoveries list the instances of every region, for
   * example to find peers. Instances registered through the view still get the client's region.
   */
  public Registry allRegions() {
    return new Registry(client, registrationManager, /* allRegions= */ true);
  }

  /**
   * Registers an instance until the registration or the client is closed. If the process dies, the
   * instance expires after {@link ClientBuilder#sessionTtl}. All of a client's instances share one
   * lease. If another process has registered an instance with the same ID, that instance is
   * replaced, and comes back only after this one is gone.
   *
   * <p>The future completes when the instance has been stored. If it fails or is canceled, the
   * instance is withdrawn. It fails with {@code ALREADY_EXISTS} if this client has an open
   * registration with the same name and ID.
   *
   * @throws IllegalArgumentException if any text in the instance contains an unpaired surrogate, or
   *     if its name ends in {@code .ns.mooring}, which is reserved for qualified names
   */
  public CompletableFuture<Registration> register(ServiceInstance instance) {
    if (ServiceReference.isQualified(Objects.requireNonNull(instance, "instance").name())) {
      throw new IllegalArgumentException(
          "cannot register a service name that ends in .ns.mooring: use the plain name, and set"
              + " the client's namespace");
    }
    return registrationManager.register(RegistryFormat.checkStorable(instance));
  }

  /** Starts tracking a service's {@code UP} instances. The service does not need to exist yet. */
  public Discovery discover(String name) {
    return discover(name, instances -> {});
  }

  /**
   * Starts tracking a service, and calls a listener with the {@linkplain Discovery first list}
   * (even if it is empty, in this namespace) and with every changed list, one call at a time. While
   * the listener blocks, this discovery is not updated. Exceptions from the listener are logged.
   */
  public Discovery discover(String name, Consumer<List<ServiceInstance>> listener) {
    return new Discovery(
        client, parse(name), this::region, Objects.requireNonNull(listener, "listener"));
  }

  /**
   * Reads the sorted names of all services that have at least one instance, regardless of its
   * status.
   */
  public CompletableFuture<List<String>> services() {
    Get serving = Get.prefix(keys.serving()).keysOnly();
    Get standby = Get.prefix(keys.standby()).keysOnly();
    return client.executeAndDecode(
        Txn.of(serving, standby),
        done -> {
          Set<String> names = new TreeSet<>();
          addNames(keys.serving(), done.result(serving), names);
          addNames(keys.standby(), done.result(standby), names);
          return List.copyOf(names);
        });
  }

  /**
   * Reads the instances of a service, regardless of status and region, sorted by ID. A key that
   * does not contain a valid instance is logged and skipped.
   */
  public CompletableFuture<List<ServiceInstance>> instances(String name) {
    ServiceReference target = parse(name);
    NamespaceKeys targetKeys = new NamespaceKeys(target.namespace());
    Get serving = Get.prefix(NamespaceKeys.prefix(targetKeys.serving(), target.service()));
    Get standby = Get.prefix(NamespaceKeys.prefix(targetKeys.standby(), target.service()));
    String overrides = NamespaceKeys.prefix(targetKeys.overrides(), target.service());
    Transport transport = client.transport();
    return transport.start(caller ->
        transport
            .callOnLoop(Txn.of(serving, standby).call().onBehalfOf(caller))
            .exceptionallyCompose(error ->
                CompletableFuture.failedFuture(
                    Transport.unwrap(error) instanceof MooringException failure
                        ? target.explain(failure)
                        : error))
            .thenComposeAsync(
                done -> {
                  List<StoredInstance> found = new ArrayList<>();
                  addInstances(targetKeys.serving(), done.result(serving), found);
                  addInstances(targetKeys.standby(), done.result(standby), found);
                  return found.isEmpty() && target.crossesNamespaces()
                      ? CompletableFuture.failedFuture(target.notFound())
                      : withOverrides(overrides, found, caller);
                },
                transport.newMailbox()));
  }

  /**
   * Applies the overrides, which are read separately because the user may not have permission to
   * read them.
   */
  private CompletableFuture<List<ServiceInstance>> withOverrides(
      String prefix, List<StoredInstance> found, CompletableFuture<?> caller) {
    if (found.stream().allMatch(stored -> stored.foreign() == null)) {
      return CompletableFuture.completedFuture(applyOverrides("", List.of(), found));
    }
    return client
        .transport()
        .call(Get.prefix(prefix).call().onBehalfOf(caller))
        .thenApply(GetResult::keyValues)
        .exceptionallyCompose(error ->
            Transport.unwrap(error) instanceof MooringException failure
                    && failure.reason() == Reason.PERMISSION_DENIED
                ? CompletableFuture.completedFuture(List.of())
                : CompletableFuture.failedFuture(error))
        .thenApply(overrides -> applyOverrides(prefix, overrides, found));
  }

  private static List<ServiceInstance> applyOverrides(
      String prefix, List<KeyValue> overrides, List<StoredInstance> found) {
    Map<String, OverrideValue> byKey = new HashMap<>();
    for (KeyValue override : overrides) {
      byKey.put(override.key().toString(), OverrideValue.parseOrNone(override.value().toString()));
    }
    boolean hasConsulWeights = found.stream().anyMatch(StoredInstance::isUpWithConsulWeights);
    return found.stream()
        .map(stored ->
            stored.withConsulDefault(
                stored.withOverride(byKey.get(prefix + stored.instance().id())), hasConsulWeights))
        .sorted(Comparator.comparing(ServiceInstance::id))
        .toList();
  }

  /**
   * Adds the service names in a directory. The keys are sorted, so after a service's first key, its
   * other keys are skipped without decoding.
   */
  private static void addNames(String directory, GetResult keys, Set<String> names) {
    Bytes lastService = null;
    for (KeyValue found : keys.keyValues()) {
      if (lastService != null && found.key().startsWith(lastService)) {
        continue;
      }
      Optional<String> name = RegistryFormat.serviceOf(directory, found.key());
      if (name.isPresent()) {
        names.add(name.get());
        lastService = Bytes.of(NamespaceKeys.prefix(directory, name.get()));
      }
    }
  }

  private static void addInstances(String directory, GetResult keys, List<StoredInstance> into) {
    for (KeyValue found : keys.keyValues()) {
      RegistryFormat.read(directory, found).ifPresent(into::add);
    }
  }

  private ServiceReference parse(String name) {
    return ServiceReference.parse(
        ServiceInstance.checkSegment("a service name", name), keys.name());
  }
}
