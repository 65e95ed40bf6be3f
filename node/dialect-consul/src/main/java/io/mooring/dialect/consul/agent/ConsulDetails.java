package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.Draft;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.Status;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.consul.http.ConsulSettings;
import io.mooring.dialect.consul.http.JsonFields;
import io.mooring.registry.json.Fields;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the value of a Consul instance has beside the common fields, so that Consul's readers get it
 * back as it was registered. Immutable.
 *
 * @param name that of the service, which the catalogue has percent-encoded
 * @param id unique on its node
 * @param address may be empty; readers then take the node's
 * @param weights null if none were sent
 * @param addedMeta the keys of the metadata that were not sent, but added for other protocols
 * @param labels by the ids of checks
 * @param maintenance the reason; empty unless the instance is in maintenance
 * @param nodeFailure why its node takes it out, if it has no capacity for the mirror of {@link
 *     NodeEffects}; otherwise empty
 */
public record ConsulDetails(
    Node node,
    String name,
    String id,
    String address,
    Map<String, TaggedAddress> taggedAddresses,
    List<String> tags,
    @Nullable Weights weights,
    boolean tagOverride,
    List<String> addedMeta,
    Map<String, CheckLabel> labels,
    String maintenance,
    String nodeFailure) {

  /** The fields with these values are not stored. */
  private static final Set<Object> ZERO_VALUES =
      Set.of("", false, new JsonArray(), new JsonObject());

  public record Node(String name, String address) {}

  /** A further address, which only clients interpret. Kratos keeps its endpoints in these. */
  record TaggedAddress(String address, int port) {

    static Map<String, TaggedAddress> allOf(Fields byTag) {
      Map<String, TaggedAddress> all = new TreeMap<>();
      for (String tag : byTag.json().fieldNames()) {
        Fields one = byTag.object(tag);
        int port = JsonFields.count(one, "Port", ServiceDefinition.MAX_PORT);
        all.put(tag, new TaggedAddress(one.text("Address"), port));
      }
      return all;
    }

    static JsonObject toJson(Map<String, TaggedAddress> byTag) {
      JsonObject json = new JsonObject();
      byTag.forEach(
          (tag, one) -> json.put(tag, JsonObject.of("Address", one.address, "Port", one.port)));
      return json;
    }
  }

  /** The weights of an instance while its checks pass, and while one warns. */
  public record Weights(int passing, int warning) {

    static final Weights DEFAULT = new Weights(1, 1);

    JsonObject toJson() {
      return JsonObject.of("Passing", passing, "Warning", warning);
    }
  }

  /**
   * What a check has only for its readers. Each part may be empty.
   *
   * @param definition what a monitor of external services is to probe; never changed
   */
  record CheckLabel(String name, String notes, JsonObject definition) {

    static final CheckLabel NONE = new CheckLabel("", "");

    private static final String DEFINITION = "Definition";

    CheckLabel(String name, String notes) {
      this(name, notes, new JsonObject());
    }

    static CheckLabel ofAgent(Fields check) {
      return new CheckLabel(check.text("Name"), check.text("Notes"));
    }

    /** Reads a check of {@code catalog/register}, or a stored label. */
    static CheckLabel ofCatalog(Fields check) {
      JsonObject definition = ExternalProbe.normalize(check.object(DEFINITION));
      return new CheckLabel(check.text("Name"), check.text("Notes"), definition);
    }

    JsonObject toJson() {
      return withoutZeros(
          new JsonObject().put("Name", name).put("Notes", notes).put(DEFINITION, definition));
    }
  }

  public static boolean isConsuls(Instance instance) {
    return instance.origin().via().equals(ConsulSettings.DIALECT);
  }

  /** Reads those of an instance that {@link #isConsuls is Consul's}. */
  public static ConsulDetails of(Instance instance) {
    return parse(instance.origin().details());
  }

  /** Reads those of an instance that Consul's routes have registered. */
  public static ConsulDetails of(Draft own) {
    return parse(own.details());
  }

  static String nodeNameOf(Instance instance) {
    return JsonFields.stored(instance.origin().details()).text("node");
  }

  private static ConsulDetails parse(JsonObject json) {
    Fields fields = JsonFields.stored(json);
    Fields checks = fields.object("checks");
    Map<String, CheckLabel> labels = new HashMap<>();
    checks
        .json()
        .fieldNames()
        .forEach(id -> labels.put(id, CheckLabel.ofCatalog(checks.object(id))));
    return new ConsulDetails(
        new Node(fields.text("node"), fields.text("nodeAddress")),
        fields.text("name"),
        fields.text("id"),
        fields.text("address"),
        TaggedAddress.allOf(fields.object("taggedAddresses")),
        fields.texts("tags"),
        parseWeights(fields.object("weights")),
        fields.isTrue("tagOverride"),
        fields.texts("added"),
        labels,
        fields.text("maintenance"),
        fields.text("nodeFailure"));
  }

  private static @Nullable Weights parseWeights(Fields weights) {
    if (!weights.has("Passing")) {
      return null;
    }
    return new Weights((int) weights.number("Passing", 1), (int) weights.number("Warning", 1));
  }

  /** Returns the name in the catalogue, where an id must be unique among all nodes. */
  public InstanceName nameIn(Namespace namespace) {
    boolean shared = node.name().equals(ConsulSettings.SHARED_NODE);
    String uniqueId = shared ? id : id + "@" + node.name();
    return new InstanceName(
        new ServiceName(namespace, RegistryAccess.segment(name)), RegistryAccess.segment(uniqueId));
  }

  CheckLabel labelOf(String checkId) {
    return labels.getOrDefault(checkId, CheckLabel.NONE);
  }

  /** Returns these details with further labels, which replace those with the same ids. */
  ConsulDetails withLabels(Map<String, CheckLabel> more) {
    Map<String, CheckLabel> all = new HashMap<>(labels);
    all.putAll(more);
    return with(node, all, maintenance, nodeFailure);
  }

  ConsulDetails withNodeAddress(String nodeAddress) {
    return with(new Node(node.name(), nodeAddress), labels, maintenance, nodeFailure);
  }

  /** Returns these details with a reason for maintenance; an empty one ends it. */
  public ConsulDetails withMaintenance(String reason) {
    return with(node, labels, reason, nodeFailure);
  }

  ConsulDetails withNodeFailure(String reason) {
    return with(node, labels, maintenance, reason);
  }

  /** Replaces the parts that can change between two registrations. */
  private ConsulDetails with(
      Node node, Map<String, CheckLabel> labels, String maintenance, String nodeFailure) {
    return new ConsulDetails(
        node,
        name,
        id,
        address,
        taggedAddresses,
        tags,
        weights,
        tagOverride,
        addedMeta,
        labels,
        maintenance,
        nodeFailure);
  }

  /** Stores these in a draft that has its checks, and sets the status that follows from them. */
  public Draft writeTo(Draft draft) {
    JsonObject checks = new JsonObject();
    for (HealthCheck check : draft.checks()) {
      checks.put(check.id(), labelOf(check.id()).toJson());
    }
    withoutZeros(
        draft
            .details()
            .clear()
            .put("node", node.name())
            .put("nodeAddress", node.address())
            .put("name", name)
            .put("id", id)
            .put("address", address)
            .put("taggedAddresses", TaggedAddress.toJson(taggedAddresses))
            .put("tags", new JsonArray(tags))
            .put("weights", weights == null ? new JsonObject() : weights.toJson())
            .put("tagOverride", tagOverride)
            .put("added", new JsonArray(addedMeta))
            .put("checks", checks)
            .put("maintenance", maintenance)
            .put("nodeFailure", nodeFailure));
    return draft.status(status());
  }

  private Status status() {
    if (!maintenance.isEmpty()) {
      return Status.DRAINED;
    }
    return nodeFailure.isEmpty() ? Status.UP : Status.DOWN;
  }

  private static JsonObject withoutZeros(JsonObject json) {
    json.getMap().values().removeIf(ZERO_VALUES::contains);
    return json;
  }
}
