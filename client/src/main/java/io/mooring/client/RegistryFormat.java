package io.mooring.client;

import static io.mooring.client.internal.JsonFields.field;

import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.internal.CheckResults;
import io.mooring.client.internal.ControlValue;
import io.mooring.client.internal.InstanceValue;
import io.mooring.client.internal.NamespaceKeys;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The values of the registry, which programs in other languages read and write, too. A value has
 * the fields of Kratos, {@code Addr} for etcd's Go resolver, and {@code since} for {@link
 * Seniority}. {@link NamespaceKeys} has the keys.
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
    var unused = Bytes.utf8(encode(instance, 0).json());
    return instance;
  }

  static InstanceValue encode(ServiceInstance instance, long since) {
    JsonObject json =
        new JsonObject()
            .put("id", instance.id())
            .put("name", instance.name())
            .put("version", instance.version())
            .put("metadata", new JsonObject(new LinkedHashMap<>(instance.metadata())))
            .put("endpoints", new JsonArray(instance.urls()))
            .put("Addr", instance.address())
            .put("since", since);
    // It passes until a member finds otherwise: the instance must not depend on being probed.
    instance
        .healthCheck()
        .ifPresent(
            url ->
                json.put(
                    CheckResults.CHECKS,
                    JsonArray.of(
                        new JsonObject()
                            .put("id", "health")
                            .put("url", url)
                            .put("intervalMs", instance.checkIntervalMs())
                            .put(CheckResults.STATUS, "passing")
                            .put(CheckResults.REASON, ""))));
    if (instance.status() != Status.UP) {
      json.put("status", instance.status().name());
    }
    return new InstanceValue(instance.status() == Status.UP, json.encode());
  }

  /** Returns the {@code since} of any value, or 0 if it has none. */
  static long since(String value) {
    try {
      return parse(value).getValue("since") instanceof Number since ? since.longValue() : 0;
    } catch (IllegalArgumentException e) {
      return 0;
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

  /** Returns the instance in a key, or logs why there is none: one bad key must hide no other. */
  static Optional<ServiceInstance> read(String directory, KeyValue found) {
    try {
      return Optional.of(decode(directory, found.key().toString(), found.value().toString()));
    } catch (IllegalArgumentException e) {
      Steps.warn("the registry skips " + found.key(), e);
      return Optional.empty();
    }
  }

  /**
   * Reads an instance that this client, Kratos or etcd's endpoint manager wrote. The key decides on
   * name and id, and on whether the instance is up.
   *
   * @throws IllegalArgumentException if the key or the value is not that of an instance
   */
  static ServiceInstance decode(String directory, String key, String value) {
    int slash = key.indexOf('/', directory.length());
    if (slash < 0) {
      throw new IllegalArgumentException("the key has no instance id");
    }
    String name = key.substring(directory.length(), slash);
    JsonObject json = parse(value);
    ServiceInstance.Builder builder = withEndpoints(name, json).id(key.substring(slash + 1));
    if (field(json, "version") instanceof String version) {
      builder.version(version);
    }
    // etcd's manager allows any JSON in this field.
    if (field(json, "metadata") instanceof JsonObject metadata) {
      for (Map.Entry<String, Object> entry : metadata) {
        String text = entry.getValue() == null ? "" : entry.getValue().toString();
        if (!entry.getKey().equals(ServiceInstance.WEIGHT) || ControlValue.parseWeight(text) > 0) {
          builder.metadata(entry.getKey(), text);
        }
      }
    }
    for (JsonObject check : CheckResults.checks(json)) {
      if (check.getValue("url") instanceof String url
          && check.getValue("intervalMs") instanceof Number ms
          && ServiceInstance.isHealthCheck(url, ms.longValue())) {
        builder.healthCheck(url, Duration.ofMillis(ms.longValue()));
        break;
      }
    }
    return builder
        .status(
            directory.endsWith(NamespaceKeys.DEFAULT.serving()) ? Status.UP : standbyStatus(json))
        .build();
  }

  /** An endpoint that cannot be called, such as a Unix socket, does not hide the others. */
  private static ServiceInstance.Builder withEndpoints(String name, JsonObject json) {
    ServiceInstance.Builder builder = null;
    String refusal = "the value has neither \"endpoints\" nor \"Addr\"";
    for (Object endpoint : urls(json)) {
      String url = Authority.withDefaultPort(String.valueOf(endpoint));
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

  private static JsonArray urls(JsonObject json) {
    if (field(json, "endpoints") instanceof JsonArray endpoints && !endpoints.isEmpty()) {
      return endpoints;
    }
    // An address alone comes from etcd's endpoint manager, which serves gRPC.
    return field(json, "Addr") instanceof String address
        ? JsonArray.of(address.contains("://") ? address : "grpc://" + address)
        : JsonArray.of();
  }

  private static Status standbyStatus(JsonObject json) {
    for (Status status : Status.values()) {
      if (status != Status.UP && status.name().equals(json.getValue("status"))) {
        return status;
      }
    }
    return Status.DOWN;
  }

  private static JsonObject parse(String value) {
    try {
      return new JsonObject(value);
    } catch (DecodeException e) {
      throw new IllegalArgumentException("the value is not a JSON object", e);
    }
  }
}
