package io.mooring.dialect.consul.agent;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.Probe;
import io.mooring.dialect.consul.agent.ConsulDetails.CheckLabel;
import io.mooring.dialect.consul.http.JsonFields;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A check parsed from a registration request. */
public record CheckDefinition(HealthCheck check, CheckLabel label) {

  /**
   * Default for {@code DeregisterCriticalServiceAfter}. It is finite because no agent reports dead
   * hosts, and long because Spring never re-registers.
   */
  private static final long DEFAULT_REMOVE_AFTER_MS = TimeUnit.HOURS.toMillis(72);

  // These three values match Consul's.
  private static final long MIN_REMOVE_AFTER_MS = TimeUnit.MINUTES.toMillis(1);
  private static final long DEFAULT_TIMEOUT_MS = 10_000;
  private static final long MIN_INTERVAL_MS = 1_000;

  private static final List<String> UNSUPPORTED_FIELDS =
      List.of(
          "Script",
          "Args",
          "ScriptArgs",
          "DockerContainerID",
          "AliasNode",
          "AliasService",
          "UDP",
          "H2PING",
          "OSService",
          "TCPUseTLS");

  /** Matches the scheme of a URL with no host, which Go's HTTP client treats as localhost. */
  private static final Pattern NO_HOST = Pattern.compile("^[a-z]+://(?=[:/?]|$)");

  private static final Pattern USER_INFO =
      Pattern.compile("^(?<scheme>https?://)(?<login>[^/?#]*)@");

  /**
   * Parses a check sent to an {@code agent} route: either a probe that members run, or a TTL check
   * that the client renews.
   *
   * @param caller the client's address, which stands in for the address of the agent's host
   */
  static CheckDefinition ofAgent(Fields fields, String id, String caller) {
    for (String field : UNSUPPORTED_FIELDS) {
      if (fields.isSet(field)) {
        throw Exchange.invalid(
            "Unsupported check field "
                + field
                + ": Mooring supports only TTL, HTTP, TCP and gRPC checks");
      }
    }
    long ttlSeconds = (millis(fields, "TTL") + 999) / 1_000;
    String url = urlOf(fields);
    boolean hasTtl = ttlSeconds > 0;
    boolean hasProbe = !url.isEmpty();
    if (hasTtl == hasProbe) {
      throw Exchange.invalid("Invalid check: specify exactly one of TTL, HTTP, TCP or GRPC");
    }
    long removeAfterMs = removeAfterMs(fields);
    Probe probe =
        hasProbe ? validated(() -> probeOf(fields, percentEncode(url)).onBehalfOf(caller)) : null;
    State state = fields.isSet("Status") ? parseState(fields.text("Status")) : State.PENDING;
    return new CheckDefinition(
        validated(() -> new HealthCheck(id, probe, ttlSeconds, 0, removeAfterMs, state, "")),
        CheckLabel.ofAgent(fields));
  }

  /**
   * Parses a check sent to {@code catalog/register}. Only another registration can change the
   * check's status.
   */
  public static CheckDefinition ofCatalog(Fields fields) {
    State state = parseState(fields.text("Status", State.CRITICAL.text()));
    String id = fields.text("CheckID", fields.text("Name"));
    return new CheckDefinition(
        validated(() -> new HealthCheck(id, null, 0, 0, 0, state, fields.text("Output"))),
        CheckLabel.ofCatalog(fields));
  }

  /** Converts a catalog validation failure into an invalid-request error. */
  private static <T> T validated(Supplier<T> create) {
    try {
      return create.get();
    } catch (IllegalArgumentException invalid) {
      throw Exchange.invalid(String.valueOf(invalid.getMessage()));
    }
  }

  static State parseState(String text) {
    State state = State.named(text);
    if (state == null || state == State.PENDING) {
      throw Exchange.invalid("Invalid check status: it must be passing, warning or critical");
    }
    return state;
  }

  /** Returns a duration in milliseconds. A nonzero duration is never rounded down to 0. */
  private static long millis(Fields fields, String name) {
    long ns = fields.durationNs(name);
    return ns == 0 ? 0 : Math.max(1, TimeUnit.NANOSECONDS.toMillis(ns));
  }

  private static long removeAfterMs(Fields fields) {
    long sentMs = millis(fields, "DeregisterCriticalServiceAfter");
    return sentMs == 0 ? DEFAULT_REMOVE_AFTER_MS : Math.max(MIN_REMOVE_AFTER_MS, sentMs);
  }

  /**
   * Returns the probe URL, or an empty string if there is none. If several are set, the first in
   * Consul's order of precedence wins.
   */
  private static String urlOf(Fields fields) {
    if (fields.isSet("HTTP")) {
      return fields.text("HTTP");
    }
    if (fields.isSet("TCP")) {
      return "tcp://" + fields.text("TCP");
    }
    if (fields.isSet("GRPC")) {
      String scheme = fields.isTrue("GRPCUseTLS") ? "grpcs" : "grpc";
      return scheme + "://" + fields.text("GRPC");
    }
    return "";
  }

  /** Percent-encodes spaces and non-ASCII characters, as Go's HTTP client does in paths. */
  private static String percentEncode(String url) {
    StringBuilder ascii = new StringBuilder();
    for (byte unit : url.getBytes(UTF_8)) {
      if (unit < 0 || unit == ' ') {
        ascii.append('%').append(HexFormat.of().withUpperCase().toHexDigits(unit));
      } else {
        ascii.append((char) unit);
      }
    }
    return ascii.toString();
  }

  private static Probe probeOf(Fields fields, String sentUrl) {
    long intervalMs = millis(fields, "Interval");
    long sentTimeoutMs = millis(fields, "Timeout");
    if (intervalMs == 0) {
      throw Exchange.invalid("Invalid check: Interval must be > 0 for HTTP, TCP or GRPC checks");
    }
    long timeoutMs = sentTimeoutMs == 0 ? DEFAULT_TIMEOUT_MS : sentTimeoutMs;
    Map<String, String> headers = JsonFields.stringMap(fields, "Header");
    headers.keySet().removeIf("Connection"::equalsIgnoreCase); // each probe uses its own connection
    String url =
        NO_HOST.matcher(moveCredentialsToHeader(sentUrl, headers)).replaceFirst("$0localhost");
    return new Probe(
        url,
        Math.max(MIN_INTERVAL_MS, intervalMs),
        Math.min(timeoutMs, Probe.MAX_TIMEOUT_MS),
        Math.max(1, JsonFields.nonNegativeInt(fields, "SuccessBeforePassing", Integer.MAX_VALUE)),
        Math.max(1, JsonFields.nonNegativeInt(fields, "FailuresBeforeCritical", Integer.MAX_VALUE)),
        new Probe.Options(
            fields.text("Method", "GET"),
            headers,
            fields.text("Body"),
            !fields.isTrue("DisableRedirects"),
            !fields.isTrue("TLSSkipVerify"),
            fields.text("TLSServerName")));
  }

  /**
   * Strips the credentials from a URL and turns them into an {@code Authorization} header, as Go's
   * HTTP client does.
   */
  private static String moveCredentialsToHeader(String url, Map<String, String> headers) {
    Matcher userInfo = USER_INFO.matcher(url);
    if (!userInfo.find()) {
      return url;
    }
    if (headers.keySet().stream().noneMatch("Authorization"::equalsIgnoreCase)) {
      String sent = userInfo.group("login");
      String credentials = Exchange.decode(sent.contains(":") ? sent : sent + ":");
      headers.put(
          "Authorization",
          "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8)));
    }
    return userInfo.group("scheme") + url.substring(userInfo.end());
  }

  String id() {
    return check.id();
  }

  /**
   * Returns whether the check has a TTL or a probe, and therefore tracks the instance's actual
   * health.
   */
  static boolean hasTtlOrProbe(HealthCheck check) {
    return check.probe() != null || check.ttlSeconds() > 0;
  }

  /**
   * Returns whether the check shows that its host is running: its TTL is being renewed, or its
   * probe is passing or warning.
   */
  public static boolean indicatesHostAlive(HealthCheck check) {
    if (check.probe() == null) {
      return check.leaseId() != 0;
    }
    return check.state() == State.PASSING || check.state() == State.WARNING;
  }

  /**
   * Adds the check to a draft. As in Consul, a TTL or probe check that is re-registered with the
   * same target keeps its status.
   *
   * @param earlier the stored check with the same ID, or null
   */
  void addTo(InstanceDraft draft, @Nullable HealthCheck earlier) {
    if (earlier != null && hasTtlOrProbe(check) && earlier.hasSameTarget(check)) {
      draft.registerCheck(check.withResult(earlier.state(), earlier.reason()));
    } else {
      draft.registerCheck(check);
    }
  }
}
