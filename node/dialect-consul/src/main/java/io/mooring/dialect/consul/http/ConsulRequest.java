package io.mooring.dialect.consul.http;

import io.mooring.api.registry.Regions;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Requester;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A routed request, with the parsing rules common to all Consul routes. Each method throws if the
 * part that it parses is malformed.
 *
 * @param pathSuffix the decoded remainder of the path after the route: a name, ID or key; may be
 *     empty
 * @param node the name of the caller's node; see {@code CallerNodeResolver}
 * @param stateAgeNs the age of this member's state when the request arrived
 */
public record ConsulRequest(
    Exchange exchange, ConsulSettings settings, String pathSuffix, String node, long stateAgeNs) {

  /** Parameters that affect when and how a result is read, but not its content. */
  private static final Set<String> NON_SELECTOR_PARAMETERS =
      Set.of("index", "wait", "token", "stale", "max_stale", "consistent", "cached", "pretty");

  /** The {@code wait} that Prometheus sends with every query, including the first. */
  private static final String PROMETHEUS_WAIT = "120000ms";

  /** Validates the parameters that all routes accept. */
  void checkCommonParameters() {
    String datacenter = namesAllRegions() ? "" : text("dc");
    settings.requireLocal(datacenter, text("partition"), text("peer"));
    if ((maxStaleNs() > 0 || has("stale")) && has("consistent")) {
      throw Exchange.invalid("Cannot specify ?stale with ?consistent, conflicting semantics.");
    }
  }

  public Requester requester() {
    return exchange.requester();
  }

  /** Returns the requester with a fresh deadline, for rereading after a wait. */
  public Requester requesterWithNewDeadline() {
    return requester().withTimeout(ConsulApi.TIMEOUT_NS);
  }

  /** Returns the rest of the path, which must not be empty. */
  public String requiredPathSuffix(String what) {
    if (pathSuffix.isEmpty()) {
      throw Exchange.invalid("Missing " + what);
    }
    return pathSuffix;
  }

  public boolean has(String parameter) {
    return exchange.parameters().containsKey(parameter);
  }

  public List<String> all(String parameter) {
    return exchange.parameters().getOrDefault(parameter, List.of());
  }

  /** Returns the first value of a parameter, or an empty string if it is absent. */
  public String text(String parameter) {
    return exchange.parameter(parameter);
  }

  /** Parses a boolean parameter, which is true if it is present without a value. */
  public boolean isTrue(String parameter) {
    return switch (text(parameter).toLowerCase(Locale.ROOT)) {
      case "", "1", "t", "true" -> has(parameter);
      case "0", "f", "false" -> false;
      default -> throw Exchange.invalid("Invalid value for ?" + parameter);
    };
  }

  /** Parses an unsigned 64-bit parameter. Returns 0 if it is absent. */
  public long unsigned(String parameter) {
    String digits = text(parameter);
    try {
      return digits.isEmpty() ? 0 : Long.parseUnsignedLong(digits);
    } catch (NumberFormatException e) {
      throw Exchange.invalid("Invalid " + parameter);
    }
  }

  /** Throws if more than one of the given parameters is present. */
  public void requireAtMostOneOf(String... parameters) {
    if (Stream.of(parameters).filter(this::has).count() > 1) {
      throw Exchange.invalid("Conflicting flags: " + String.join(", ", parameters));
    }
  }

  /** Returns the index of the client's last result, or 0 if it sent none. */
  public long clientIndex() {
    long index = unsigned("index");
    return index < 0
        ? Long.MAX_VALUE
        : index; // no revision reaches the upper half of the unsigned range
  }

  /** Returns the consistency mode. A state that exceeds {@code ?max_stale} needs the leader. */
  public ReadMode mode() {
    if (exceedsMaxStale(stateAgeNs)) {
      return ReadMode.CONSISTENT;
    }
    if (has("stale") || maxStaleNs() > 0) {
      return ReadMode.STALE;
    }
    return has("consistent") ? ReadMode.CONSISTENT : ReadMode.DEFAULT;
  }

  /** Returns whether a state of this age is too old for the client. */
  boolean exceedsMaxStale(long ageNs) {
    long limitNs = maxStaleNs();
    return limitNs > 0 && ageNs > limitNs;
  }

  /** Parses {@code ?max_stale}, which implies {@code ?stale} if it is positive. */
  private long maxStaleNs() {
    String limit = text("max_stale");
    if (limit.isEmpty()) {
      return 0;
    }
    Long limitNs = Fields.parseDurationNs(limit);
    if (limitNs == null) {
      throw Exchange.invalid("Invalid max_stale value");
    }
    return limitNs;
  }

  public Namespace namespace() {
    String name = has("ns") ? text("ns") : exchange.header("X-Consul-Namespace");
    if (name.isEmpty() || name.equals(Namespace.DEFAULT.name())) {
      return settings.namespace(); // Consul Enterprise clients always send "default"
    }
    if (!Namespace.isValidName(name)) {
      throw Exchange.invalid("Invalid namespace");
    }
    return Namespace.of(name);
  }

  /**
   * Returns whether the caller wants the instances of every region. Prometheus does, because it
   * would otherwise stop scraping the other regions without any error. It sends the same query and
   * {@code User-Agent} as Traefik and other Go callers, so only its {@code wait} identifies it.
   */
  public boolean wantsAllRegions() {
    return namesAllRegions() || (text("wait").equals(PROMETHEUS_WAIT) && !has("passing"));
  }

  private boolean namesAllRegions() {
    return text("dc").equals(Regions.ALL_DATACENTER);
  }

  ConsulRequest withNode(String name) {
    return new ConsulRequest(exchange, settings, pathSuffix, name, stateAgeNs);
  }

  /** Returns whether the rest of the path is the name of the caller's node. */
  public boolean targetsCallerNode() {
    return pathSuffix.equals(node);
  }

  /** Parses the body, which may be absent. */
  public Fields body() {
    JsonObject json = exchange.body().length() == 0 ? new JsonObject() : exchange.json();
    Fields body = JsonFields.ofBody(json);
    requireInScope(body);
    return body;
  }

  /**
   * Throws if an object in the body names a different datacenter or namespace than the request
   * does.
   */
  public void requireInScope(Fields fields) {
    settings.requireLocal(
        fields.text("Datacenter"), fields.text("Partition"), fields.text("PeerName"));
    List<String> allowed = List.of("", Namespace.DEFAULT.name(), namespace().name());
    if (!allowed.contains(fields.text("Namespace"))) {
      throw Exchange.invalid(
          "The Namespace in the body does not match the request's namespace; use ?ns=");
    }
  }

  /** Returns a key that is equal for two requests only if they select the same data. */
  public String selector() {
    Map<String, Object> selecting = new TreeMap<>(exchange.parameters());
    selecting.keySet().removeAll(NON_SELECTOR_PARAMETERS);
    return JsonArray.of(
            exchange.rawPath(), namespace().name(), new JsonObject(selecting), wantsAllRegions())
        .encode();
  }
}
