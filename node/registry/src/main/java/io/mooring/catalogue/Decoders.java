package io.mooring.catalogue;

import static io.mooring.api.registry.JsonFields.field;
import static io.mooring.api.registry.JsonFields.strings;
import static io.mooring.api.registry.JsonFields.text;
import static io.mooring.catalogue.FrameworkFields.intAtLeast;
import static io.mooring.catalogue.FrameworkFields.required;
import static io.mooring.catalogue.Instance.DEFAULT_WEIGHT;

import io.mooring.api.registry.InstanceRecord;
import io.mooring.api.registry.JsonText;
import io.mooring.api.registry.OverrideValue;
import io.mooring.catalogue.Instance.Decoded;
import io.mooring.config.catalogue.Layout;
import io.mooring.config.catalogue.Source;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the values that each framework writes. Only the address is required. Any other field that
 * is missing or has the wrong type gets the framework's default.
 */
final class Decoders {

  private static final int KITEX_DEFAULT_WEIGHT = 10;
  private static final int SKYDNS_DEFAULT_PRIORITY = 10;

  private Decoders() {}

  /**
   * Decodes an instance. Returns null if the value is well-formed but does not describe an
   * instance.
   */
  static @Nullable Decoded decodeInstance(Source source, byte[] key, String value)
      throws MalformedException {
    Decoded found =
        switch (source.layout()) {
          case MOORING -> decodeSharedLayout(parseObject(value), isStandby(source));
          case KRATOS -> decodeKratos(Layout.KRATOS, InstanceRecord.of(parseObject(value), true));
          case GO_MICRO -> decodeGoMicro(parseObject(value));
          case KITEX, HERTZ -> decodeKitex(source.layout(), parseObject(value));
          case DUBBO -> DubboDecoder.decodeProvider(KeyNames.lastSegment(key));
          case SKYDNS -> decodeSkyDns(parseObject(value));
          case GO_ZERO -> decodeGoZero(value);
          case GRPC -> decodeGrpc(InstanceRecord.of(parseObject(value), true));
        };
    if (found != null && Endpoint.parse(found.urls().get(0)) == null) {
      throw new MalformedException("the address is neither HOST:PORT nor a URL with a host");
    }
    return found;
  }

  private static boolean isStandby(Source source) {
    return source.equals(Source.STANDBY) || source.equals(Nodes.DOWN);
  }

  /**
   * Decodes a value in the Java client's directories. Four frameworks write to {@code /services/},
   * and are distinguished by their fields.
   */
  private static Decoded decodeSharedLayout(JsonObject json, boolean standby)
      throws MalformedException {
    InstanceRecord record = InstanceRecord.of(json, !standby);
    if (record.hasClientLayout()) {
      return decodeKratos(Layout.MOORING, record).withChecksAndOrigin(record);
    }
    if (record.hasEndpoints()) {
      return decodeKratos(Layout.KRATOS, record);
    }
    if (record.hasAddress()) {
      return decodeGrpc(record);
    }
    if (field(json, "serviceName") != null && !standby) {
      return DubboDecoder.decodeApplication(json);
    }
    throw new MalformedException("the value has neither \"endpoints\" nor \"Addr\"");
  }

  private static Decoded decodeKratos(Layout layout, InstanceRecord record)
      throws MalformedException {
    if (!record.hasEndpoints()) {
      throw new MalformedException("the value has no \"endpoints\"");
    }
    List<String> urls = record.urls();
    // Kratos picks an endpoint by scheme, so an endpoint without a host must not invalidate the
    // others.
    urls.sort(Comparator.comparing(url -> Endpoint.parse(url) == null));
    return withWeightFromMetadata(
        layout, urls, record.version(), record.metadata(), Status.of(record.status()));
  }

  private static Decoded decodeGrpc(InstanceRecord record) throws MalformedException {
    if (record.address().isEmpty()) {
      throw new MalformedException("the value has no \"Addr\"");
    }
    List<String> urls = List.of(url("grpc", record.address()));
    return withWeightFromMetadata(
        Layout.GRPC, urls, "", record.metadata(), Status.of(record.status()));
  }

  private static Decoded decodeGoZero(String value) {
    return withWeightFromMetadata(
        Layout.GO_ZERO, List.of(url("grpc", value.strip())), "", Map.of(), Status.UP);
  }

  /**
   * Each go-micro key contains one node. Its {@code endpoints} field describes RPC methods, not
   * addresses.
   */
  private static Decoded decodeGoMicro(JsonObject json) throws MalformedException {
    if (!(field(json, "nodes") instanceof JsonArray nodes
        && !nodes.isEmpty()
        && nodes.getValue(0) instanceof JsonObject node)) {
      throw new MalformedException("the value has no \"nodes\"");
    }
    Map<String, String> metadata = strings(json, "metadata");
    metadata.putAll(strings(node, "metadata"));
    // Early versions store only the host in "address".
    int port = intAtLeast(1, field(node, "port"), 0);
    String address = required(node, "address");
    List<String> urls = List.of(port == 0 ? address : new Endpoint("", address, port).address());
    return withWeightFromMetadata(
        Layout.GO_MICRO, urls, text(json, "version"), metadata, Status.UP);
  }

  private static Decoded decodeKitex(Layout layout, JsonObject json) throws MalformedException {
    String address = required(json, "address");
    return new Decoded(
        layout,
        List.of(layout == Layout.HERTZ ? url("http", address) : address),
        "",
        strings(json, "tags"),
        intAtLeast(1, field(json, "weight"), KITEX_DEFAULT_WEIGHT),
        0,
        Status.UP);
  }

  /** Returns null for text-only records and mail server records, which are not instances. */
  private static @Nullable Decoded decodeSkyDns(JsonObject json) throws MalformedException {
    if (Boolean.TRUE.equals(field(json, "mail"))
        || (text(json, "host").isEmpty() && !text(json, "text").isEmpty())) {
      return null;
    }
    Map<String, String> metadata = new TreeMap<>();
    for (String name : List.of("group", "text", "ttl")) {
      if (field(json, name) != null) {
        metadata.put(name, String.valueOf(field(json, name)));
      }
    }
    return new Decoded(
        Layout.SKYDNS,
        List.of(FrameworkFields.hostAndPort(json).address()),
        "",
        metadata,
        intAtLeast(1, field(json, "weight"), DEFAULT_WEIGHT),
        Math.min(
            Character.MAX_VALUE, intAtLeast(1, field(json, "priority"), SKYDNS_DEFAULT_PRIORITY)),
        Status.UP);
  }

  static InstanceOverride decodeOverride(
      ServiceName service, byte[] key, String value, long modRevision) throws MalformedException {
    try {
      OverrideValue it = OverrideValue.parse(value);
      String id = KeyNames.lastSegment(key);
      return new InstanceOverride(
          service, id, it.drain(), it.weight(), it.by(), it.reason(), it.time(), modRevision);
    } catch (IllegalArgumentException e) {
      throw new MalformedException(String.valueOf(e.getMessage()));
    }
  }

  private static Decoded withWeightFromMetadata(
      Layout layout,
      List<String> urls,
      String version,
      Map<String, String> metadata,
      Status status) {
    int weight = intAtLeast(1, metadata.get("weight"), DEFAULT_WEIGHT);
    return new Decoded(layout, urls, version, metadata, weight, 0, status);
  }

  static JsonObject parseObject(String value) throws MalformedException {
    String problem = "the value is not a JSON object";
    // Fail fast, because a parser exception is much more expensive. A leading slash may start a
    // comment, which the parser allows.
    String text = value.stripLeading();
    if (!text.startsWith("{") && !text.startsWith("/")) {
      throw new MalformedException(problem);
    }
    try {
      return JsonText.parseObject(value);
    } catch (DecodeException e) {
      throw new MalformedException(problem);
    }
  }

  private static String url(String scheme, String address) {
    return address.contains("://") ? address : scheme + "://" + address;
  }
}
