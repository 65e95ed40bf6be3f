package io.mooring.dialect.consul.agent;

import io.mooring.api.registry.CheckCredentials;
import io.mooring.registry.json.Fields;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The {@code Definition} of a check in {@code catalog/register}. As in Consul, servers never run
 * it; an external monitor reads it and registers the results.
 */
final class ExternalProbe {

  private static final List<String> STRING_FIELDS =
      List.of("HTTP", "Method", "Body", "TLSServerName", "TCP", "UDP", "GRPC", "H2PING");
  private static final List<String> PROTOCOLS = List.of("GRPC", "HTTP", "TCP", "UDP", "H2PING");
  private static final List<String> BOOLEAN_FIELDS =
      List.of("TLSSkipVerify", "DisableRedirects", "TCPUseTLS", "GRPCUseTLS", "H2PingUseTLS");
  private static final List<String> DURATION_FIELDS =
      List.of("Interval", "Timeout", "DeregisterCriticalServiceAfter");

  private ExternalProbe() {}

  /** Returns the fields that are set, with the names and types that the Go client expects. */
  static JsonObject normalize(Fields sent) {
    JsonObject json = new JsonObject();
    if (sent.isEmpty()) {
      return json;
    }
    STRING_FIELDS.stream().filter(sent::isSet).forEach(name -> json.put(name, sent.text(name)));
    BOOLEAN_FIELDS.stream().filter(sent::isTrue).forEach(name -> json.put(name, true));
    for (String name : DURATION_FIELDS) {
      long ns = sent.durationNs(name);
      if (ns > 0) {
        json.put(name, formatGoDuration(Duration.ofNanos(ns)));
      }
    }
    Fields sentHeaders = sent.object("Header");
    JsonObject headers = new JsonObject();
    for (String name : sentHeaders.json().fieldNames()) {
      headers.put(name, new JsonArray(sentHeaders.texts(name)));
    }
    return headers.isEmpty() ? json : json.put("Header", headers);
  }

  /** Returns a copy of a normalized definition with its {@link CheckCredentials} masked. */
  static JsonObject masked(JsonObject definition) {
    JsonObject copy = definition.copy();
    if (copy.getValue("HTTP") instanceof String url) {
      copy.put("HTTP", CheckCredentials.maskUrl(url));
    }
    if (copy.getValue("Body") instanceof String body) {
      copy.put("Body", CheckCredentials.maskAll(body));
    }
    if (copy.getValue("Header") instanceof JsonObject headers) {
      for (String name : List.copyOf(headers.fieldNames())) {
        Stream<String> values = headers.getJsonArray(name).stream().map(String::valueOf);
        headers.put(name, new JsonArray(values.map(CheckCredentials::maskAll).toList()));
      }
    }
    return copy;
  }

  /**
   * Returns the check type for a normalized definition, or an empty string if it defines no probe.
   */
  static String typeOf(JsonObject definition) {
    return PROTOCOLS.stream()
        .filter(protocol -> definition.containsKey(protocol) && definition.containsKey("Interval"))
        .findFirst()
        .orElse("")
        .toLowerCase(Locale.ROOT);
  }

  /** Formats a duration as Go does, such as {@code 500ms}, {@code 1.5s} or {@code 1h0m0s}. */
  private static String formatGoDuration(Duration time) {
    if (time.toSeconds() == 0) {
      return decimal(time.toNanos(), 6) + "ms";
    }
    String hours = time.toHours() == 0 ? "" : time.toHours() + "h";
    String minutes = time.toMinutes() == 0 ? "" : time.toMinutesPart() + "m";
    return hours + minutes + decimal(time.minusMinutes(time.toMinutes()).toNanos(), 9) + "s";
  }

  private static String decimal(long digits, int scale) {
    return BigDecimal.valueOf(digits, scale).stripTrailingZeros().toPlainString();
  }
}
