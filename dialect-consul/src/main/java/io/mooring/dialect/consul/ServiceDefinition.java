package io.mooring.dialect.consul;

import io.mooring.catalogue.Draft;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.InstanceName;
import io.mooring.dialect.Exchange;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A service as a client sends it. */
record ServiceDefinition(
    ConsulDetails kept,
    String endpoint,
    Map<String, String> metadata,
    List<CheckDefinition> checks) {

  private static final int MAX_NAME_CHARS = 255;
  private static final Set<String> ANY_ADDRESS = Set.of("0.0.0.0", "::", "[::]");

  /**
   * Reads the body of {@code agent/service/register}.
   *
   * @throws IllegalArgumentException with the rule that a field breaks
   */
  static ServiceDefinition ofAgent(Fields fields, String node, String caller) {
    String name = fields.text("Name");
    String id = fields.text("ID", name);
    List<Fields> sent = checksOf(fields);
    List<CheckDefinition> checks = new ArrayList<>();
    for (Fields check : sent) {
      String usual = "service:" + id + (sent.size() > 1 ? ":" + (checks.size() + 1) : "");
      checks.add(CheckDefinition.parse(check, check.text("CheckID", usual), caller));
    }
    return of(fields, name, node, caller, checks);
  }

  /** Reads the body of {@code catalog/register}. */
  static ServiceDefinition ofCatalog(Fields fields) {
    if (!fields.isSet("Node") || !fields.isSet("Address") || !fields.isSet("Service")) {
      throw Exchange.invalid(
          "Must provide Node, Address and Service: a node exists by its services");
    }
    if (fields.isSet("NodeMeta")) {
      throw Exchange.invalid("Mooring keeps no NodeMeta");
    }
    Fields service = fields.object("Service");
    List<Fields> checks = checksOf(fields);
    if (checks.stream().anyMatch(check -> !check.isSet("ServiceID"))) {
      throw Exchange.invalid("Mooring has no checks of nodes: a check needs a ServiceID");
    }
    return of(
        service,
        service.text("Service"),
        fields.text("Node"),
        fields.text("Address"),
        checks.stream().map(CheckDefinition::fixed).toList());
  }

  private static List<Fields> checksOf(Fields fields) {
    return Stream.concat(Stream.of(fields.object("Check")), fields.objects("Checks").stream())
        .filter(check -> !check.isEmpty())
        .toList();
  }

  private static ServiceDefinition of(
      Fields fields, String name, String node, String nodeAddress, List<CheckDefinition> checks) {
    String id = fields.text("ID", name);
    String address = fields.text("Address");
    if (name.isEmpty() || Math.max(name.length(), id.length() + node.length()) > MAX_NAME_CHARS) {
      throw Exchange.invalid(
          "Missing service name, or a name or an id of more than "
              + MAX_NAME_CHARS
              + " characters");
    }
    if (ANY_ADDRESS.contains(address)) {
      throw Exchange.invalid("Invalid service address");
    }
    if (!Set.of("", "typical").contains(fields.text("Kind"))
        || fields.isSet("Proxy")
        || fields.isSet("Connect")
        || fields.object("Connect").has("SidecarService")) {
      throw Exchange.invalid("Mooring has no service mesh: leave out Kind, Proxy and Connect");
    }
    if (fields.isSet("SocketPath") || fields.isSet("Ports")) {
      throw Exchange.invalid(
          "A service has one Address and one Port here: no SocketPath, no Ports");
    }
    List<String> tags = fields.texts("Tags");
    JsonObject weights = weights(fields);
    Map<String, String> metadata = fields.map("Meta");
    List<String> added = new ArrayList<>();
    if (!tags.isEmpty() && metadata.putIfAbsent("tags", String.join(",", tags)) == null) {
      added.add("tags");
    }
    if (!weights.isEmpty()
        && metadata.putIfAbsent("weight", weights.getString("Passing")) == null) {
      added.add("weight");
    }
    JsonObject names = new JsonObject();
    checks.forEach(one -> names.put(one.check().id(), one.names()));
    return new ServiceDefinition(
        new ConsulDetails(
            node,
            nodeAddress,
            name,
            id,
            address,
            tags,
            weights,
            fields.isTrue("EnableTagOverride"),
            added,
            names,
            ""),
        endpoint(
            "true".equals(metadata.get("secure")) ? "https" : "http",
            address.isEmpty() ? nodeAddress : address,
            fields.number("Port", 65_535)),
        metadata,
        checks);
  }

  private static JsonObject weights(Fields service) {
    if (!service.isSet("Weights")) {
      return new JsonObject();
    }
    Fields weights = service.object("Weights");
    if (weights.number("Passing", 65_535) < 1) {
      throw Exchange.invalid("Invalid Weights: Passing must be greater than 0");
    }
    return ServiceEntry.weights(
        weights.number("Passing", 65_535), weights.number("Warning", 65_535));
  }

  private static String endpoint(String scheme, String host, int port) {
    String url = Endpoint.url(scheme, host, port);
    if (url == null) {
      throw Exchange.invalid("Invalid service address: it must be a host name or an IP address");
    }
    return url;
  }

  /**
   * Returns what replaces a stored instance. Its maintenance stays.
   *
   * @param keepChecks whether the checks stay that this definition does not have
   */
  Draft replace(InstanceName name, @Nullable Draft stored, boolean keepChecks) {
    ConsulDetails old = ConsulDetails.of(stored);
    if (stored != null && old == null) {
      throw Exchange.invalid("this instance is registered through another protocol");
    }
    Draft draft = Draft.of(name, ConsulFlags.NAME, List.of(endpoint), metadata);
    ConsulDetails next = kept;
    if (stored != null && old != null) {
      next = kept.inMaintenance(old.maintenance());
      if (keepChecks) {
        stored.checks().forEach(draft::put);
        old.checks().stream()
            .filter(names -> !kept.checks().containsKey(names.getKey()))
            .forEach(names -> kept.checks().put(names.getKey(), names.getValue()));
      }
    }
    checks.forEach(one -> one.into(draft, stored == null ? null : stored.check(one.check().id())));
    return next.into(draft);
  }
}
