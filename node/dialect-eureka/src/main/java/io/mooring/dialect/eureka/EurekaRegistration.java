package io.mooring.dialect.eureka;

import io.mooring.catalogue.Endpoint;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.vertx.core.json.JsonObject;
import java.net.IDN;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An instance document parsed from a registration.
 *
 * <p>Clients differ from each other and from the server's own output: numbers and booleans may be
 * strings, and a missing field may be null or empty. Parsing normalizes these variants and drops
 * unknown fields.
 *
 * @param app the application name in uppercase
 * @param fields the fields as a Eureka server writes them, excluding status, metadata and
 *     timestamps
 * @param dirtyMs {@code lastDirtyTimestamp}, or 0 if the client sent none
 */
record EurekaRegistration(
    String app,
    String id,
    JsonObject fields,
    Map<String, String> metadata,
    InstanceStatus status,
    InstanceStatus override,
    long dirtyMs) {

  static final int DEFAULT_INTERVAL_SECONDS = 30;
  private static final int DEFAULT_DURATION_SECONDS = 90;
  private static final int DEFAULT_PORT = 7001;
  private static final int DEFAULT_SECURE_PORT = 7002;

  private static final int MAX_PORT = 65_535;
  private static final int MAX_NAME_CHARS = 255;
  private static final int MAX_LEASE_SECONDS = 10_000_000;

  // The Java client loads any class that a document names, so only these two are ever written.
  private static final String DEFAULT_DATA_CENTER_CLASS =
      "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo";
  private static final String AMAZON_DATA_CENTER_CLASS = "com.netflix.appinfo.AmazonInfo";

  /** Fields that are stored and returned unchanged. */
  private static final List<String> OPTIONAL_STRING_FIELDS =
      List.of(
          "homePageUrl",
          "statusPageUrl",
          "healthCheckUrl",
          "secureHealthCheckUrl",
          "vipAddress",
          "secureVipAddress",
          "asgName",
          "sid");

  /** Parsing rules for documents, batches and query parameters. */
  static final Fields.Syntax SYNTAX =
      new Fields.Syntax(
          Fields.NameMatching.EXACT,
          Fields.TypeHandling.CONVERTED,
          fieldError -> Exchange.invalid(fieldError.text()));

  /**
   * Parses a document without its {@code instance} wrapper.
   *
   * @throws io.mooring.api.error.EtcdException if a field is missing or malformed; the message
   *     names the field
   */
  static EurekaRegistration parse(JsonObject document) {
    Fields input = new Fields(document, SYNTAX);
    JsonObject fields = canonicalFields(input);
    String app = fields.getString("app");
    String id = idOf(fields);
    if (app.length() > MAX_NAME_CHARS || id.length() > MAX_NAME_CHARS) {
      throw Exchange.invalid(
          "the app name and instance ID must not exceed " + MAX_NAME_CHARS + " characters");
    }
    // The Python client and the XML format spell this field in lowercase.
    String override = input.text("overriddenStatus", input.text("overriddenstatus"));
    return new EurekaRegistration(
        app,
        id,
        fields,
        metadataOf(input),
        InstanceStatus.orUnknown(input.text("status", InstanceStatus.UP.name())),
        InstanceStatus.orUnknown(override),
        dirtyMsOf(input));
  }

  /** Returns the {@code lastDirtyTimestamp} of a document or heartbeat, or 0 if it has none. */
  static long dirtyMsOf(Fields input) {
    // Some clients send nanoseconds, which have too many digits for the range-checked overload.
    long dirtyMs = input.number("lastDirtyTimestamp", 0);
    if (dirtyMs < 0) {
      throw Exchange.invalid("lastDirtyTimestamp must not be negative");
    }
    return dirtyMs;
  }

  /** Returns the TTL for the instance's lease. */
  long ttlSeconds() {
    JsonObject lease = fields.getJsonObject("leaseInfo");
    long duration = lease.getLong("durationInSecs");
    long interval = lease.getLong("renewalIntervalInSecs");
    // Eureka's leases last twice their configured duration, and configurations with short durations
    // rely on that.
    long ttl = Math.min(2 * duration, Math.max(duration, 3 * interval));
    // Regardless of the duration, an instance that renews on schedule must not expire.
    return Math.max(ttl, (3 * interval + 1) / 2);
  }

  /**
   * Returns the endpoint URLs. Clients connect to the host name, whereas DNS serves the IP address
   * of the first endpoint.
   */
  List<String> endpoints() {
    JsonObject plainPort = fields.getJsonObject("port");
    JsonObject securePort = fields.getJsonObject("securePort");
    boolean secure = isEnabled(securePort);
    String ip = fields.getString("ipAddr").strip();
    String host = endpointHost();
    List<String> urls = new ArrayList<>();
    if (!ip.equals(host) && new Endpoint("", ip, 0).ip() != null) {
      urls.add(url("tcp", ip, secure ? securePort : plainPort));
    }
    if (secure) {
      urls.add(url("https", host, securePort));
    }
    if (!secure || isEnabled(plainPort)) {
      urls.add(url("http", host, plainPort));
    }
    return urls;
  }

  private static boolean isEnabled(JsonObject port) {
    return port.getString("@enabled").equals("true");
  }

  /**
   * Returns a valid host for the endpoint URLs. Eureka accepts any string as the host name, and the
   * document keeps the original.
   */
  private String endpointHost() {
    for (String field : List.of("hostName", "ipAddr")) {
      String host = hostIn(fields.getString(field).strip());
      if (host != null) {
        return host;
      }
    }
    throw Exchange.invalid("hostName or ipAddr must be a host name or an IP address");
  }

  /**
   * Extracts the host from a plain or internationalized name, {@code host:port} or a URL. Returns
   * null if there is none.
   */
  private static @Nullable String hostIn(String text) {
    if (Endpoint.url("http", text, 0) != null) {
      return text;
    }
    try {
      Endpoint parsed = Endpoint.parse(IDN.toASCII(text));
      return parsed == null ? null : parsed.host();
    } catch (IllegalArgumentException notAName) {
      return null;
    }
  }

  private static String url(String scheme, String host, JsonObject port) {
    int number = port.getInteger("$");
    String url = Endpoint.url(scheme, host, isPort(number) ? number : 0);
    if (url == null) {
      throw Exchange.invalid("hostName must be a host name or an IP address");
    }
    return url;
  }

  private static boolean isPort(long number) {
    return number >= 0 && number <= MAX_PORT;
  }

  // Document fragments, as a Eureka server writes them.

  static JsonObject port(int number, boolean enabled) {
    return JsonObject.of("$", number, "@enabled", Boolean.toString(enabled));
  }

  static JsonObject defaultLease() {
    return lease(DEFAULT_INTERVAL_SECONDS, DEFAULT_DURATION_SECONDS);
  }

  static JsonObject lease(long intervalSeconds, long durationSeconds) {
    return JsonObject.of(
        "renewalIntervalInSecs", intervalSeconds, "durationInSecs", durationSeconds);
  }

  static JsonObject ownDataCenter() {
    return JsonObject.of("@class", DEFAULT_DATA_CENTER_CLASS, "name", "MyOwn");
  }

  /**
   * Encodes metadata without the {@code @class} key, which would make the Java client load a class.
   */
  static JsonObject toJson(Map<String, String> metadata) {
    JsonObject json = new JsonObject(new TreeMap<>(metadata));
    json.remove("@class");
    return json;
  }

  // Parsing.

  private static JsonObject canonicalFields(Fields input) {
    String app = required(input, "app").toUpperCase(Locale.ROOT);
    JsonObject fields = new JsonObject();
    putUnlessEmpty(fields, "instanceId", instanceIdOf(input));
    fields
        .put("hostName", required(input, "hostName"))
        .put("app", app)
        .put("ipAddr", required(input, "ipAddr"))
        .put("port", portOf(input, "port", port(DEFAULT_PORT, true)))
        .put("securePort", portOf(input, "securePort", port(DEFAULT_SECURE_PORT, false)))
        .put("countryId", input.number("countryId", 0, Integer.MAX_VALUE, 1))
        .put("dataCenterInfo", dataCenterOf(input))
        .put("leaseInfo", leaseOf(input));
    OPTIONAL_STRING_FIELDS.forEach(name -> putUnlessEmpty(fields, name, input.text(name)));
    putUnlessEmpty(fields, "appGroupName", input.text("appGroupName").toUpperCase(Locale.ROOT));
    boolean isServer = Boolean.parseBoolean(input.text("isCoordinatingDiscoveryServer"));
    return fields.put("isCoordinatingDiscoveryServer", Boolean.toString(isServer));
  }

  /**
   * Returns the instance ID, or an empty string if there is none. Early Spring Cloud clients send
   * it in the metadata, where Spring's Eureka server also looks for it.
   */
  private static String instanceIdOf(Fields input) {
    if (input.has("instanceId")) {
      return input.text("instanceId");
    }
    String id = metadataOf(input).getOrDefault("instanceId", "");
    String host = input.text("hostName");
    if (id.isBlank()) {
      return "";
    }
    return id.startsWith(host) ? id : host + ":" + id;
  }

  /**
   * Returns the effective ID. Without an {@code instanceId}, Eureka falls back to the Amazon
   * instance ID, and then to the host name.
   */
  private static String idOf(JsonObject fields) {
    if (fields.containsKey("instanceId")) {
      return fields.getString("instanceId");
    }
    JsonObject dataCenterMetadata =
        fields.getJsonObject("dataCenterInfo").getJsonObject("metadata");
    if (dataCenterMetadata != null && dataCenterMetadata.containsKey("instance-id")) {
      return dataCenterMetadata.getString("instance-id");
    }
    return fields.getString("hostName");
  }

  /**
   * Parses a port, which is either an object with {@code $} and {@code @enabled}, or a bare number.
   */
  private static JsonObject portOf(Fields input, String name, JsonObject defaults) {
    Object number = input.value(name);
    String enabled = "";
    if (number instanceof JsonObject port) {
      enabled = new Fields(port, SYNTAX).text("@enabled");
      number = port.getValue("$");
    }
    boolean isEnabled =
        enabled.isEmpty()
            ? isEnabled(defaults)
            : enabled.equals("1") || Boolean.parseBoolean(enabled);
    // Some clients send -1 for a port that they do not use.
    int parsed = parseInt(name, number, defaults.getInteger("$"));
    if (isEnabled && !isPort(parsed)) {
      throw Exchange.invalid(name + " must be an integer from 0 to " + MAX_PORT);
    }
    return port(parsed, isEnabled);
  }

  /** Parses a 32-bit integer, truncating any fraction as Eureka's decoder does. */
  private static int parseInt(String name, @Nullable Object value, int defaultValue) {
    Object truncated = value;
    if (value instanceof Double fraction) {
      truncated = fraction.longValue();
    }
    long number =
        new Fields(new JsonObject().put(name, truncated), SYNTAX).number(name, defaultValue);
    if (number != (int) number) {
      throw Exchange.invalid(name + " must be a 32-bit integer");
    }
    return (int) number;
  }

  private static JsonObject dataCenterOf(Fields input) {
    if (!(input.value("dataCenterInfo") instanceof JsonObject)) {
      throw Exchange.invalid("Missing dataCenterInfo");
    }
    Fields info = input.object("dataCenterInfo");
    String name = required(info, "name");
    return switch (name) {
      case "Amazon" ->
          JsonObject.of(
              "@class",
              AMAZON_DATA_CENTER_CLASS,
              "name",
              name,
              "metadata",
              toJson(metadataOf(info)));
      case "Netflix" -> ownDataCenter().put("name", name);
      default -> ownDataCenter();
    };
  }

  private static JsonObject leaseOf(Fields input) {
    if (!(input.value("leaseInfo") instanceof JsonObject)) {
      return defaultLease();
    }
    Fields lease = input.object("leaseInfo");
    return lease(
        parseSeconds(lease, "renewalIntervalInSecs", DEFAULT_INTERVAL_SECONDS),
        parseSeconds(lease, "durationInSecs", DEFAULT_DURATION_SECONDS));
  }

  /** Parses a number of seconds. As in Eureka, 0 or less selects the default. */
  private static long parseSeconds(Fields lease, String name, long defaultSeconds) {
    int seconds = parseInt(name, lease.value(name), 0);
    return seconds <= 0 ? defaultSeconds : Math.min(MAX_LEASE_SECONDS, seconds);
  }

  private static Map<String, String> metadataOf(Fields owner) {
    if (!(owner.value("metadata") instanceof JsonObject)) {
      return new TreeMap<>(); // an XML element without children parses as a string
    }
    Map<String, String> metadata = owner.strings("metadata");
    metadata.remove("@class");
    return metadata;
  }

  private static String required(Fields input, String name) {
    String text = input.text(name);
    if (text.isBlank()) {
      throw Exchange.invalid("Missing " + name);
    }
    return text;
  }

  private static void putUnlessEmpty(JsonObject json, String name, String value) {
    if (!value.isEmpty()) {
      json.put(name, value);
    }
  }
}
