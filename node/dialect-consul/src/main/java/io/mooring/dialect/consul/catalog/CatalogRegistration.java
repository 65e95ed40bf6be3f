package io.mooring.dialect.consul.catalog;

import io.mooring.catalogue.InstanceDraft;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.agent.CheckDefinition;
import io.mooring.dialect.consul.agent.ConsulDetails;
import io.mooring.dialect.consul.agent.NodeRecord;
import io.mooring.dialect.consul.agent.ServiceDefinition;
import io.mooring.dialect.consul.http.JsonFields;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The body of {@code catalog/register}: a node, an optional service, and checks for the node or any
 * of its services. Each method throws if the part that it parses is malformed.
 */
public record CatalogRegistration(Fields body) {

  /** The {@code ServiceID} of a node check. */
  private static final String NO_SERVICE = "";

  public CatalogRegistration {
    if (!body.isSet("Node")) {
      throw Exchange.invalid("Must provide node");
    }
    if (!body.isSet("Address") && !body.isTrue("SkipNodeUpdate")) {
      throw Exchange.invalid("Must provide address if SkipNodeUpdate is not set");
    }
    if (body.isSet("ID") && !JsonFields.isUuid(body.text("ID").toLowerCase(Locale.ROOT))) {
      throw Exchange.invalid("Bad node ID: it must be a UUID");
    }
    for (Fields check : ServiceDefinition.checksOf(body)) {
      String node = check.text("Node", body.text("Node"));
      if (!node.equals(body.text("Node"))) {
        throw Exchange.invalid(
            "check node \"%s\" does not match node \"%s\"".formatted(node, body.text("Node")));
      }
    }
  }

  public String node() {
    return body.text("Node");
  }

  /** Returns whether an existing node must be left unchanged, except for its checks. */
  boolean skipsNodeUpdate() {
    return body.isTrue("SkipNodeUpdate");
  }

  /**
   * Returns whether the request contains node data that cannot be stored in an instance's value,
   * and therefore requires a node record.
   */
  boolean needsNodeRecord() {
    return !nodeChecks().isEmpty()
        || body.isSet("NodeMeta")
        || (!body.isSet("Service") && checksOfOtherServices().isEmpty());
  }

  /**
   * Returns the service with its checks, or null if the request has no service.
   *
   * @param storedAddress the node's current address, or empty for a new node
   */
  public @Nullable ServiceDefinition service(String storedAddress) {
    if (!body.isSet("Service")) {
      return null;
    }
    ConsulDetails.Node node = new ConsulDetails.Node(node(), address(storedAddress));
    return ServiceDefinition.ofCatalog(body.object("Service"), node, checksOf(serviceId()));
  }

  private String address(String storedAddress) {
    return skipsNodeUpdate() && !storedAddress.isEmpty() ? storedAddress : body.text("Address");
  }

  private String serviceId() {
    Fields service = body.object("Service");
    return service.text("ID", service.text("Service"));
  }

  public List<CheckDefinition> nodeChecks() {
    return checksOf(NO_SERVICE);
  }

  /**
   * Returns, by service ID, the checks for services that must already be registered on the node.
   */
  Map<String, List<CheckDefinition>> checksOfOtherServices() {
    Map<String, List<CheckDefinition>> byService = new LinkedHashMap<>();
    for (Fields check : ServiceDefinition.checksOf(body)) {
      String id = check.text("ServiceID");
      if (!id.equals(NO_SERVICE) && !id.equals(serviceId())) {
        byService.computeIfAbsent(id, this::checksOf);
      }
    }
    return byService;
  }

  private List<CheckDefinition> checksOf(String serviceId) {
    return ServiceDefinition.checksOf(body).stream()
        .filter(check -> check.text("ServiceID").equals(serviceId))
        .map(CheckDefinition::ofCatalog)
        .toList();
  }

  /**
   * Returns the node record to store.
   *
   * @param impliedAddress the node's address if it exists without a record, otherwise empty
   * @param isCallerNode whether this is the caller's own node
   */
  public InstanceDraft toDraft(
      NodeKey nodeKey,
      @Nullable InstanceDraft earlier,
      String impliedAddress,
      boolean isCallerNode) {
    InstanceDraft node;
    if (skipsNodeUpdate() && earlier != null) {
      node = earlier;
    } else if (skipsNodeUpdate() && !impliedAddress.isEmpty()) {
      node = NodeRecord.draft(nodeKey, impliedAddress, Map.of(), null);
      NodeRecord.of(node).setHasAgent();
    } else {
      Map<String, String> meta = JsonFields.stringMap(body, "NodeMeta");
      node = NodeRecord.draft(nodeKey, body.text("Address"), meta, earlier);
      NodeRecord.of(node)
          .setInCatalog(body.text("ID"), JsonFields.stringMap(body, "TaggedAddresses"));
      if (!body.isSet("Service") && checksOfOtherServices().isEmpty()) {
        NodeRecord.of(node).setPermanent();
      }
    }
    if (isCallerNode) {
      NodeRecord.of(node).setHasAgent();
    }
    NodeRecord.of(node).setIdleSince(0);
    for (CheckDefinition check : nodeChecks()) {
      NodeRecord.withCheck(node, check);
    }
    return node;
  }
}
