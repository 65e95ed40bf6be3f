package io.mooring.dialect.consul;

import io.mooring.catalogue.Namespace;
import io.mooring.dialect.Exchange;
import io.mooring.eventloop.Loop;
import io.mooring.service.call.CallContext;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A request to a route.
 *
 * @param rest the decoded path after the route: a name, an id or a key
 */
record Call(
    Exchange exchange, ConsulSettings site, String rest, Map<String, List<String>> parameters) {

  private static final Set<String> NOT_OF_THE_RESULT =
      Set.of("index", "wait", "token", "stale", "consistent", "cached", "pretty");

  CallContext context() {
    return exchange.context();
  }

  /** Returns the caller's context with a new deadline, for a query that has waited. */
  CallContext later() {
    Loop loop = context().loop();
    return new CallContext(
        loop, loop.nowNs() + ConsulApi.TIMEOUT_NS, context().credentials(), false);
  }

  boolean has(String name) {
    return parameters.containsKey(name);
  }

  List<String> all(String name) {
    return parameters.getOrDefault(name, List.of());
  }

  /** Returns the value of a parameter; empty if there is none. */
  String text(String name) {
    return has(name) ? all(name).get(0) : "";
  }

  /** Returns a parameter that counts by its presence, and may have a value. */
  boolean isTrue(String name) {
    return switch (text(name).toLowerCase(Locale.ROOT)) {
      case "", "1", "t", "true" -> has(name);
      case "0", "f", "false" -> false;
      default -> throw Exchange.invalid("Invalid value for ?" + name);
    };
  }

  /** Returns a number of 64 bits without a sign; 0 if there is none. */
  long unsigned(String name) {
    try {
      return text(name).isEmpty() ? 0 : Long.parseUnsignedLong(text(name));
    } catch (NumberFormatException e) {
      throw Exchange.invalid("Invalid " + name);
    }
  }

  /** Returns the rest of the path, which must not be empty. */
  String required(String what) {
    if (rest.isEmpty()) {
      throw Exchange.invalid("Missing " + what);
    }
    return rest;
  }

  Namespace namespace() {
    String name = has("ns") ? text("ns") : exchange.header("X-Consul-Namespace");
    if (name.isEmpty() || name.equals(Namespace.DEFAULT.name())) {
      return site.namespace(); // clients of Consul's enterprise edition always send "default"
    }
    if (!Namespace.isName(name)) {
      throw Exchange.invalid("Invalid namespace");
    }
    return Namespace.of(name);
  }

  /** Returns the name of the caller's node. */
  String node() {
    return site.sharedNode() ? ConsulSettings.SHARED_NODE : exchange.caller();
  }

  /** Returns the body, whose fields match in any case. */
  Fields body() {
    return inScope(new Fields(exchange.body().length() == 0 ? new JsonObject() : exchange.json()));
  }

  /** Returns a part of the body, or throws if that names another place than the request does. */
  Fields inScope(Fields fields) {
    site.check(fields.text("Datacenter"), fields.text("Partition"), fields.text("PeerName"));
    if (!List.of("", Namespace.DEFAULT.name(), namespace().name())
        .contains(fields.text("Namespace"))) {
      throw Exchange.invalid("The body has another Namespace than the request; use ?ns=");
    }
    return fields;
  }

  /** Returns a text that is equal for two requests of a route only if they select the same. */
  String selector() {
    Map<String, Object> selecting = new TreeMap<>(parameters);
    selecting.keySet().removeAll(NOT_OF_THE_RESULT);
    return JsonArray.of(exchange.rawPath(), namespace().name(), new JsonObject(selecting)).encode();
  }
}
