package io.mooring.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.client.internal.ControlValue;
import io.mooring.registry.Instance.Registration;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads the values that frameworks write. Only an address is required. Any other field that is
 * absent, or has another type, gets the default of its framework.
 */
final class Decoders {

  private static final int DEFAULT_WEIGHT = 100;
  private static final int KITEX_WEIGHT = 10;
  private static final int SKYDNS_PRIORITY = 10;

  private Decoders() {}

  /** Returns the instance in a key; null for a value that is well-formed, but no instance. */
  static @Nullable Registration instance(Source source, byte[] key, String value)
      throws MalformedException {
    Registration found =
        switch (source.layout()) {
          case MOORING -> underServices(object(value), source.equals(Source.STANDBY));
          case KRATOS -> kratos(Layout.KRATOS, object(value), Status.UP);
          case GO_MICRO -> goMicro(object(value));
          case KITEX, HERTZ -> kitex(source.layout(), object(value));
          case DUBBO -> dubboProvider(KeyNames.lastSegment(key));
          case SKYDNS -> skyDns(object(value));
          case GO_ZERO -> goZero(value);
          case GRPC -> grpc(object(value), Status.UP);
        };
    if (found != null && Endpoint.parse(found.urls().get(0)) == null) {
      throw new MalformedException("the address is neither HOST:PORT nor a URL with a host");
    }
    return found;
  }

  /** Four frameworks write here; their fields tell them apart. */
  private static Registration underServices(JsonObject json, boolean standby)
      throws MalformedException {
    Status status = standby ? standbyStatus(json) : Status.UP;
    boolean hasAddr = json.getValue("Addr") instanceof String;
    if (json.getValue("endpoints") instanceof JsonArray urls && !urls.isEmpty()) {
      return kratos(hasAddr ? Layout.MOORING : Layout.KRATOS, json, status);
    }
    if (hasAddr) {
      return grpc(json, status);
    }
    if (json.containsKey("serviceName") && !standby) {
      return dubboApplication(json);
    }
    throw new MalformedException("the value has neither \"endpoints\" nor \"Addr\"");
  }

  private static Status standbyStatus(JsonObject json) {
    return switch (text(json, "status")) {
      case "STARTING" -> Status.STARTING;
      case "DRAINED" -> Status.DRAINED;
      default -> Status.DOWN;
    };
  }

  private static Registration kratos(Layout layout, JsonObject json, Status status)
      throws MalformedException {
    if (!(json.getValue("endpoints") instanceof JsonArray endpoints) || endpoints.isEmpty()) {
      throw new MalformedException("the value has no \"endpoints\"");
    }
    List<String> urls = new ArrayList<>();
    endpoints.forEach(url -> urls.add(String.valueOf(url)));
    return weighted(layout, urls, text(json, "version"), strings(json, "metadata"), status);
  }

  private static Registration grpc(JsonObject json, Status status) throws MalformedException {
    List<String> urls = List.of(url("grpc", required(json, "Addr")));
    return weighted(Layout.GRPC, urls, "", strings(json, "Metadata"), status);
  }

  private static Registration goZero(String value) {
    return weighted(Layout.GO_ZERO, List.of(url("grpc", value.strip())), "", Map.of(), Status.UP);
  }

  /** Each key has one node. The field {@code endpoints} describes methods, not addresses. */
  private static Registration goMicro(JsonObject json) throws MalformedException {
    if (!(json.getValue("nodes") instanceof JsonArray nodes
        && !nodes.isEmpty()
        && nodes.getValue(0) instanceof JsonObject node)) {
      throw new MalformedException("the value has no \"nodes\"");
    }
    Map<String, String> metadata = strings(json, "metadata");
    metadata.putAll(strings(node, "metadata"));
    List<String> urls = List.of(required(node, "address"));
    return weighted(Layout.GO_MICRO, urls, text(json, "version"), metadata, Status.UP);
  }

  private static Registration kitex(Layout layout, JsonObject json) throws MalformedException {
    String address = required(json, "address");
    return new Registration(
        layout,
        List.of(layout == Layout.HERTZ ? url("http", address) : address),
        "",
        strings(json, "tags"),
        atLeast(1, json.getValue("weight"), KITEX_WEIGHT),
        0,
        Status.UP);
  }

  /** The key ends with the provider's URL, whose query has all its settings. */
  private static Registration dubboProvider(String encodedUrl) throws MalformedException {
    String[] url;
    try {
      url = URLDecoder.decode(encodedUrl, UTF_8).split("\\?", 2);
    } catch (IllegalArgumentException badEscape) {
      throw new MalformedException("the key does not end with an encoded URL");
    }
    if (!url[0].contains("://")) {
      throw new MalformedException("the key does not end with an encoded URL");
    }
    Map<String, String> settings = new TreeMap<>();
    for (String setting : url.length == 2 ? url[1].split("&", -1) : new String[0]) {
      String[] pair = setting.split("=", 2);
      if (!pair[0].isEmpty()) {
        settings.put(pair[0], pair.length == 2 ? pair[1] : "");
      }
    }
    boolean off =
        "false".equals(settings.get("enabled")) || "true".equals(settings.get("disabled"));
    return dubbo(url[0], settings, off);
  }

  private static Registration dubboApplication(JsonObject json) throws MalformedException {
    boolean off =
        Boolean.FALSE.equals(json.getValue("enabled"))
            || Boolean.FALSE.equals(json.getValue("healthy"));
    return dubbo(hostAndPort(json), strings(json, "metadata"), off);
  }

  private static Registration dubbo(String url, Map<String, String> metadata, boolean off) {
    return new Registration(
        Layout.DUBBO,
        List.of(url),
        metadata.getOrDefault("version", ""),
        metadata,
        atLeast(0, metadata.get("weight"), DEFAULT_WEIGHT),
        0,
        off ? Status.DOWN : Status.UP);
  }

  /** Records of text alone, and those of mail servers, are no instances. */
  private static @Nullable Registration skyDns(JsonObject json) throws MalformedException {
    if (Boolean.TRUE.equals(json.getValue("mail"))
        || (text(json, "host").isEmpty() && !text(json, "text").isEmpty())) {
      return null;
    }
    Map<String, String> metadata = new TreeMap<>();
    for (String field : List.of("group", "text", "ttl")) {
      if (json.getValue(field) != null) {
        metadata.put(field, String.valueOf(json.getValue(field)));
      }
    }
    return new Registration(
        Layout.SKYDNS,
        List.of(hostAndPort(json)),
        "",
        metadata,
        atLeast(1, json.getValue("weight"), DEFAULT_WEIGHT),
        Math.min(Character.MAX_VALUE, atLeast(1, json.getValue("priority"), SKYDNS_PRIORITY)),
        Status.UP);
  }

  static Control control(String service, byte[] key, String value, long modRevision)
      throws MalformedException {
    try {
      ControlValue it = ControlValue.parse(value);
      String id = KeyNames.lastSegment(key);
      return new Control(
          service, id, it.drain(), it.weight(), it.by(), it.reason(), it.time(), modRevision);
    } catch (IllegalArgumentException e) {
      throw new MalformedException(String.valueOf(e.getMessage()));
    }
  }

  private static Registration weighted(
      Layout layout,
      List<String> urls,
      String version,
      Map<String, String> metadata,
      Status status) {
    int weight = atLeast(1, metadata.get("weight"), DEFAULT_WEIGHT);
    return new Registration(layout, urls, version, metadata, weight, 0, status);
  }

  static JsonObject object(String value) throws MalformedException {
    try {
      return new JsonObject(value);
    } catch (DecodeException e) {
      throw new MalformedException("the value is not a JSON object");
    }
  }

  private static String url(String scheme, String address) {
    return address.contains("://") ? address : scheme + "://" + address;
  }

  private static String hostAndPort(JsonObject json) throws MalformedException {
    return new Endpoint("", required(json, "host"), atLeast(1, json.getValue("port"), 0)).address();
  }

  private static String text(JsonObject json, String field) {
    return json.getValue(field) instanceof String text ? text : "";
  }

  private static String required(JsonObject json, String field) throws MalformedException {
    String text = text(json, field);
    if (text.isEmpty()) {
      throw new MalformedException("the value has no \"" + field + "\"");
    }
    return text;
  }

  /** Returns the entries of an object, sorted. A value that is no string becomes its JSON. */
  private static Map<String, String> strings(JsonObject json, String field) {
    Map<String, String> strings = new TreeMap<>();
    if (json.getValue(field) instanceof JsonObject entries) {
      for (Map.Entry<String, Object> entry : entries) {
        strings.put(entry.getKey(), entry.getValue() == null ? "" : entry.getValue().toString());
      }
    }
    return strings;
  }

  /** Reads an integer from a number or a string. */
  private static int atLeast(int min, @Nullable Object value, int otherwise) {
    try {
      int number = value == null ? otherwise : Integer.parseInt(value.toString());
      return number >= min ? number : otherwise;
    } catch (NumberFormatException e) {
      return otherwise;
    }
  }
}
