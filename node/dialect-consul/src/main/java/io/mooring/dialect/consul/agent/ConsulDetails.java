package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceDraft;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Consul-specific fields stored in an instance's value, so that Consul clients read back
 * exactly what they registered. Immutable.
 *
 * @param name the service name, without the catalog's percent-encoding
 * @param id the service ID, unique on its node
 * @param address may be empty, in which case clients use the node's address
 * @param weights null if the client sent none
 * @param addedMeta the metadata keys that the client did not send, but that were added for other
 *     APIs
 * @param labels check labels by check ID
 * @param maintenance the reason for maintenance mode, or empty if it is off
 * @param nodeFailure why the node takes the instance out of service. Empty unless the instance is
 *     at its check limit, which leaves no room for the {@link NodeEffects} mirror check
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

  /** Fields with these values are omitted from the stored JSON. */
  private static final Set<Object> ZERO_VALUES =
      Set.of("", false, new JsonArray(), new JsonObject());

  public record Node(String name, String address) {}

  /** An additional address that only clients interpret. Kratos stores its endpoints in these. */
  record TaggedAddress(String address, int port) {

    static Map<String, TaggedAddress> allOf(Fields byTag) {
      Map<String, TaggedAddress> all = new TreeMap<>();
      for (String tag : byTag.json().fieldNames()) {
        Fields entry = byTag.object(tag);
        int port = JsonFields.nonNegativeInt(entry, "Port", ServiceDefinition.MAX_PORT);
        all.put(tag, new TaggedAddress(entry.text("Address"), port));
      }
      return all;
    }

    static JsonObject toJson(Map<String, TaggedAddress> byTag) {
      JsonObject json = new JsonObject();
      byTag.forEach((tag, entry) ->
          json.put(tag, JsonObject.of("Address", entry.address, "Port", entry.port)));
      return json;
    }
  }

  /** An instance's weights while all of its checks pass, and while one is in the warning state. */
  public record Weights(int passing, int warning) {

    static final Weights DEFAULT = new Weights(1, 1);

    JsonObject toJson() {
      return JsonObject.of("Passing", passing, "Warning", warning);
    }
  }

  /**
   * The descriptive fields of a check, which are only returned to clients. Any of them may be
   * empty.
   *
   * @param definition what an external service monitor should probe; never modified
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

    /** Parses a check sent to {@code catalog/register}, or a stored label. */
    static CheckLabel ofCatalog(Fields check) {
      JsonObject definition = ExternalProbe.normalize(check.object(DEFINITION));
      return new CheckLabel(check.text("Name"), check.text("Notes"), definition);
    }

    JsonObject toJson() {
      return withoutZeros(
          new JsonObject().put("Name", name).put("Notes", notes).put(DEFINITION, definition));
    }
  }

  public static boolean isConsulInstance(Instance instance) {
    return instance.origin().via().equals(ConsulSettings.DIALECT);
  }

  /**
   * Parses the details of an instance that was {@linkplain #isConsulInstance registered through the
   * Consul API}.
   */
  public static ConsulDetails of(Instance instance) {
    return parse(instance.origin().details());
  }

  /** Parses the details of a draft that was registered through the Consul API. */
  public static ConsulDetails of(InstanceDraft storedDraft) {
    return parse(storedDraft.details());
  }

  static String nodeNameOf(Instance instance) {
    return Fields.tolerant(instance.origin().details()).text("node");
  }

  private static ConsulDetails parse(JsonObject json) {
    Fields fields = Fields.tolerant(json);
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

  /**
   * Returns the instance's name in the catalog. Catalog IDs must be unique across nodes, so the ID
   * includes the node name unless that is the shared node.
   */
  public InstanceName nameIn(Namespace namespace) {
    boolean shared = node.name().equals(ConsulSettings.SHARED_NODE);
    String uniqueId = shared ? id : id + "@" + node.name();
    return new InstanceName(
        new ServiceName(namespace, RegistryAccess.escapeSegment(name)),
        RegistryAccess.escapeSegment(uniqueId));
  }

  CheckLabel labelOf(String checkId) {
    return labels.getOrDefault(checkId, CheckLabel.NONE);
  }

  /** Returns a copy with additional labels, which replace any with the same check IDs. */
  ConsulDetails withLabels(Map<String, CheckLabel> more) {
    Map<String, CheckLabel> all = new HashMap<>(labels);
    all.putAll(more);
    return with(node, addedMeta, all, maintenance, nodeFailure);
  }

  ConsulDetails withNodeAddress(String nodeAddress) {
    return with(new Node(node.name(), nodeAddress), addedMeta, labels, maintenance, nodeFailure);
  }

  /** Returns a copy with the given maintenance reason. An empty reason ends maintenance mode. */
  public ConsulDetails withMaintenance(String reason) {
    return with(node, addedMeta, labels, reason, nodeFailure);
  }

  ConsulDetails withNodeFailure(String reason) {
    return with(node, addedMeta, labels, maintenance, reason);
  }

  ConsulDetails withAddedMeta(String key) {
    List<String> keys = Stream.concat(addedMeta.stream(), Stream.of(key)).toList();
    return with(node, keys, labels, maintenance, nodeFailure);
  }

  /** Returns a copy with new values for the fields that can change after parsing. */
  private ConsulDetails with(
      Node node,
      List<String> addedMeta,
      Map<String, CheckLabel> labels,
      String maintenance,
      String nodeFailure) {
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

  /**
   * Writes these details to the draft and sets the status that they imply. The draft must already
   * have its checks.
   */
  public InstanceDraft writeTo(InstanceDraft draft) {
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
    return draft.setStatus(status());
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
