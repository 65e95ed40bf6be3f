package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceName;
import io.mooring.dialect.consul.agent.ConsulDetails.CheckLabel;
import io.mooring.dialect.consul.agent.ConsulDetails.Node;
import io.mooring.dialect.consul.agent.ConsulDetails.TaggedAddress;
import io.mooring.dialect.consul.agent.ConsulDetails.Weights;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.mooring.dialect.consul.http.ConsulSettings;
import io.mooring.dialect.consul.http.JsonFields;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A service parsed from a registration request. Unsupported features are rejected rather than
 * ignored.
 *
 * @param endpoint the instance's URL in the catalog
 * @param metadata the client's metadata, plus the tags and weight for other APIs
 */
public record ServiceDefinition(
    ConsulDetails details,
    String endpoint,
    Map<String, String> metadata,
    List<CheckDefinition> checks) {

  static final int MAX_PORT = 65_535;
  private static final int MAX_WEIGHT = 65_535;
  private static final Set<String> WILDCARD_ADDRESSES = Set.of("0.0.0.0", "::", "[::]");

  /** What to do with existing checks that a registration does not include. */
  public enum OtherChecks {
    KEEP,
    REMOVE
  }

  /** Parses the body of {@code agent/service/register}. The node's address is the caller's. */
  public static ServiceDefinition ofAgent(Fields body, Node node) {
    String name = body.text("Name");
    String id = body.text("ID", name);
    List<Fields> checkFields = checksOf(body);
    List<CheckDefinition> checks = new ArrayList<>();
    for (Fields check : checkFields) {
      String idSuffix = checkFields.size() > 1 ? ":" + (checks.size() + 1) : "";
      String checkId = check.text("CheckID", "service:" + id + idSuffix);
      checks.add(CheckDefinition.ofAgent(check, checkId, node.address()));
    }
    return of(body, name, node, checks);
  }

  /** Parses the {@code Service} field of {@code catalog/register}. */
  public static ServiceDefinition ofCatalog(
      Fields service, Node node, List<CheckDefinition> checks) {
    return of(service, service.text("Service"), node, checks);
  }

  /**
   * Returns the checks from both {@code Check} and {@code Checks}. Skips empty objects, which some
   * clients send to mean no check.
   */
  public static List<Fields> checksOf(Fields body) {
    return Stream.concat(Stream.of(body.object("Check")), body.objects("Checks").stream())
        .filter(check -> !check.isEmpty())
        .toList();
  }

  private static ServiceDefinition of(
      Fields service, String name, Node node, List<CheckDefinition> checks) {
    String id = service.text("ID", name);
    String address = service.text("Address");
    int longestName = Math.max(name.length(), id.length() + node.name().length());
    if (name.isEmpty() || longestName > ConsulLimits.NAME_CHARS) {
      throw Exchange.invalid(
          "Missing service name, or the name or ID exceeds "
              + ConsulLimits.NAME_CHARS
              + " characters");
    }
    if (WILDCARD_ADDRESSES.contains(address)) {
      throw Exchange.invalid("Invalid service address");
    }
    rejectUnsupported(service);

    List<String> tags = service.texts("Tags");
    Weights weights = weightsOf(service);
    Map<String, String> metadata = JsonFields.stringMap(service, "Meta");
    List<String> addedMeta = addMetadataForOtherApis(metadata, tags, weights);
    Map<String, CheckLabel> labels = new HashMap<>();
    checks.forEach(check -> labels.put(check.id(), check.label()));
    boolean tagOverride = service.isTrue("EnableTagOverride");
    ConsulDetails details =
        new ConsulDetails(
            node,
            name,
            id,
            address,
            TaggedAddress.allOf(service.object("TaggedAddresses")),
            tags,
            weights,
            tagOverride,
            addedMeta,
            labels,
            "",
            "");

    String scheme = "true".equals(metadata.get("secure")) ? "https" : "http"; // Spring's convention
    String hostOfNode = node.address().isEmpty() ? node.name() : node.address();
    String host = address.isEmpty() ? hostOfNode : address;
    String endpoint =
        Endpoint.url(scheme, host, JsonFields.nonNegativeInt(service, "Port", MAX_PORT));
    if (endpoint == null) {
      throw Exchange.invalid("Invalid service address: it must be a host name or an IP address");
    }
    return new ServiceDefinition(details, endpoint, metadata, checks);
  }

  /**
   * Rejects unsupported features. Tests values rather than presence, because clients send zero
   * values for all the fields that they know.
   */
  private static void rejectUnsupported(Fields service) {
    if (!Set.of("", "typical").contains(service.text("Kind"))
        || service.isSet("Proxy")
        || service.isSet("Connect")
        || service.object("Connect").has("SidecarService")) {
      throw Exchange.invalid("Service mesh is not supported: omit Kind, Proxy and Connect");
    }
    if (service.isSet("SocketPath") || service.isSet("Ports")) {
      throw Exchange.invalid("SocketPath and Ports are not supported: use Address and Port");
    }
  }

  private static @Nullable Weights weightsOf(Fields service) {
    if (!service.isSet("Weights")) {
      return null;
    }
    Fields weights = service.object("Weights");
    int passing = JsonFields.nonNegativeInt(weights, "Passing", MAX_WEIGHT);
    if (passing < 1) {
      throw Exchange.invalid("Invalid Weights: Passing must be greater than 0");
    }
    return new Weights(passing, JsonFields.nonNegativeInt(weights, "Warning", MAX_WEIGHT));
  }

  /**
   * Adds the tags and weight to the metadata, where other APIs look for them. Returns the added
   * keys.
   */
  private static List<String> addMetadataForOtherApis(
      Map<String, String> metadata, List<String> tags, @Nullable Weights weights) {
    List<String> added = new ArrayList<>();
    if (!tags.isEmpty() && !metadata.containsKey("tags")) {
      metadata.put("tags", String.join(",", tags));
      added.add("tags");
    }
    if (weights != null && !metadata.containsKey("weight")) {
      metadata.put("weight", Integer.toString(weights.passing()));
      added.add("weight");
    }
    return added;
  }

  List<HealthCheck> healthChecks() {
    return checks.stream().map(CheckDefinition::check).toList();
  }

  /**
   * Returns the draft to store. As in Consul, maintenance mode survives re-registration.
   *
   * @param earlier the instance already registered under this name through the Consul API, or null
   */
  public InstanceDraft toDraft(
      InstanceName name, @Nullable InstanceDraft earlier, OtherChecks otherChecks) {
    InstanceDraft draft =
        InstanceDraft.of(name, ConsulSettings.DIALECT, List.of(endpoint), metadata);
    if (earlier == null) {
      checks.forEach(check -> check.addTo(draft, null));
      return details.writeTo(draft);
    }
    if (otherChecks == OtherChecks.KEEP) {
      earlier.checks().forEach(draft::putCheck);
    }
    checks.forEach(check -> check.addTo(draft, earlier.check(check.id())));
    ConsulDetails stored = ConsulDetails.of(earlier);
    return details
        .withLabels(stored.withLabels(details.labels()).labels())
        .withMaintenance(stored.maintenance())
        .writeTo(draft);
  }

  /**
   * Like {@link #toDraft}, for an ID that moves from another service name and keeps its checks. TTL
   * checks restart, because their keys belong to the old name.
   */
  InstanceDraft toDraftAfterRename(
      InstanceName name, InstanceDraft renamed, OtherChecks otherChecks) {
    InstanceDraft draft = toDraft(name, renamed, otherChecks);
    draft.checks().stream().filter(check -> check.leaseId() != 0).forEach(draft::renewCheck);
    return draft;
  }
}
