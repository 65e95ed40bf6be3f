package io.mooring.client;

import io.mooring.client.MooringException.Reason;
import io.mooring.client.RegistryFormat.Stored;
import io.mooring.client.internal.ControlValue;
import io.mooring.client.internal.NamespaceKeys;
import io.mooring.client.internal.Transport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Registers the instances of services, and finds them. Each client has one, which ends with it.
 *
 * <p>An instance that takes traffic is the key {@code /services/NAME/ID}, in a format that Kratos
 * and etcd's Go resolver read and write. That resolver must be of etcd 3.5.27, 3.6.8 or later:
 * earlier ones panic on the metadata. To register, a user must be allowed to read and write {@code
 * /services/NAME/} and {@code /mooring/registry/standby/NAME/}, and to read {@code
 * /mooring/registry/control/NAME/}. To discover, reading the first is enough, but the drains and
 * weights of other frameworks' instances apply only if the user may also read the last.
 *
 * <p>A method that takes the name of a service throws {@link IllegalArgumentException} if it is
 * empty, or contains {@code /} or a control character.
 */
public final class Registry {

  private final MooringClient client;
  private final Registrar registrar;
  private final NamespaceKeys keys;

  Registry(MooringClient client, Registrar registrar) {
    this.client = client;
    this.registrar = registrar;
    this.keys = client.namespace();
  }

  /** Returns the name of its {@linkplain ClientBuilder#namespace namespace}. */
  public String namespace() {
    return keys.name();
  }

  /**
   * Publishes an instance until the registration or the client is closed. If the process dies, the
   * instance expires after {@link ClientBuilder#sessionTtl}; all instances of a client share one
   * lease. An instance that another process has registered under the same id is replaced, and
   * returns only when this one has left.
   *
   * <p>The future completes when the instance is stored. If it fails or is cancelled, the instance
   * is withdrawn. It fails with {@code ALREADY_EXISTS} if this client has an open registration with
   * the same name and id.
   *
   * @throws IllegalArgumentException if a text of the instance has an unpaired surrogate
   */
  public CompletableFuture<Registration> register(ServiceInstance instance) {
    return registrar.register(
        RegistryFormat.checkStorable(Objects.requireNonNull(instance, "instance")));
  }

  /** Starts to follow the instances of a service that are up. The service need not exist yet. */
  public Discovery discover(String name) {
    return discover(name, instances -> {});
  }

  /**
   * Starts to follow a service, and calls a listener with the first list, even if it is empty, and
   * with each changed one, one call at a time. While it blocks, this discovery does not advance.
   * What it throws is logged.
   */
  public Discovery discover(String name, Consumer<List<ServiceInstance>> listener) {
    return new Discovery(client, checkName(name), Objects.requireNonNull(listener, "listener"));
  }

  /** Reads the sorted names of all services that have an instance, of any status. */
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
   * Reads the instances of a service, of any status, sorted by id. A key that holds no instance is
   * logged and left out.
   */
  public CompletableFuture<List<ServiceInstance>> instances(String name) {
    Get serving = Get.prefix(NamespaceKeys.prefix(keys.serving(), checkName(name)));
    Get standby = Get.prefix(NamespaceKeys.prefix(keys.standby(), name));
    Transport transport = client.transport();
    return transport.start(
        caller ->
            transport
                .callOnLoop(Txn.of(serving, standby).call().onBehalfOf(caller))
                .thenComposeAsync(
                    done -> {
                      List<Stored> found = new ArrayList<>();
                      addInstances(keys.serving(), done.result(serving), found);
                      addInstances(keys.standby(), done.result(standby), found);
                      return withOverrides(name, found, caller);
                    },
                    transport.newMailbox()));
  }

  /** The overrides are a separate read, because the user may not be allowed to read them. */
  private CompletableFuture<List<ServiceInstance>> withOverrides(
      String name, List<Stored> found, CompletableFuture<?> caller) {
    if (found.stream().allMatch(stored -> stored.foreign() == null)) {
      return CompletableFuture.completedFuture(apply("", List.of(), found));
    }
    String prefix = NamespaceKeys.prefix(keys.control(), name);
    return client
        .transport()
        .call(Get.prefix(prefix).call().onBehalfOf(caller))
        .thenApply(GetResult::keyValues)
        .exceptionallyCompose(
            error ->
                Transport.unwrap(error) instanceof MooringException failure
                        && failure.reason() == Reason.PERMISSION_DENIED
                    ? CompletableFuture.completedFuture(List.of())
                    : CompletableFuture.failedFuture(error))
        .thenApply(overrides -> apply(prefix, overrides, found));
  }

  private static List<ServiceInstance> apply(
      String prefix, List<KeyValue> overrides, List<Stored> found) {
    Map<String, ControlValue> byKey = new HashMap<>();
    for (KeyValue override : overrides) {
      byKey.put(override.key().toString(), ControlValue.parseOrNone(override.value().toString()));
    }
    return found.stream()
        .map(stored -> stored.under(byKey.get(prefix + stored.instance().id())))
        .sorted(Comparator.comparing(ServiceInstance::id))
        .toList();
  }

  private static void addNames(String directory, GetResult keys, Set<String> names) {
    for (KeyValue found : keys.keyValues()) {
      RegistryFormat.serviceOf(directory, found.key()).ifPresent(names::add);
    }
  }

  private static void addInstances(String directory, GetResult keys, List<Stored> into) {
    for (KeyValue found : keys.keyValues()) {
      RegistryFormat.read(directory, found).ifPresent(into::add);
    }
  }

  private static String checkName(String name) {
    return ServiceInstance.checkSegment("a service name", name);
  }
}
