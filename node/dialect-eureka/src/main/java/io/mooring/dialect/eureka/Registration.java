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
 * An instance as a client sends it.
 *
 * <p>Clients differ from each other, and from what the server writes: numbers and booleans may be
 * strings, and an absent field may be null or empty. Parsing gives all of them one form, and drops
 * unknown fields.
 *
 * @param app in upper case
 * @param fields as the server writes them, without status, metadata and times
 * @param dirtyMs {@code lastDirtyTimestamp}; 0 if the client has sent none
 */
record Registration(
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
  private static final int MAX_SECONDS = 10_000_000;

  // Java's client loads the class that a document names, so only these two are ever written.
  private static final String DEFAULT_DATA_CENTER_CLASS =
      "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo";
  private static final String AMAZON_DATA_CENTER_CLASS = "com.netflix.appinfo.AmazonInfo";

  /** The fields that are stored and returned as they were sent. */
  private static final List<String> OPTIONAL_TEXTS =
      List.of(
          "homePageUrl",
          "statusPageUrl",
          "healthCheckUrl",
          "secureHealthCheckUrl",
          "vipAddress",
          "secureVipAddress",
          "asgName",
          "sid");

  /** How the fields of documents, batches and queries are read. */
  static final Fields.Syntax SYNTAX =
      new Fields.Syntax(
          Fields.Names.EXACT, Fields.Types.CONVERTED, fault -> Exchange.invalid(fault.text()));

  /**
   * Reads a document without its wrapper.
   *
   * @throws io.mooring.api.error.EtcdException with the field that is missing or malformed
   */
  static Registration parse(JsonObject document) {
    Fields sent = new Fields(document, SYNTAX);
    JsonObject fields = canonicalFields(sent);
    String app = fields.getString("app");
    String id = idOf(fields);
    if (app.length() > MAX_NAME_CHARS || id.length() > MAX_NAME_CHARS) {
      throw Exchange.invalid(
          "the app name and instance ID must not exceed " + MAX_NAME_CHARS + " characters");
    }
    // Python's client and XML spell the override in lower case.
    String override = sent.text("overriddenStatus", sent.text("overriddenstatus"));
    return new Registration(
        app,
        id,
        fields,
        metadataOf(sent),
        InstanceStatus.orUnknown(sent.text("status", InstanceStatus.UP.name())),
        InstanceStatus.orUnknown(override),
        dirtyMsOf(sent));
  }

  /** Reads the {@code lastDirtyTimestamp} of a document or a heartbeat; 0 if there is none. */
  static long dirtyMsOf(Fields sent) {
    // Some clients send nanoseconds, which have more digits than a number in a range may have.
    long dirtyMs = sent.number("lastDirtyTimestamp", 0);
    if (dirtyMs < 0) {
      throw Exchange.invalid("lastDirtyTimestamp must not be negative");
    }
    return dirtyMs;
  }

  /** Returns the TTL of its lease. */
  long ttlSeconds() {
    JsonObject lease = fields.getJsonObject("leaseInfo");
    long duration = lease.getLong("durationInSecs");
    long interval = lease.getLong("renewalIntervalInSecs");
    // Eureka's leases last twice their duration, on which settings with a short duration rely.
    long ttl = Math.min(2 * duration, Math.max(duration, 3 * interval));
    // Whatever its duration is, an instance that keeps its interval must not expire.
    return Math.max(ttl, (3 * interval + 1) / 2);
  }

  /** Returns its URLs. Clients call the host name; DNS takes the IP address of the first. */
  List<String> endpoints() {
    JsonObject plainPort = fields.getJsonObject("port");
    JsonObject securePort = fields.getJsonObject("securePort");
    boolean secure = isEnabled(securePort);
    String ip = fields.getString("ipAddr").strip();
    String host = callableHost();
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

  /** Eureka takes any text as the host name. The document keeps it, and the URLs get a host. */
  private String callableHost() {
    for (String field : List.of("hostName", "ipAddr")) {
      String host = hostIn(fields.getString(field).strip());
      if (host != null) {
        return host;
      }
    }
    throw Exchange.invalid("hostName or ipAddr must be a host name or an IP address");
  }

  /** Finds the host in a name beyond ASCII, in {@code host:port} or in a URL; null for none. */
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

  // Parts of a document, as the server writes them.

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

  /** Returns metadata, without the key by which Java's client would choose a class. */
  static JsonObject toJson(Map<String, String> metadata) {
    JsonObject json = new JsonObject(new TreeMap<>(metadata));
    json.remove("@class");
    return json;
  }

  // Parsing.

  private static JsonObject canonicalFields(Fields sent) {
    String app = required(sent, "app").toUpperCase(Locale.ROOT);
    JsonObject fields = new JsonObject();
    putUnlessEmpty(fields, "instanceId", instanceIdOf(sent));
    fields
        .put("hostName", required(sent, "hostName"))
        .put("app", app)
        .put("ipAddr", required(sent, "ipAddr"))
        .put("port", portOf(sent, "port", port(DEFAULT_PORT, true)))
        .put("securePort", portOf(sent, "securePort", port(DEFAULT_SECURE_PORT, false)))
        .put("countryId", sent.number("countryId", 0, Integer.MAX_VALUE, 1))
        .put("dataCenterInfo", dataCenterOf(sent))
        .put("leaseInfo", leaseOf(sent));
    OPTIONAL_TEXTS.forEach(name -> putUnlessEmpty(fields, name, sent.text(name)));
    putUnlessEmpty(fields, "appGroupName", sent.text("appGroupName").toUpperCase(Locale.ROOT));
    boolean isServer = Boolean.parseBoolean(sent.text("isCoordinatingDiscoveryServer"));
    return fields.put("isCoordinatingDiscoveryServer", Boolean.toString(isServer));
  }

  /** The first clients of Spring Cloud send their id as metadata, and its server reads it there. */
  private static String instanceIdOf(Fields sent) {
    if (sent.has("instanceId")) {
      return sent.text("instanceId");
    }
    String id = metadataOf(sent).getOrDefault("instanceId", "");
    String host = sent.text("hostName");
    if (id.isBlank()) {
      return "";
    }
    return id.startsWith(host) ? id : host + ":" + id;
  }

  /** Without {@code instanceId}, Eureka takes the id of Amazon's machine, or the host name. */
  private static String idOf(JsonObject fields) {
    if (fields.containsKey("instanceId")) {
      return fields.getString("instanceId");
    }
    JsonObject machine = fields.getJsonObject("dataCenterInfo").getJsonObject("metadata");
    if (machine != null && machine.containsKey("instance-id")) {
      return machine.getString("instance-id");
    }
    return fields.getString("hostName");
  }

  /** A port is an object with {@code $} and {@code @enabled}, or only its number. */
  private static JsonObject portOf(Fields sent, String name, JsonObject defaults) {
    Object number = sent.value(name);
    String enabled = "";
    if (number instanceof JsonObject port) {
      enabled = new Fields(port, SYNTAX).text("@enabled");
      number = port.getValue("$");
    }
    boolean isEnabled =
        enabled.isEmpty()
            ? isEnabled(defaults)
            : enabled.equals("1") || Boolean.parseBoolean(enabled);
    // Some clients say with -1 that they have no such port.
    int parsed = integer(name, number, defaults.getInteger("$"));
    if (isEnabled && !isPort(parsed)) {
      throw Exchange.invalid(name + " must be an integer from 0 to " + MAX_PORT);
    }
    return port(parsed, isEnabled);
  }

  /** Like Eureka's decoder, it drops a fraction. */
  private static int integer(String name, @Nullable Object value, int absent) {
    Object whole = value;
    if (value instanceof Double fraction) {
      whole = fraction.longValue();
    }
    long number = new Fields(new JsonObject().put(name, whole), SYNTAX).number(name, absent);
    if (number != (int) number) {
      throw Exchange.invalid(name + " must be a 32-bit integer");
    }
    return (int) number;
  }

  private static JsonObject dataCenterOf(Fields sent) {
    if (!(sent.value("dataCenterInfo") instanceof JsonObject)) {
      throw Exchange.invalid("Missing dataCenterInfo");
    }
    Fields info = sent.object("dataCenterInfo");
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

  private static JsonObject leaseOf(Fields sent) {
    if (!(sent.value("leaseInfo") instanceof JsonObject)) {
      return defaultLease();
    }
    Fields lease = sent.object("leaseInfo");
    return lease(
        seconds(lease, "renewalIntervalInSecs", DEFAULT_INTERVAL_SECONDS),
        seconds(lease, "durationInSecs", DEFAULT_DURATION_SECONDS));
  }

  /** As in Eureka, 0 or less stands for the default. */
  private static long seconds(Fields lease, String name, long defaultSeconds) {
    int seconds = integer(name, lease.value(name), 0);
    return seconds <= 0 ? defaultSeconds : Math.min(MAX_SECONDS, seconds);
  }

  private static Map<String, String> metadataOf(Fields owner) {
    if (!(owner.value("metadata") instanceof JsonObject)) {
      return new TreeMap<>(); // in XML, an element without children is a text
    }
    Map<String, String> metadata = owner.strings("metadata");
    metadata.remove("@class");
    return metadata;
  }

  private static String required(Fields sent, String name) {
    String text = sent.text(name);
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
