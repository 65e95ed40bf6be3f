package io.mooring.dialect.consul;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.catalogue.Control;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.Status;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.dialect.RegistryAccess.Reading;
import io.mooring.dialect.consul.ConsulDetails.CheckLabel;
import io.mooring.dialect.consul.ConsulDetails.TaggedAddress;
import io.mooring.dialect.consul.ConsulDetails.Weights;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * An instance of any protocol as Consul's readers see it, and its shapes in JSON. No field of those
 * is null, since some clients cannot read one.
 *
 * @param checks without that of the node. An instance without any gets one, since Fabio and Traefik
 *     notice it only by that
 * @param index the revision at which it was last written, which stands for all of its indexes
 */
record ServiceEntry(Node node, Service service, List<Check> checks, long index) {

  /** The id of the only check of a node. There is no agent that could fail, so it passes. */
  static final String NODE_CHECK = "serfHealth";

  /** Spring recognizes maintenance by the name of its check, and Go's client by this prefix. */
  private static final String MAINTENANCE_PREFIX = "_service_maintenance:";

  private static final String MAINTENANCE_NAME = "Service Maintenance Mode";

  /** The fields of a service that {@link #toCatalogJson} has with the prefix {@code Service}. */
  private static final List<String> FLATTENED =
      List.of("Kind", "ID", "Tags", "Address", "Port", "Meta", "Weights", "EnableTagOverride");

  /** Its shapes have every field, for the selectors of filters. */
  static final ServiceEntry SAMPLE =
      new ServiceEntry(
          new Node("", "", ""),
          Service.NONE,
          List.of(new Check("", CheckLabel.NONE, State.PASSING, "", "")),
          0);

  record Node(String name, String address, String datacenter) {

    /** Returns an id that is the same on every member. */
    String id() {
      return UUID.nameUUIDFromBytes(name.getBytes(UTF_8)).toString();
    }
  }

  record Service(
      String id,
      String name,
      String address,
      int port,
      Map<String, TaggedAddress> taggedAddresses,
      List<String> tags,
      Map<String, String> meta,
      Weights weights,
      boolean tagOverride) {

    /** The service of a check that belongs to a node. */
    static final Service NONE =
        new Service("", "", "", 0, Map.of(), List.of(), Map.of(), Weights.DEFAULT, false);

    Service withWeights(Weights other) {
      return new Service(id, name, address, port, taggedAddresses, tags, meta, other, tagOverride);
    }
  }

  /**
   * A check with its result.
   *
   * @param state never {@link State#PENDING}: Java's clients read it as an enumeration of three
   */
  record Check(String id, CheckLabel label, State state, String output, String type) {

    private boolean isMaintenance() {
      return id.startsWith(MAINTENANCE_PREFIX);
    }
  }

  // From the catalogue.

  /** Converts an instance, with the weights that it has registered or that an operator has set. */
  static ServiceEntry of(Named named, Reading reading, String datacenter) {
    Instance instance = named.instance();
    String drainReason = reading.drainReason(instance);
    if (ConsulDetails.isConsuls(instance)) {
      return ofConsul(instance, datacenter, drainReason);
    }
    return ofOtherProtocol(named, datacenter, drainReason);
  }

  private static ServiceEntry ofConsul(Instance instance, String datacenter, String drainReason) {
    ConsulDetails details = ConsulDetails.of(instance);
    Map<String, String> meta = new TreeMap<>(instance.metadata());
    details.addedMeta().forEach(meta::remove);
    Service service =
        new Service(
            details.id(),
            details.name(),
            details.address(),
            instance.webEndpoint().port(),
            details.taggedAddresses(),
            details.tags(),
            meta,
            weightsOf(instance, details),
            details.tagOverride());
    List<Check> checks = new ArrayList<>();
    for (HealthCheck check : instance.checks()) {
      checks.add(checkOf(check, details.labelOf(check.id()), service));
    }
    addStatusChecks(
        checks, instance, service, drainReason.isEmpty() ? details.maintenance() : drainReason);
    Node node = new Node(details.node().name(), details.node().address(), datacenter);
    return new ServiceEntry(node, service, checks, instance.modRevision());
  }

  private static Weights weightsOf(Instance instance, ConsulDetails details) {
    Weights registered = Objects.requireNonNullElse(details.weights(), Weights.DEFAULT);
    Control control = instance.control();
    if (control == null || control.weight() == 0) {
      return registered;
    }
    return new Weights(control.weight(), registered.warning());
  }

  /** Its host is its node. */
  private static ServiceEntry ofOtherProtocol(Named named, String datacenter, String drainReason) {
    Instance instance = named.instance();
    String name = named.service().name();
    Endpoint endpoint = instance.webEndpoint();
    String host = endpoint.host();
    Map<String, String> meta = new TreeMap<>(instance.metadata());
    if (endpoint.scheme().equals("https")) {
      meta.put("secure", "true");
    }
    List<String> tags =
        Stream.of(meta.getOrDefault("tags", "").split(",")).filter(tag -> !tag.isEmpty()).toList();
    // An id must be unique on its node, and Eureka's is the host unless a client sends one.
    String id = instance.id().equals(host) ? name + ":" + host : instance.id();
    Weights weights = new Weights(instance.weight(), 1);
    Service service =
        new Service(id, name, host, endpoint.port(), Map.of(), tags, meta, weights, false);
    List<Check> checks = new ArrayList<>();
    addStatusChecks(checks, instance, service, drainReason);
    return new ServiceEntry(
        new Node(host, host, datacenter), service, checks, instance.modRevision());
  }

  private static Check checkOf(HealthCheck check, CheckLabel label, Service service) {
    String name = label.name().isEmpty() ? defaultCheckName(service) : label.name();
    State state = check.state() == State.PENDING ? State.CRITICAL : check.state();
    return new Check(
        check.id(), new CheckLabel(name, label.notes()), state, check.reason(), typeOf(check));
  }

  private static String defaultCheckName(Service service) {
    return "Service '" + service.name() + "' check";
  }

  /** Consul calls a check by HTTPS {@code http}, and one by gRPC with TLS {@code grpc}. */
  private static String typeOf(HealthCheck check) {
    Probe probe = check.probe();
    if (probe != null) {
      return probe.target().scheme().replaceFirst("s$", "");
    }
    return check.ttlSeconds() > 0 ? "ttl" : "";
  }

  /** Consul has no status beside the checks, so these carry it. */
  private static void addStatusChecks(
      List<Check> checks, Instance instance, Service service, String maintenanceReason) {
    Status status = instance.status();
    if (checks.isEmpty()) {
      String id = "service:" + service.id();
      CheckLabel label = new CheckLabel(defaultCheckName(service), "");
      if (status == Status.UP || status == Status.DRAINED) {
        checks.add(new Check(id, label, State.PASSING, "", ""));
      } else {
        checks.add(new Check(id, label, State.CRITICAL, status.name(), ""));
      }
    }
    if (status == Status.DRAINED) {
      CheckLabel label = new CheckLabel(MAINTENANCE_NAME, maintenanceReason);
      checks.add(
          0,
          new Check(MAINTENANCE_PREFIX + service.id(), label, State.CRITICAL, "", "maintenance"));
    }
  }

  // Questions.

  /** Returns the worst state of its checks. */
  State state() {
    return worst(checks.stream().map(Check::state).toList());
  }

  static State worst(Collection<State> states) {
    if (states.contains(State.CRITICAL)) {
      return State.CRITICAL;
    }
    return states.contains(State.WARNING) ? State.WARNING : State.PASSING;
  }

  boolean isInMaintenance() {
    return checks.stream().anyMatch(Check::isMaintenance);
  }

  boolean hasCheck(String id) {
    return id.equals(NODE_CHECK) || checks.stream().anyMatch(check -> check.id().equals(id));
  }

  boolean hasTag(String tag) {
    return service.tags().stream().anyMatch(tag::equalsIgnoreCase);
  }

  ServiceEntry withWeight(int passing) {
    Weights weights = new Weights(passing, service.weights().warning());
    return new ServiceEntry(node, service.withWeights(weights), checks, index);
  }

  /** Drops the check that an instance without any has got. */
  ServiceEntry withOnlyMaintenance() {
    return new ServiceEntry(
        node, service, checks.stream().filter(Check::isMaintenance).toList(), index);
  }

  // Shapes.

  /** Returns an element of {@code health/service}. */
  JsonObject toHealthJson() {
    JsonArray all = JsonArray.of(nodeCheckJson());
    checksJson().forEach(all::add);
    return JsonObject.of("Node", nodeJson(), "Service", serviceJson(), "Checks", all);
  }

  /** Returns an element of {@code catalog/service}: the node and the service in one object. */
  JsonObject toCatalogJson() {
    JsonObject json = nodeJson();
    json.put("NodeMeta", json.remove("Meta")).put("ServiceName", service.name());
    JsonObject nested = serviceJson();
    FLATTENED.forEach(field -> json.put("Service" + field, nested.getValue(field)));
    if (!service.taggedAddresses().isEmpty()) {
      json.put("ServiceTaggedAddresses", TaggedAddress.toJson(service.taggedAddresses()));
    }
    return json;
  }

  JsonObject nodeJson() {
    return new JsonObject()
        .put("ID", node.id())
        .put("Node", node.name())
        .put("Address", node.address())
        .put("Datacenter", node.datacenter())
        .put("TaggedAddresses", JsonObject.of("lan", node.address(), "wan", node.address()))
        .put("Meta", new JsonObject())
        .put("CreateIndex", index)
        .put("ModifyIndex", index);
  }

  JsonObject serviceJson() {
    JsonObject json =
        new JsonObject()
            .put("Kind", "")
            .put("ID", service.id())
            .put("Service", service.name())
            .put("Tags", new JsonArray(service.tags()))
            .put("Address", service.address())
            .put("Meta", new JsonObject(new TreeMap<>(service.meta())))
            .put("Port", service.port())
            .put("EnableTagOverride", service.tagOverride())
            .put("CreateIndex", index)
            .put("ModifyIndex", index)
            .put("Weights", service.weights().toJson());
    if (!service.taggedAddresses().isEmpty()) {
      json.put("TaggedAddresses", TaggedAddress.toJson(service.taggedAddresses()));
    }
    return json;
  }

  List<JsonObject> checksJson() {
    return checks.stream().map(check -> checkJson(check, service)).toList();
  }

  JsonObject nodeCheckJson() {
    CheckLabel label = new CheckLabel("Serf Health Status", "");
    return checkJson(new Check(NODE_CHECK, label, State.PASSING, "", ""), Service.NONE);
  }

  private JsonObject checkJson(Check check, Service of) {
    return new JsonObject()
        .put("Node", node.name())
        .put("CheckID", check.id())
        .put("Name", check.label().name())
        .put("Status", check.state().text())
        .put("Notes", check.label().notes())
        .put("Output", check.output())
        .put("ServiceID", of.id())
        .put("ServiceName", of.name())
        .put("ServiceTags", new JsonArray(of.tags()))
        .put("Type", check.type())
        .put("Definition", new JsonObject())
        .put("CreateIndex", index)
        .put("ModifyIndex", index);
  }
}
