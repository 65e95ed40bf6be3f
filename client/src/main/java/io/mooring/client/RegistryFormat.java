package io.mooring.client;

import io.mooring.api.registry.ConsulWeight;
import io.mooring.api.registry.InstanceRecord;
import io.mooring.api.registry.NamespaceKeys;
import io.mooring.api.registry.OverrideValue;
import io.mooring.client.ServiceInstance.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts between a {@link ServiceInstance} and its {@link InstanceRecord}. {@link NamespaceKeys}
 * defines the key layout.
 */
final class RegistryFormat {

  private RegistryFormat() {}

  static String key(String directory, ServiceInstance instance) {
    return NamespaceKeys.key(directory, instance.name(), instance.id());
  }

  /**
   * Validates the instance eagerly, because an exception in the middle of a write would leave the
   * write unfinished.
   */
  static ServiceInstance checkStorable(ServiceInstance instance) {
    var _ = Bytes.utf8(toRecord(instance, 0).encode());
    return instance;
  }

  /**
   * Returns the instance's record in the <i>own</i> form, before checks and overrides are applied;
   * see {@link InstanceRecord}.
   *
   * @param since see {@link RegistrationEpoch}
   */
  static InstanceRecord toRecord(ServiceInstance instance, long since) {
    // The check starts out passing, so that the instance is available even if no member probes it.
    List<InstanceRecord.Check> checks =
        instance.healthCheck().stream()
            .map(
                url -> InstanceRecord.Check.passingProbe("health", url, instance.checkIntervalMs()))
            .toList();
    return InstanceRecord.of(
            instance.name(),
            instance.id(),
            instance.metadata(),
            instance.urls(),
            instance.address())
        .setVersion(instance.version())
        .setSince(since)
        .setChecks(checks)
        .setStatus(InstanceRecord.Status.valueOf(instance.status().name()));
  }

  /**
   * Parses a key's value in order to read individual fields. Returns an empty record if the value
   * is malformed.
   */
  static InstanceRecord fieldsOf(KeyValue found) {
    try {
      return InstanceRecord.parse(found.value().toString(), false);
    } catch (IllegalArgumentException e) {
      return InstanceRecord.parse("{}", false);
    }
  }

  /** Returns the service name in an instance key, or empty for any other key. */
  static Optional<String> serviceOf(String directory, Bytes key) {
    String[] parts = key.toString().substring(directory.length()).split("/", -1);
    return key.isText()
            && parts.length == 2
            && Stream.of(parts).allMatch(ServiceInstance::isSegment)
        ? Optional.of(parts[0])
        : Optional.empty();
  }

  /**
   * An instance as it is stored.
   *
   * @param foreign the record if another framework wrote it, or else null. Such a record does not
   *     include overrides.
   */
  record StoredInstance(
      ServiceInstance instance, @Nullable InstanceRecord foreign, ConsulWeight consulWeight) {

    /** Returns whether the instance changes its service's default; see {@link ConsulWeight}. */
    boolean isUpWithConsulWeights() {
      return consulWeight == ConsulWeight.STATED && instance.status() == Status.UP;
    }

    /** Applies the default weight that {@link ConsulWeight} describes to this key's instance. */
    ServiceInstance withConsulDefault(ServiceInstance effective, boolean statedByUpInstance) {
      return statedByUpInstance && consulWeight == ConsulWeight.OMITTED && foreign == null
          ? effective.toBuilder().weight(ConsulWeight.ofOmitted(true)).build()
          : effective;
    }

    /** Returns the instance as callers should see it, with the override applied. */
    ServiceInstance withOverride(@Nullable OverrideValue override) {
      return foreign == null || override == null
          ? instance
          : toInstance(instance.name(), instance.id(), foreign.withOverride(override));
    }
  }

  /**
   * Decodes the instance in a key. An invalid key is logged and skipped, so that it cannot hide the
   * valid ones.
   */
  static Optional<StoredInstance> read(String directory, KeyValue found) {
    try {
      return Optional.of(decode(directory, found.key().toString(), found.value().toString()));
    } catch (IllegalArgumentException e) {
      StepExecutor.warn("skipping invalid registry key " + found.key(), e);
      return Optional.empty();
    }
  }

  /**
   * Decodes an instance written by this client, Kratos or etcd's endpoint manager. The key
   * determines the name, the ID and whether the instance is up.
   *
   * @throws IllegalArgumentException if the key or value does not describe an instance
   */
  static StoredInstance decode(String directory, String key, String value) {
    int slash = key.indexOf('/', directory.length());
    if (slash < 0) {
      throw new IllegalArgumentException("the key has no instance ID");
    }
    String name = key.substring(directory.length(), slash);
    boolean serving = directory.endsWith(NamespaceKeys.DEFAULT.serving());
    InstanceRecord record = InstanceRecord.parse(value, serving);
    return new StoredInstance(
        toInstance(name, key.substring(slash + 1), record),
        record.hasClientLayout() ? null : record,
        record.consulWeight());
  }

  /**
   * Converts a record to an instance.
   *
   * @throws IllegalArgumentException if it has no usable endpoint
   */
  static ServiceInstance toInstance(String name, String id, InstanceRecord record) {
    ServiceInstance.Builder builder =
        withEndpoints(name, record.urls()).id(id).version(record.version());
    for (Map.Entry<String, String> entry : record.metadata().entrySet()) {
      boolean isWeight = entry.getKey().equals(ServiceInstance.WEIGHT);
      if (!isWeight || OverrideValue.parseWeight(entry.getValue()) > 0) {
        builder.metadata(entry.getKey(), entry.getValue());
      }
    }
    record.checks().stream()
        .filter(check -> ServiceInstance.isValidHealthCheck(check.url(), check.intervalMs()))
        .findFirst()
        .ifPresent(
            check -> builder.healthCheck(check.url(), Duration.ofMillis(check.intervalMs())));
    return builder.status(Status.valueOf(record.status().name())).build();
  }

  /** Returns a builder with the usable endpoints, skipping others such as Unix sockets. */
  private static ServiceInstance.Builder withEndpoints(String name, List<String> urls) {
    ServiceInstance.Builder builder = null;
    String rejection = "the value has neither \"endpoints\" nor \"Addr\"";
    for (String endpoint : urls) {
      String url = Authority.withDefaultPort(endpoint);
      try {
        builder = builder == null ? ServiceInstance.builder(name, url) : builder.endpoint(url);
      } catch (IllegalArgumentException e) {
        rejection = String.valueOf(e.getMessage());
      }
    }
    if (builder == null) {
      throw new IllegalArgumentException(rejection);
    }
    return builder;
  }
}
