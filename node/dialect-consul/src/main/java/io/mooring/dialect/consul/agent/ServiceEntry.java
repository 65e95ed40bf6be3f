package io.mooring.dialect.consul.agent;

import io.mooring.api.registry.Regions;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceOverride;
import io.mooring.catalogue.Status;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.dialect.consul.agent.ConsulDetails.CheckLabel;
import io.mooring.dialect.consul.agent.ConsulDetails.TaggedAddress;
import io.mooring.dialect.consul.agent.ConsulDetails.Weights;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * An instance from any API as presented to Consul clients, with its JSON representations. A
 * service's lists and maps are never null, because some clients cannot parse null there.
 *
 * @param checks excludes the node's checks. An instance from another API gets a synthetic check
 *     that carries its status
 * @param index the revision of the instance's last write, used as both {@code CreateIndex} and
 *     {@code ModifyIndex}
 */
public record ServiceEntry(NodeEntry node, Service service, List<CheckEntry> checks, long index) {

  /**
   * Prefix of the maintenance check's ID. The Go client recognizes maintenance mode by this prefix,
   * and Spring by the check's name.
   */
  static final String MAINTENANCE_PREFIX = "_service_maintenance:";

  private static final String MAINTENANCE_NAME = "Service Maintenance Mode";

  /** The service fields that {@link #toCatalogJson} emits with the prefix {@code Service}. */
  private static final List<String> FLATTENED_FIELDS =
      List.of("Kind", "ID", "Tags", "Address", "Port", "Meta", "Weights", "EnableTagOverride");

  /** An entry whose JSON representations contain every field, for validating filter selectors. */
  public static final ServiceEntry SAMPLE =
      new ServiceEntry(
          NodeEntry.implicit("", "", "", 0),
          Service.NONE.withTaggedAddresses(Map.of("", new TaggedAddress("", 0))),
          List.of(passingCheck(Service.NONE)),
          0);

  public record Service(
      String id,
      String name,
      String address,
      int port,
      Map<String, TaggedAddress> taggedAddresses,
      List<String> tags,
      Map<String, String> meta,
      Weights weights,
      boolean tagOverride) {

    /** The placeholder service for node checks. */
    static final Service NONE =
        new Service("", "", "", 0, Map.of(), List.of(), Map.of(), Weights.DEFAULT, false);

    Service withTaggedAddresses(Map<String, TaggedAddress> other) {
      return new Service(id, name, address, port, other, tags, meta, weights, tagOverride);
    }

    /**
     * Adds the tagged addresses that an agent derives from an IP address, without overriding any
     * that the client sent.
     */
    private Service withAgentAddresses() {
      Map<String, TaggedAddress> all = new TreeMap<>(taggedAddresses);
      NodeEntry.addressFamilyTags(address)
          .forEach(tag -> all.putIfAbsent(tag, new TaggedAddress(address, port)));
      return withTaggedAddresses(all);
    }

    private Service withoutMeta(List<String> keys) {
      Map<String, String> rest = new TreeMap<>(meta);
      keys.forEach(rest::remove);
      return new Service(
          id, name, address, port, taggedAddresses, tags, rest, weights, tagOverride);
    }

    Service withWeights(Weights other) {
      return new Service(id, name, address, port, taggedAddresses, tags, meta, other, tagOverride);
    }
  }

  /**
   * The fields of an entry by which a list is selected and sorted. They cost much less than the
   * whole entry, with its node and checks.
   *
   * @param node the node name
   * @param weight the weight while all checks pass
   */
  public record Summary(String node, String id, List<String> tags, int weight) {

    public static Summary of(NamedInstance named) {
      Instance instance = named.instance();
      if (ConsulDetails.isConsulInstance(instance)) {
        ConsulDetails details = ConsulDetails.of(instance);
        int weight = weightsOf(instance, details).passing();
        return new Summary(details.node().name(), details.id(), details.tags(), weight);
      }
      String host = instance.webEndpoint().host();
      return new Summary(host, idOf(named, host), tagsOf(instance.metadata()), instance.weight());
    }

    /** Returns whether the instance has all of these tags, ignoring case. */
    public boolean hasTags(List<String> wanted) {
      return containsAll(tags, wanted);
    }
  }

  // Conversion from the catalog.

  /**
   * Converts an instance. An operator's weight override takes precedence over the registered
   * weight.
   */
  public static ServiceEntry of(NamedInstance named, CatalogReading reading, String datacenter) {
    Instance instance = named.instance();
    String drainReason = reading.drainReason(instance);
    if (ConsulDetails.isConsulInstance(instance)) {
      return ofConsul(named, reading, datacenter, drainReason);
    }
    return ofOtherApi(named, datacenter, drainReason);
  }

  /**
   * Returns the name of the node that an instance is listed under, without the cost of a full
   * conversion.
   */
  public static String nodeNameOf(Instance instance) {
    return ConsulDetails.isConsulInstance(instance)
        ? ConsulDetails.nodeNameOf(instance)
        : instance.webEndpoint().host();
  }

  /**
   * Returns true if all of the instance's {@link #checks} are known to pass, without the cost of a
   * full conversion.
   */
  public static boolean passesAllChecks(Instance instance) {
    return instance.status() == Status.UP
        && instance.checks().stream().allMatch(check -> check.state() == State.PASSING);
  }

  private static ServiceEntry ofConsul(
      NamedInstance named, CatalogReading reading, String datacenter, String drainReason) {
    Instance instance = named.instance();
    ConsulDetails details = ConsulDetails.of(instance);
    Map<String, String> meta = new TreeMap<>(instance.metadata());
    // The other added keys only repeat the tags and the weight.
    details.addedMeta().stream()
        .filter(key -> !key.equals(Regions.METADATA_KEY))
        .forEach(meta::remove);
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
    List<CheckEntry> checks = new ArrayList<>();
    if (instance.status() == Status.DRAINED) {
      String reason = drainReason.isEmpty() ? details.maintenance() : drainReason;
      checks.add(maintenanceCheck(service, reason));
    }
    for (HealthCheck check : instance.checks()) {
      if (!NodeEffects.isMirror(check)) {
        checks.add(
            checkOf(check, details.labelOf(check.id()), service)
                .visibleTo(reading, named.service()));
      }
    }
    if (instance.checks().isEmpty() && !isUpOrDrained(instance)) {
      checks.add(statusCheck(instance, service)); // the instance's key was written directly
    }
    NodeEntry node = NodeEntry.of(named, details.node(), reading, datacenter);
    Service shown = node.hasAgent() ? service.withAgentAddresses() : service;
    return new ServiceEntry(node, shown, checks, instance.modRevision());
  }

  private static Weights weightsOf(Instance instance, ConsulDetails details) {
    Weights registered = Objects.requireNonNullElse(details.weights(), Weights.DEFAULT);
    InstanceOverride override = instance.override();
    if (override == null || override.weight() == 0) {
      return registered;
    }
    return new Weights(override.weight(), registered.warning());
  }

  /**
   * Converts an instance from another API, using its host as the node. The checks of a stored node
   * apply only to Consul instances.
   */
  private static ServiceEntry ofOtherApi(
      NamedInstance named, String datacenter, String drainReason) {
    Instance instance = named.instance();
    String name = named.service().name();
    Endpoint endpoint = instance.webEndpoint();
    String host = endpoint.host();
    Map<String, String> meta = new TreeMap<>(instance.metadata());
    if (endpoint.scheme().equals("https")) {
      meta.put("secure", "true");
    }
    List<String> tags = tagsOf(meta);
    String id = idOf(named, host);
    Weights weights = new Weights(instance.weight(), 1);
    Service service =
        new Service(id, name, host, endpoint.port(), Map.of(), tags, meta, weights, false);
    List<CheckEntry> checks = new ArrayList<>();
    if (instance.status() == Status.DRAINED) {
      checks.add(maintenanceCheck(service, drainReason));
    }
    checks.add(statusCheck(instance, service));
    long index = instance.modRevision();
    return new ServiceEntry(
        NodeEntry.implicit(host, host, datacenter, index), service, checks, index);
  }

  private static List<String> tagsOf(Map<String, String> meta) {
    return Stream.of(meta.getOrDefault("tags", "").split(","))
        .filter(tag -> !tag.isEmpty())
        .toList();
  }

  /** IDs must be unique per node, but a Eureka instance ID defaults to the host name. */
  private static String idOf(NamedInstance named, String host) {
    String id = named.instance().id();
    return id.equals(host) ? named.service().name() + ":" + host : id;
  }

  private static CheckEntry checkOf(HealthCheck check, CheckLabel label, Service service) {
    String name = label.name().isEmpty() ? defaultCheckName(service) : label.name();
    return CheckEntry.of(check, new CheckLabel(name, label.notes(), label.definition()));
  }

  private static String defaultCheckName(Service service) {
    return "Service '" + service.name() + "' check";
  }

  private static boolean isUpOrDrained(Instance instance) {
    return instance.status() == Status.UP || instance.status() == Status.DRAINED;
  }

  /**
   * Returns a synthetic check that carries the instance's status, which Consul can express only
   * through checks.
   */
  private static CheckEntry statusCheck(Instance instance, Service service) {
    CheckEntry passing = passingCheck(service);
    return isUpOrDrained(instance)
        ? passing
        : new CheckEntry(
            passing.id(), passing.label(), State.CRITICAL, instance.status().name(), "");
  }

  private static CheckEntry passingCheck(Service service) {
    CheckLabel label = new CheckLabel(defaultCheckName(service), "");
    return new CheckEntry("service:" + service.id(), label, State.PASSING, "", "");
  }

  private static CheckEntry maintenanceCheck(Service service, String reason) {
    return new CheckEntry(
        MAINTENANCE_PREFIX + service.id(),
        new CheckLabel(MAINTENANCE_NAME, reason),
        State.CRITICAL,
        "",
        CheckEntry.MAINTENANCE_TYPE);
  }

  // Queries.

  /** Returns the worst state among the instance's and the node's checks. */
  public State state() {
    return worst(allChecks().map(CheckEntry::state).toList());
  }

  private Stream<CheckEntry> allChecks() {
    return Stream.concat(node.checks().stream(), checks.stream());
  }

  static State worst(Collection<State> states) {
    if (states.contains(State.CRITICAL)) {
      return State.CRITICAL;
    }
    return states.contains(State.WARNING) ? State.WARNING : State.PASSING;
  }

  boolean isInMaintenance() {
    return allChecks().anyMatch(CheckEntry::isMaintenance);
  }

  public boolean hasCheck(String id) {
    return (node.hasAgent() && id.equals(NodeEntry.AGENT_CHECK))
        || checks.stream().anyMatch(check -> check.id().equals(id));
  }

  /** Returns whether the instance has all of these tags, ignoring case. */
  public boolean hasTags(List<String> wanted) {
    return containsAll(service.tags(), wanted);
  }

  private static boolean containsAll(List<String> tags, List<String> wanted) {
    return wanted.stream().allMatch(tag -> tags.stream().anyMatch(tag::equalsIgnoreCase));
  }

  public ServiceEntry withWeight(int passing) {
    Weights weights = new Weights(passing, service.weights().warning());
    return new ServiceEntry(node, service.withWeights(weights), checks, index);
  }

  /**
   * Returns this entry with only the {@code Meta} that its client sent. Nomad compares that with
   * the agent's, and registers the service again whenever they differ.
   */
  ServiceEntry withRegisteredMeta(Instance instance) {
    if (!service.meta().containsKey(Regions.METADATA_KEY)) {
      return this;
    }
    List<String> added = ConsulDetails.of(instance).addedMeta();
    return new ServiceEntry(node, service.withoutMeta(added), checks, index);
  }

  ServiceEntry withChecks(UnaryOperator<CheckEntry> change) {
    return new ServiceEntry(node, service, checks.stream().map(change).toList(), index);
  }

  // JSON representations.

  /** Returns an element of {@code health/service}. */
  public JsonObject toHealthJson() {
    JsonArray all = new JsonArray(Stream.concat(node.allChecksJson(), checksJson()).toList());
    return JsonObject.of("Node", node.toJson(), "Service", serviceJson(), "Checks", all);
  }

  /** Returns an element of {@code catalog/service}: the node and the service in one object. */
  public JsonObject toCatalogJson() {
    JsonObject json = node.toJson();
    json.put("NodeMeta", json.remove("Meta")).put("ServiceName", service.name());
    json.put("CreateIndex", index).put("ModifyIndex", index);
    JsonObject nested = serviceJson();
    FLATTENED_FIELDS.forEach(field -> json.put("Service" + field, nested.getValue(field)));
    if (!service.taggedAddresses().isEmpty()) {
      json.put("ServiceTaggedAddresses", TaggedAddress.toJson(service.taggedAddresses()));
    }
    return json;
  }

  public JsonObject serviceJson() {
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

  public Stream<JsonObject> checksJson() {
    return checks.stream().map(check -> check.toJson(node.name(), service, index));
  }

  /**
   * Like {@link #checksJson}, but returns a passing check for an instance that has none. Traefik's
   * watch on {@code health/state} would not otherwise notice a new instance.
   */
  public Stream<JsonObject> atLeastOneCheckJson() {
    return checks.isEmpty()
        ? Stream.of(passingCheck(service).toJson(node.name(), service, index))
        : checksJson();
  }
}
