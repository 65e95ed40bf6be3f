package io.mooring.dialect.consul.http;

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
 * A request to a route, with the rules that hold for all of Consul's requests. A method throws if
 * the part that it reads is malformed.
 *
 * @param rest the decoded path after the route: a name, an id or a key; may be empty
 * @param node the name of the caller's node; see {@code CallerNodes}
 */
public record Call(Exchange exchange, ConsulSettings settings, String rest, String node) {

  /** The parameters that decide when and how a result is read, and not what it is. */
  private static final Set<String> NOT_SELECTING =
      Set.of("index", "wait", "token", "stale", "consistent", "cached", "pretty");

  /** Throws if the parameters that any route takes are wrong. */
  void checkCommonParameters() {
    settings.requireLocal(text("dc"), text("partition"), text("peer"));
    if (has("stale") && has("consistent")) {
      throw Exchange.invalid("Cannot specify ?stale with ?consistent, conflicting semantics.");
    }
  }

  public Requester requester() {
    return exchange.requester();
  }

  /** Returns the caller with a new deadline, for a query that has waited. */
  public Requester renewedRequester() {
    return requester().withTimeout(ConsulApi.TIMEOUT_NS);
  }

  /** Returns the rest of the path, which must not be empty. */
  public String requiredRest(String what) {
    if (rest.isEmpty()) {
      throw Exchange.invalid("Missing " + what);
    }
    return rest;
  }

  public boolean has(String parameter) {
    return exchange.parameters().containsKey(parameter);
  }

  public List<String> all(String parameter) {
    return exchange.parameters().getOrDefault(parameter, List.of());
  }

  /** Returns the first value of a parameter; empty if there is none. */
  public String text(String parameter) {
    return exchange.parameter(parameter);
  }

  /** Returns a parameter that counts by its presence, and may have a value. */
  public boolean isTrue(String parameter) {
    return switch (text(parameter).toLowerCase(Locale.ROOT)) {
      case "", "1", "t", "true" -> has(parameter);
      case "0", "f", "false" -> false;
      default -> throw Exchange.invalid("Invalid value for ?" + parameter);
    };
  }

  /** Returns a number of 64 bits without a sign; 0 if there is none. */
  public long unsigned(String parameter) {
    String digits = text(parameter);
    try {
      return digits.isEmpty() ? 0 : Long.parseUnsignedLong(digits);
    } catch (NumberFormatException e) {
      throw Exchange.invalid("Invalid " + parameter);
    }
  }

  /** Throws if more than one of some parameters is present. */
  public void refuseTogether(String... parameters) {
    if (Stream.of(parameters).filter(this::has).count() > 1) {
      throw Exchange.invalid("Conflicting flags: " + String.join(", ", parameters));
    }
  }

  /** Returns the index of the result that the client has; 0 for none. */
  public long clientIndex() {
    long index = unsigned("index");
    return index < 0 ? Long.MAX_VALUE : index; // no revision reaches the upper half of its range
  }

  public ReadMode mode() {
    if (has("stale")) {
      return ReadMode.STALE;
    }
    return has("consistent") ? ReadMode.CONSISTENT : ReadMode.DEFAULT;
  }

  public Namespace namespace() {
    String name = has("ns") ? text("ns") : exchange.header("X-Consul-Namespace");
    if (name.isEmpty() || name.equals(Namespace.DEFAULT.name())) {
      return settings.namespace(); // clients of Consul's enterprise edition always send "default"
    }
    if (!Namespace.isName(name)) {
      throw Exchange.invalid("Invalid namespace");
    }
    return Namespace.of(name);
  }

  Call onNode(String name) {
    return new Call(exchange, settings, rest, name);
  }

  /** Returns whether the rest of the path is the name of the caller's node. */
  public boolean namesOwnNode() {
    return rest.equals(node);
  }

  /** Parses the body, which may be absent. */
  public Fields body() {
    JsonObject json = exchange.body().length() == 0 ? new JsonObject() : exchange.json();
    Fields body = JsonFields.ofBody(json);
    requireInScope(body);
    return body;
  }

  /** Throws if a part of the body names another datacenter or namespace than the request. */
  public void requireInScope(Fields fields) {
    settings.requireLocal(
        fields.text("Datacenter"), fields.text("Partition"), fields.text("PeerName"));
    List<String> allowed = List.of("", Namespace.DEFAULT.name(), namespace().name());
    if (!allowed.contains(fields.text("Namespace"))) {
      throw Exchange.invalid(
          "The Namespace in the body does not match the request's namespace; use ?ns=");
    }
  }

  /** Returns a text that is equal for two requests only if they select the same. */
  public String selector() {
    Map<String, Object> selecting = new TreeMap<>(exchange.parameters());
    selecting.keySet().removeAll(NOT_SELECTING);
    return JsonArray.of(exchange.rawPath(), namespace().name(), new JsonObject(selecting)).encode();
  }
}
