package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.Status;
import io.mooring.dialect.DialectLimits;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.agent.ConsulDetails.CheckLabel;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The node state that is copied into the values of the node's instances. DNS, the Java client and
 * members of earlier releases have no concept of nodes, and read only those values (G1).
 *
 * @param failure why the node takes its instances out of service, or empty if it does not. Each
 *     instance then gets a critical <i>mirror</i> check, which is hidden from Consul clients. An
 *     instance that is at its check limit gets a {@link ConsulDetails#nodeFailure} instead
 * @param address the host for instances that specify no address, or empty to leave them unchanged.
 *     An instance with a TTL check or probe keeps the address that it registered from, because its
 *     status refers to that address
 */
public record NodeEffects(String failure, String address) {

  private static final String MIRROR_CHECK_ID = "_node_health";
  private static final String IN_MAINTENANCE = "its node is in maintenance";
  private static final NodeEffects NONE = new NodeEffects("", "");

  static NodeEffects of(CatalogueView view, NodeKey nodeKey) {
    Instance node = NodeRecord.find(view, nodeKey);
    if (node == null) {
      return NONE;
    }
    String address = NodeRecord.of(node).addressOfInstances();
    return new NodeEffects(
        failureOf(node), Endpoint.url("node", address, 0) == null ? "" : address);
  }

  /**
   * Returns the node failure recorded in an instance, for use when the node's record is
   * unavailable.
   */
  static NodeEffects storedIn(InstanceDraft instance) {
    return new NodeEffects(
        storedFailure(instance.check(MIRROR_CHECK_ID), ConsulDetails.of(instance)), "");
  }

  private static String storedFailure(@Nullable HealthCheck mirror, ConsulDetails details) {
    return mirror == null ? details.nodeFailure() : mirror.reason();
  }

  private static String failureOf(Instance node) {
    if (node.status() == Status.UP) {
      return "";
    }
    return node.check(NodeRecord.MAINTENANCE_CHECK_ID) != null
        ? IN_MAINTENANCE
        : "a check of its node is critical";
  }

  /**
   * Returns the checks shown to a client that may not read the node: only the mirror check, if the
   * node is failing.
   */
  static List<CheckEntry> mirrorOf(Instance node) {
    String failure = failureOf(node);
    CheckLabel label = new CheckLabel("Node Health", "");
    return failure.isEmpty()
        ? List.of()
        : List.of(new CheckEntry(MIRROR_CHECK_ID, label, State.CRITICAL, failure, ""));
  }

  /**
   * If the instance's node is in maintenance mode, returns a message that explains how to disable
   * it. Otherwise, returns an empty string.
   */
  public static String maintenanceMessage(InstanceDraft instance) {
    if (!storedIn(instance).failure.equals(IN_MAINTENANCE)) {
      return "";
    }
    return "its node \"%s\" is in maintenance; run \"consul maint -disable\" on that host"
        .formatted(ConsulDetails.of(instance).node().name());
  }

  static boolean isMirror(HealthCheck check) {
    return check.id().equals(MIRROR_CHECK_ID);
  }

  /**
   * Returns whether the instance's value says that its node has taken it out of service. Accepts
   * instances from any API.
   */
  public static boolean isFailedByNode(Instance instance) {
    return instance.status() != Status.UP
        && ConsulDetails.isConsulInstance(instance)
        && !storedFailure(instance.check(MIRROR_CHECK_ID), ConsulDetails.of(instance)).isEmpty();
  }

  /**
   * Returns whether a Consul instance already reflects these effects, so that {@link #applyTo} is
   * unnecessary.
   */
  boolean areAppliedTo(Instance instance) {
    ConsulDetails details = ConsulDetails.of(instance);
    return storedFailure(instance.check(MIRROR_CHECK_ID), details).equals(failure)
        && !changesAddress(details, instance.checks());
  }

  /** Applies these effects to the draft of a Consul instance, and returns the draft. */
  InstanceDraft applyTo(InstanceDraft instance) {
    ConsulDetails details = ConsulDetails.of(instance);
    if (changesAddress(details, instance.checks())) {
      details = details.withNodeAddress(address);
      if (details.address().isEmpty()) {
        moveToAddress(instance);
      }
    }
    instance.removeCheck(MIRROR_CHECK_ID);
    boolean hasCapacity = instance.checks().size() < DialectLimits.INSTANCE_CHECKS;
    if (hasCapacity && !failure.isEmpty()) {
      instance.putCheck(new HealthCheck(MIRROR_CHECK_ID, null, 0, 0, 0, State.CRITICAL, failure));
    }
    return details.withNodeFailure(hasCapacity ? "" : failure).writeTo(instance);
  }

  boolean isNone() {
    return equals(NONE);
  }

  private boolean changesAddress(ConsulDetails details, List<HealthCheck> checks) {
    return !address.isEmpty()
        && !address.equals(details.node().address())
        && usesNodeAddress(checks);
  }

  /** Returns whether an instance with these checks takes its address from the node's record. */
  static boolean usesNodeAddress(List<HealthCheck> checks) {
    return checks.stream().noneMatch(CheckDefinition::hasTtlOrProbe);
  }

  private void moveToAddress(InstanceDraft instance) {
    Endpoint old = instance.mainEndpoint();
    instance.replaceEndpoints(
        Objects.requireNonNull(Endpoint.url(old.scheme(), address, old.port())));
  }
}
