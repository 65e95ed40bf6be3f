package io.mooring.client;

import io.mooring.client.ServiceInstance.Status;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The keys and values of the registry, which programs in other languages read and write, too.
 *
 * <pre>
 *   /services/NAME/ID                    an instance that takes traffic
 *   /mooring/registry/standby/NAME/ID    an instance that does not; the value has a status
 *   /mooring/registry/control/NAME/ID    an operator's drain or weight
 * </pre>
 *
 * A value has the fields of Kratos, and {@code Addr} for etcd's Go resolver.
 */
final class RegistryFormat {
  static final String SERVING = "/services/";
  static final String STANDBY = "/mooring/registry/standby/";
  static final String CONTROL = "/mooring/registry/control/";

  private RegistryFormat() {}

  /** The prefix of one service's keys in one of the three directories. */
  static String prefix(String directory, String name) {
    return directory + name + "/";
  }

  static String key(String directory, ServiceInstance instance) {
    return prefix(directory, instance.name()) + instance.id();
  }

  /**
   * Throws now what would otherwise be thrown in the middle of a write, and leave it unfinished.
   */
  static ServiceInstance checkStorable(ServiceInstance instance) {
    var unused = Bytes.utf8(encode(instance));
    return instance;
  }

  static String encode(ServiceInstance instance) {
    JsonObject json =
        new JsonObject()
            .put("id", instance.id())
            .put("name", instance.name())
            .put("version", instance.version())
            .put("metadata", new JsonObject(new LinkedHashMap<>(instance.metadata())))
            .put("endpoints", new JsonArray(instance.urls()))
            .put("Addr", instance.address());
    if (instance.status() != Status.UP) {
      json.put("status", instance.status().name());
    }
    return json.encode();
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
    if (json.getValue("version") instanceof String version) {
      builder.version(version);
    }
    // etcd's manager capitalizes the field, and allows any JSON in it.
    if (json.getValue("metadata", json.getValue("Metadata")) instanceof JsonObject metadata) {
      for (Map.Entry<String, Object> entry : metadata) {
        String text = entry.getValue() == null ? "" : entry.getValue().toString();
        if (!entry.getKey().equals(ServiceInstance.WEIGHT)
            || ServiceInstance.parseWeight(text) > 0) {
          builder.metadata(entry.getKey(), text);
        }
      }
    }
    return builder.status(directory.equals(SERVING) ? Status.UP : standbyStatus(json)).build();
  }

  /**
   * Returns the instance as its control key wants it published.
   *
   * @throws IllegalArgumentException if the value of the control key is malformed
   */
  static ServiceInstance controlled(ServiceInstance instance, String control) {
    JsonObject json = parse(control);
    ServiceInstance.Builder builder = instance.toBuilder();
    Object drain = json.getValue("drain");
    if (drain != null && !(drain instanceof Boolean)) {
      throw new IllegalArgumentException("\"drain\" must be true or false");
    }
    if (Boolean.TRUE.equals(drain)) {
      builder.status(Status.DRAINED);
    }
    Object weight = json.getValue("weight");
    if (weight != null) {
      builder.metadata(ServiceInstance.WEIGHT, weight.toString());
    }
    return builder.build();
  }

  private static ServiceInstance.Builder withEndpoints(String name, JsonObject json) {
    ServiceInstance.Builder builder = null;
    if (json.getValue("endpoints") instanceof JsonArray endpoints) {
      for (Object endpoint : endpoints) {
        String url = String.valueOf(endpoint);
        builder = builder == null ? ServiceInstance.builder(name, url) : builder.endpoint(url);
      }
    }
    if (builder != null) {
      return builder;
    }
    if (json.getValue("Addr") instanceof String address) {
      // An address alone comes from etcd's endpoint manager, which serves gRPC.
      return ServiceInstance.builder(name, "grpc://" + address);
    }
    throw new IllegalArgumentException("the value has neither \"endpoints\" nor \"Addr\"");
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
