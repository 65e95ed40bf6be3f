package io.mooring.dialect.eureka;

import io.mooring.catalogue.Endpoint;
import io.mooring.dialect.Exchange;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An instance as a client sends it, in any of the forms that clients use.
 *
 * @param fields as the server writes them, without status, metadata and times
 * @param dirtyMs 0 if the client has sent none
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
  static final int DEFAULT_DURATION_SECONDS = 90;

  /** Java's client loads the class that a document names, so only these two are ever written. */
  static final String OWN_DATA_CENTER = "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo";

  private static final String AMAZON = "com.netflix.appinfo.AmazonInfo";
  private static final Pattern DIGITS = Pattern.compile("[0-9]{1,18}");
  private static final int MAX_NAME_CHARS = 255;
  private static final int MAX_SECONDS = 10_000_000;
  private static final List<String> TEXTS =
      List.of(
          ("homePageUrl statusPageUrl healthCheckUrl secureHealthCheckUrl vipAddress"
                  + " secureVipAddress asgName sid")
              .split(" "));

  /**
   * Reads a document without its wrapper.
   *
   * @throws EtcdException with the field that is missing or malformed
   */
  static Registration parse(JsonObject json) {
    String app = required(json, "app").toUpperCase(Locale.ROOT);
    String hostName = required(json, "hostName");
    JsonObject fields = new JsonObject();
    String id = text(json, "instanceId");
    putUnlessEmpty(fields, "instanceId", id);
    JsonObject dataCenter = dataCenter(json.getValue("dataCenterInfo"));
    JsonObject lease = object(json, "leaseInfo");
    fields
        .put("hostName", hostName)
        .put("app", app)
        .put("ipAddr", required(json, "ipAddr"))
        .put("port", port(json, "port", 7001, true))
        .put("securePort", port(json, "securePort", 7002, false))
        .put("countryId", number(json, "countryId", 1, Integer.MAX_VALUE))
        .put("dataCenterInfo", dataCenter)
        .put(
            "leaseInfo",
            JsonObject.of(
                "renewalIntervalInSecs",
                seconds(lease, "renewalIntervalInSecs", DEFAULT_INTERVAL_SECONDS),
                "durationInSecs",
                seconds(lease, "durationInSecs", DEFAULT_DURATION_SECONDS)));
    TEXTS.forEach(name -> putUnlessEmpty(fields, name, text(json, name)));
    putUnlessEmpty(fields, "appGroupName", text(json, "appGroupName").toUpperCase(Locale.ROOT));
    fields.put(
        "isCoordinatingDiscoveryServer",
        Boolean.valueOf(text(json, "isCoordinatingDiscoveryServer")).toString());
    if (id.isEmpty()) {
      id = strings(object(dataCenter, "metadata")).getOrDefault("instance-id", hostName);
    }
    if (Math.max(app.length(), id.length()) > MAX_NAME_CHARS) {
      throw Exchange.invalid("an app or an id has at most " + MAX_NAME_CHARS + " characters");
    }
    String status = text(json, "status");
    return new Registration(
        app,
        id,
        fields,
        strings(object(json, "metadata")),
        status.isEmpty() ? InstanceStatus.UP : InstanceStatus.orUnknown(status),
        InstanceStatus.orUnknown(json.getValue("overriddenStatus", text(json, "overriddenstatus"))),
        number(json, "lastDirtyTimestamp", 0, Long.MAX_VALUE));
  }

  /** Returns the TTL of its lease. Settings that miss heartbeats rely on Eureka's double time. */
  long ttlSeconds() {
    JsonObject lease = fields.getJsonObject("leaseInfo");
    long duration = lease.getLong("durationInSecs");
    return Math.min(2 * duration, Math.max(duration, 3 * lease.getLong("renewalIntervalInSecs")));
  }

  /** Returns its URLs. Clients call the host name; DNS takes the IP address of the first. */
  List<String> endpoints() {
    JsonObject plain = fields.getJsonObject("port");
    JsonObject secure = fields.getJsonObject("securePort");
    boolean isSecure = secure.getString("@enabled").equals("true");
    String host = fields.getString("hostName");
    String ip = fields.getString("ipAddr");
    List<String> urls = new ArrayList<>();
    if (!ip.equals(host) && new Endpoint("", ip, 0).ip() != null) {
      urls.add(url("tcp", ip, isSecure ? secure : plain));
    }
    if (isSecure) {
      urls.add(url("https", host, secure));
    }
    if (!isSecure || plain.getString("@enabled").equals("true")) {
      urls.add(url("http", host, plain));
    }
    return urls;
  }

  private static String url(String scheme, String host, JsonObject port) {
    String url = Endpoint.url(scheme, host, port.getInteger("$"));
    if (url == null) {
      throw Exchange.invalid("hostName must be a host name or an IP address");
    }
    return url;
  }

  private static JsonObject dataCenter(@Nullable Object sent) {
    if (!(sent instanceof JsonObject info)) {
      throw Exchange.invalid("Missing dataCenterInfo");
    }
    String name = required(info, "name");
    if (name.equals("Amazon")) {
      return JsonObject.of(
          "@class", AMAZON, "name", name, "metadata", toJson(strings(object(info, "metadata"))));
    }
    return JsonObject.of(
        "@class", OWN_DATA_CENTER, "name", name.equals("Netflix") ? name : "MyOwn");
  }

  static JsonObject toJson(Map<String, String> strings) {
    JsonObject json = new JsonObject(new TreeMap<>(strings));
    json.remove("@class");
    return json;
  }

  private static JsonObject port(JsonObject json, String name, int usual, boolean usuallyEnabled) {
    JsonObject port =
        json.getValue(name) instanceof JsonObject object
            ? object
            : new JsonObject().put("$", json.getValue(name));
    String enabled = text(port, "@enabled");
    return port(
        (int) number(name, text(port, "$"), usual, 65_535),
        enabled.isEmpty() ? usuallyEnabled : Boolean.parseBoolean(enabled));
  }

  static JsonObject port(int number, boolean enabled) {
    return JsonObject.of("$", number, "@enabled", Boolean.toString(enabled));
  }

  private static long seconds(JsonObject lease, String name, long usual) {
    long seconds = number(lease, name, 0, Integer.MAX_VALUE);
    return seconds == 0 ? usual : Math.min(MAX_SECONDS, seconds);
  }

  static long number(JsonObject json, String name, long absent, long max) {
    return number(name, text(json, name), absent, max);
  }

  static long number(String name, String text, long absent, long max) {
    if (text.isEmpty()) {
      return absent;
    }
    if (!DIGITS.matcher(text).matches() || Long.parseLong(text) > max) {
      throw Exchange.invalid(name + " must be a number from 0 to " + max);
    }
    return Long.parseLong(text);
  }

  /** Returns a field as text; empty if it is absent or null. */
  static String text(JsonObject json, String name) {
    Object value = json.getValue(name);
    if (value instanceof JsonObject || value instanceof JsonArray) {
      throw Exchange.invalid(name.replaceAll("\\p{Cc}", " ") + " must be text");
    }
    return value == null ? "" : value.toString();
  }

  private static String required(JsonObject json, String name) {
    String text = text(json, name);
    if (text.isBlank()) {
      throw Exchange.invalid("Missing " + name);
    }
    return text;
  }

  private static JsonObject object(JsonObject json, String name) {
    return json.getValue(name) instanceof JsonObject object ? object : new JsonObject();
  }

  private static Map<String, String> strings(JsonObject json) {
    Map<String, String> strings = new TreeMap<>();
    json.fieldNames().forEach(name -> strings.put(name, text(json, name)));
    strings.remove("@class");
    return strings;
  }

  private static void putUnlessEmpty(JsonObject json, String name, String value) {
    if (!value.isEmpty()) {
      json.put(name, value);
    }
  }
}
