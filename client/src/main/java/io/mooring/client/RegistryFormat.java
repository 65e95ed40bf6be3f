package io.mooring.client;

import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.internal.ControlValue;
import io.mooring.client.internal.InstanceRecord;
import io.mooring.client.internal.NamespaceKeys;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts between a {@link ServiceInstance} and its {@link InstanceRecord}. {@link NamespaceKeys}
 * has the keys.
 */
final class RegistryFormat {

  private RegistryFormat() {}

  static String key(String directory, ServiceInstance instance) {
    return NamespaceKeys.key(directory, instance.name(), instance.id());
  }

  /**
   * Throws now what would otherwise be thrown in the middle of a write, and leave it unfinished.
   */
  static ServiceInstance checkStorable(ServiceInstance instance) {
    var unused = Bytes.utf8(toRecord(instance, 0).encode());
    return instance;
  }

  /**
   * Returns the own form of an instance.
   *
   * @param since as in {@link Seniority}
   */
  static InstanceRecord toRecord(ServiceInstance instance, long since) {
    // It passes until a member finds otherwise: the instance must not depend on being probed.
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

  /** Returns the record in a key, for its fields alone; an empty one if the value is malformed. */
  static InstanceRecord fieldsOf(KeyValue found) {
    try {
      return InstanceRecord.parse(found.value().toString(), false);
    } catch (IllegalArgumentException e) {
      return InstanceRecord.parse("{}", false);
    }
  }

  /** Returns the name of the service to which a key belongs, if it is the key of an instance. */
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
   * @param foreign its record if that is another framework's, which contains no overrides
   */
  record Stored(ServiceInstance instance, @Nullable InstanceRecord foreign) {

    /** Returns the instance as callers must see it under a control key. */
    ServiceInstance under(@Nullable ControlValue control) {
      return foreign == null || control == null
          ? instance
          : toInstance(instance.name(), instance.id(), foreign.withControl(control));
    }
  }

  /** Returns the instance in a key, or logs why there is none: one bad key must hide no other. */
  static Optional<Stored> read(String directory, KeyValue found) {
    try {
      return Optional.of(decode(directory, found.key().toString(), found.value().toString()));
    } catch (IllegalArgumentException e) {
      Steps.warn("skipping invalid registry key " + found.key(), e);
      return Optional.empty();
    }
  }

  /**
   * Reads an instance that this client, Kratos or etcd's endpoint manager wrote. The key decides on
   * name and id, and on whether the instance is up.
   *
   * @throws IllegalArgumentException if the key or the value is not that of an instance
   */
  static Stored decode(String directory, String key, String value) {
    int slash = key.indexOf('/', directory.length());
    if (slash < 0) {
      throw new IllegalArgumentException("the key has no instance ID");
    }
    String name = key.substring(directory.length(), slash);
    boolean serving = directory.endsWith(NamespaceKeys.DEFAULT.serving());
    InstanceRecord record = InstanceRecord.parse(value, serving);
    return new Stored(
        toInstance(name, key.substring(slash + 1), record),
        record.hasClientLayout() ? null : record);
  }

  /**
   * Returns the instance in a record.
   *
   * @throws IllegalArgumentException if it has no endpoint that can be called
   */
  static ServiceInstance toInstance(String name, String id, InstanceRecord record) {
    ServiceInstance.Builder builder =
        withEndpoints(name, record.urls()).id(id).version(record.version());
    for (Map.Entry<String, String> entry : record.metadata().entrySet()) {
      boolean isWeight = entry.getKey().equals(ServiceInstance.WEIGHT);
      if (!isWeight || ControlValue.parseWeight(entry.getValue()) > 0) {
        builder.metadata(entry.getKey(), entry.getValue());
      }
    }
    record.checks().stream()
        .filter(check -> ServiceInstance.isHealthCheck(check.url(), check.intervalMs()))
        .findFirst()
        .ifPresent(
            check -> builder.healthCheck(check.url(), Duration.ofMillis(check.intervalMs())));
    return builder.status(Status.valueOf(record.status().name())).build();
  }

  /** An endpoint that cannot be called, such as a Unix socket, does not hide the others. */
  private static ServiceInstance.Builder withEndpoints(String name, List<String> urls) {
    ServiceInstance.Builder builder = null;
    String refusal = "the value has neither \"endpoints\" nor \"Addr\"";
    for (String endpoint : urls) {
      String url = Authority.withDefaultPort(endpoint);
      try {
        builder = builder == null ? ServiceInstance.builder(name, url) : builder.endpoint(url);
      } catch (IllegalArgumentException e) {
        refusal = String.valueOf(e.getMessage());
      }
    }
    if (builder == null) {
      throw new IllegalArgumentException(refusal);
    }
    return builder;
  }
}
