package io.mooring.catalogue;

import io.mooring.api.registry.JsonFields;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.vertx.core.json.JsonObject;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a probe: how a member connects to an instance to check its health.
 *
 * @param url with the scheme http, https, tcp, grpc or grpcs; for gRPC, the path names the service
 * @param passThreshold the number of consecutive passes after which the check is passing
 * @param failureThreshold the number of consecutive failures after which the check is critical
 */
public record Probe(
    String url,
    long intervalMs,
    long timeoutMs,
    int passThreshold,
    int failureThreshold,
    Options options) {

  public static final long DEFAULT_INTERVAL_MS = 10_000;
  public static final long DEFAULT_TIMEOUT_MS = 2_000;
  public static final long MAX_TIMEOUT_MS = TimeUnit.SECONDS.toMillis(Limits.PROBE_TIMEOUT_SECONDS);

  private static final Set<String> SCHEMES = Set.of("http", "https", "tcp", "grpc", "grpcs");
  private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9!#$%&'*+.^_`|~-]+");
  private static final Pattern PRINTABLE = Pattern.compile("[ -~]*");
  private static final Set<String> FRAMING_HEADERS =
      Set.of("content-length", "transfer-encoding", "connection", "upgrade", "expect");
  private static final int MAX_THRESHOLD = 100;
  private static final String HOST_HEADER = "Host";

  /** The names that a host uses to refer to itself. */
  private static final Set<String> LOCAL_HOST_NAMES =
      Set.of("localhost", "127.0.0.1", "::1", "0.0.0.0", "::");

  /**
   * The HTTP request and TLS options of a probe.
   *
   * @param verifyCertificate whether the certificate must be trusted by the JVM and match the host
   *     name
   * @param serverName overrides the URL's host name for TLS; may be empty
   */
  public record Options(
      String method,
      Map<String, String> headers,
      String body,
      boolean followRedirects,
      boolean verifyCertificate,
      String serverName) {

    public static final Options DEFAULT = new Options("GET", Map.of(), "", true, true, "");

    /**
     * Throws {@link IllegalArgumentException} for values that could inject data into the request or
     * change its framing.
     */
    public Options {
      require(
          method.matches("[A-Z]{1,16}") && !method.equals("CONNECT"),
          "the check method must be an HTTP method such as GET or HEAD");
      headers.forEach((name, value) ->
          require(
              TOKEN.matcher(name).matches()
                  && PRINTABLE.matcher(value).matches()
                  && !FRAMING_HEADERS.contains(name.toLowerCase(Locale.ROOT)),
              "check headers must be printable ASCII and must not control request framing"));
      require(
          serverName.matches("[\\w.-]{0,253}"),
          "the check's server name must be a valid host name");
    }
  }

  /**
   * Validates the arguments, and throws an {@link IllegalArgumentException} that states the
   * violated rule.
   */
  public Probe {
    Endpoint target = Endpoint.parse(url);
    require(
        target != null
            && SCHEMES.contains(target.scheme())
            && target.port() > 0
            && url.matches("[a-z]+://[^/?#@%]++(?:[/?#][!-~]*+)?"),
        "the check URL must be http://HOST:PORT/PATH, https://..., tcp://HOST:PORT,"
            + " grpc://HOST:PORT/SERVICE or grpcs://..., in ASCII and without credentials");
    require(
        intervalMs >= 1_000 && intervalMs <= TimeUnit.DAYS.toMillis(1),
        "the check interval must be between 1s and 24h");
    require(
        timeoutMs > 0 && timeoutMs <= MAX_TIMEOUT_MS,
        "the check timeout must be between 1ms and " + Limits.PROBE_TIMEOUT_SECONDS + "s");
    require(
        Math.min(passThreshold, failureThreshold) >= 1
            && Math.max(passThreshold, failureThreshold) <= MAX_THRESHOLD,
        "the number of consecutive passes or failures must be between 1 and " + MAX_THRESHOLD);
  }

  static void require(boolean condition, String rule) {
    if (!condition) {
      throw new IllegalArgumentException(rule);
    }
  }

  /** Returns a copy with a different URL and options. */
  public Probe withUrl(String other, Options otherOptions) {
    return new Probe(other, intervalMs, timeoutMs, passThreshold, failureThreshold, otherOptions);
  }

  /**
   * Adapts a probe that the host at {@code address} would normally run itself. If the URL refers to
   * the local host, as {@code localhost} does, the member connects to {@code address} instead. The
   * server still receives the URL's original host name, and the server's certificate must match
   * that name.
   */
  public Probe onBehalfOf(String address) {
    Endpoint named = target();
    if (!isLocalHost(named) || named.host().equals(address)) {
      return this;
    }
    Map<String, String> headers = new TreeMap<>(options.headers);
    if (named.scheme().startsWith("http") && hostHeader() == null) {
      headers.put(HOST_HEADER, url.substring(authorityStart(), authorityEnd()));
    }
    // An IPv6 address is not a valid TLS server name.
    boolean keepsName =
        named.scheme().endsWith("s") && options.serverName.isEmpty() && !named.host().contains(":");
    String serverName = keepsName ? named.host() : options.serverName;
    return withUrl(
        urlWithHost(address),
        new Options(
            options.method,
            headers,
            options.body,
            options.followRedirects,
            options.verifyCertificate,
            serverName));
  }

  /** Returns whether this probe was adapted by {@link #onBehalfOf}, based on its Host header. */
  public boolean isOnBehalfOfTarget() {
    String header = hostHeader();
    Endpoint named = header == null ? null : Endpoint.parse(header);
    return named != null && isLocalHost(named);
  }

  private static boolean isLocalHost(Endpoint endpoint) {
    return LOCAL_HOST_NAMES.contains(endpoint.host().toLowerCase(Locale.ROOT));
  }

  private @Nullable String hostHeader() {
    return options.headers.entrySet().stream()
        .filter(header -> header.getKey().equalsIgnoreCase(HOST_HEADER))
        .map(Map.Entry::getValue)
        .findAny()
        .orElse(null);
  }

  /** Returns the URL with a different host. */
  public String urlWithHost(String host) {
    String authority = new Endpoint("", host, target().port()).address();
    return url.substring(0, authorityStart()) + authority + url.substring(authorityEnd());
  }

  private int authorityStart() {
    return url.indexOf("://") + "://".length();
  }

  private int authorityEnd() {
    int end = authorityStart();
    while (end < url.length() && "/?#".indexOf(url.charAt(end)) < 0) {
      end++;
    }
    return end;
  }

  /** Returns the endpoint that the probe connects to. */
  public Endpoint target() {
    return Check.present(Endpoint.parse(url), "invalid probe URL");
  }

  /** Returns the URL's path and query, with a leading slash. */
  public String path() {
    int fragment = url.indexOf('#');
    String path = url.substring(authorityEnd(), fragment < 0 ? url.length() : fragment);
    return path.startsWith("/") ? path : "/" + path;
  }

  /**
   * Parses the probe fields of a stored check.
   *
   * @throws IllegalArgumentException if they are malformed
   */
  public static Probe parse(JsonObject json) {
    Options options =
        new Options(
            json.getValue("method") instanceof String method ? method : "GET",
            JsonFields.strings(json, "headers"),
            JsonFields.text(json, "body"),
            !Boolean.FALSE.equals(json.getValue("redirects")),
            !Boolean.FALSE.equals(json.getValue("verify")),
            JsonFields.text(json, "serverName"));
    return new Probe(
        JsonFields.text(json, "url"),
        FrameworkFields.number(json, "intervalMs", DEFAULT_INTERVAL_MS),
        FrameworkFields.number(json, "timeoutMs", DEFAULT_TIMEOUT_MS),
        FrameworkFields.intAtLeast(Integer.MIN_VALUE, json.getValue("passes"), 1),
        FrameworkFields.intAtLeast(Integer.MIN_VALUE, json.getValue("failures"), 1),
        options.equals(Options.DEFAULT) ? Options.DEFAULT : options);
  }

  /**
   * Returns the probe fields to store in a check, omitting optional fields that have their default
   * values.
   */
  public JsonObject toJson() {
    JsonObject json = new JsonObject().put("url", url).put("intervalMs", intervalMs);
    putUnlessDefault(json, "timeoutMs", timeoutMs, DEFAULT_TIMEOUT_MS);
    putUnlessDefault(json, "passes", passThreshold, 1);
    putUnlessDefault(json, "failures", failureThreshold, 1);
    putUnlessDefault(json, "method", options.method, "GET");
    putUnlessDefault(
        json, "headers", new JsonObject(new TreeMap<>(options.headers)), new JsonObject());
    putUnlessDefault(json, "body", options.body, "");
    putUnlessDefault(json, "redirects", options.followRedirects, true);
    putUnlessDefault(json, "verify", options.verifyCertificate, true);
    putUnlessDefault(json, "serverName", options.serverName, "");
    return json;
  }

  private static void putUnlessDefault(
      JsonObject json, String name, Object value, Object defaultValue) {
    if (!value.equals(defaultValue)) {
      json.put(name, value);
    }
  }
}
