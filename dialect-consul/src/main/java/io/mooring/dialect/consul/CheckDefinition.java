package io.mooring.dialect.consul;

import io.mooring.base.Limits;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Probe;
import io.mooring.dialect.Exchange;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A check as a client sends it.
 *
 * @param names {@code Name} and {@code Notes}, as far as they were sent
 */
record CheckDefinition(HealthCheck check, JsonObject names) {

  /** No agent reports a dead host, and Spring never registers again: so it is long, but finite. */
  private static final long DEFAULT_REMOVAL_MS = TimeUnit.HOURS.toMillis(72);

  private static final long MIN_REMOVAL_MS = TimeUnit.MINUTES.toMillis(1);
  private static final long DEFAULT_TIMEOUT_MS = 10_000;
  private static final long MIN_INTERVAL_MS = 1_000;
  private static final List<String> UNSUPPORTED =
      List.of(
          "Script Args ScriptArgs DockerContainerID AliasNode AliasService"
              .concat(" UDP H2PING OSService TCPUseTLS")
              .split(" "));
  private static final Pattern AGENT_HOST =
      Pattern.compile("^([a-z]+://)(?:localhost|127\\.0\\.0\\.1|\\[::1])?(?=[:/?]|$)");

  /**
   * Reads a check that members run, or that its owner renews.
   *
   * @param caller the address that stands for the agent's host
   * @throws IllegalArgumentException with the rule that a field breaks
   */
  static CheckDefinition parse(Fields fields, String id, String caller) {
    for (String kind : UNSUPPORTED) {
      if (fields.isSet(kind)) {
        throw Exchange.invalid("Mooring has TTL, HTTP, TCP and gRPC checks, and no " + kind);
      }
    }
    long ttlSeconds = (millis(fields, "TTL") + 999) / 1_000;
    String url = urlOf(fields);
    if (url.isEmpty() == (ttlSeconds == 0)) {
      throw Exchange.invalid("Invalid check: it needs either a TTL, or one of HTTP, TCP and GRPC");
    }
    long removalMs = millis(fields, "DeregisterCriticalServiceAfter");
    return of(
        new HealthCheck(
            id,
            url.isEmpty() ? null : probe(fields, atCaller(url, caller)),
            ttlSeconds,
            0,
            removalMs == 0 ? DEFAULT_REMOVAL_MS : Math.max(MIN_REMOVAL_MS, removalMs),
            fields.isSet("Status") ? state(fields.text("Status")) : HealthCheck.State.PENDING,
            ""),
        fields);
  }

  /** Reads a check of {@code catalog/register}, whose status only another registration changes. */
  static CheckDefinition fixed(Fields fields) {
    HealthCheck.State state = state(fields.text("Status", ServiceEntry.CRITICAL));
    String id = fields.text("CheckID", fields.text("Name"));
    return of(new HealthCheck(id, null, 0, 0, 0, state, fields.text("Output")), fields);
  }

  private static CheckDefinition of(HealthCheck check, Fields fields) {
    JsonObject names = new JsonObject();
    Stream.of("Name", "Notes").filter(fields::isSet).forEach(it -> names.put(it, fields.text(it)));
    return new CheckDefinition(check, names);
  }

  static HealthCheck.State state(String word) {
    HealthCheck.State state = HealthCheck.State.named(word);
    if (state == null || state == HealthCheck.State.PENDING) {
      throw Exchange.invalid("Invalid check status: it must be passing, warning or critical");
    }
    return state;
  }

  private static long millis(Fields fields, String name) {
    long ns = fields.durationNs(name);
    return ns == 0 ? 0 : Math.max(1, ns / 1_000_000);
  }

  private static String urlOf(Fields fields) {
    if (Stream.of("HTTP", "TCP", "GRPC").filter(fields::isSet).count() > 1) {
      throw Exchange.invalid("Invalid check: it has more than one of HTTP, TCP and GRPC");
    }
    if (fields.isSet("GRPC")) {
      return (fields.isTrue("GRPCUseTLS") ? "grpcs://" : "grpc://") + fields.text("GRPC");
    }
    return fields.isSet("TCP") ? "tcp://" + fields.text("TCP") : fields.text("HTTP");
  }

  /** In Consul a check of {@code localhost} runs on the host that has registered it. */
  static String atCaller(String url, String caller) {
    String host = new Endpoint("", caller, 0).address();
    return AGENT_HOST.matcher(url).replaceFirst("$1" + Matcher.quoteReplacement(host));
  }

  private static Probe probe(Fields fields, String url) {
    long intervalMs = millis(fields, "Interval");
    long timeoutMs = millis(fields, "Timeout");
    if (intervalMs == 0) {
      throw Exchange.invalid("Invalid check: Interval must be > 0 for HTTP, TCP or GRPC checks");
    }
    return new Probe(
        url,
        Math.max(MIN_INTERVAL_MS, intervalMs),
        Math.min(
            timeoutMs == 0 ? DEFAULT_TIMEOUT_MS : timeoutMs, Limits.PROBE_TIMEOUT_SECONDS * 1_000L),
        Math.max(1, fields.number("SuccessBeforePassing", Integer.MAX_VALUE)),
        Math.max(1, fields.number("FailuresBeforeCritical", Integer.MAX_VALUE)),
        new Probe.Options(
            fields.text("Method", "GET"),
            fields.map("Header"),
            fields.text("Body"),
            !fields.isTrue("DisableRedirects"),
            !fields.isTrue("TLSSkipVerify"),
            fields.text("TLSServerName")));
  }

  /**
   * Adds the check to a draft. One that continues an earlier check keeps its status and its time.
   */
  void into(Draft draft, @Nullable HealthCheck earlier) {
    boolean fixed = check.probe() == null && check.ttlSeconds() == 0;
    if (earlier == null || fixed || !earlier.continues(check)) {
      draft.renew(check);
    } else if (earlier.ttlSeconds() == check.ttlSeconds()) {
      draft.put(check.with(earlier.state(), earlier.reason()).onLease(earlier.leaseId()));
    } else {
      draft.renew(check.with(earlier.state(), earlier.reason()));
    }
  }
}
