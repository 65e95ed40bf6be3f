package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Status;
import io.mooring.dialect.DialectLimits;
import io.mooring.dialect.consul.agent.AgentTable.Agent;
import io.mooring.dialect.consul.agent.ConsulDetails.CheckLabel;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a node means for the values of its instances. DNS, the Java client and members of earlier
 * releases know no nodes, and read only those values (G1).
 *
 * @param failure why the node takes its instances out; empty if it does not. Each of them then has
 *     a critical check, the <i>mirror</i>, which Consul's readers do not see. One that is at its
 *     limit of checks gets a {@link ConsulDetails#nodeFailure} instead
 * @param address the host of an instance that names none; empty to leave that as it is. One with a
 *     TTL or a probe keeps the address from which it was registered, since its status is about that
 */
public record NodeEffects(String failure, String address) {

  private static final String MIRROR = "_node_health";
  private static final String IN_MAINTENANCE = "its node is in maintenance";
  private static final NodeEffects NONE = new NodeEffects("", "");

  static NodeEffects of(CatalogueView view, Agent agent) {
    Instance node = NodeRecord.find(view, agent);
    if (node == null) {
      return NONE;
    }
    String address = NodeRecord.of(node).addressOfInstances();
    return new NodeEffects(
        failureOf(node), Endpoint.url("node", address, 0) == null ? "" : address);
  }

  /** Returns the failure that an instance has stored, for when its node cannot be read. */
  static NodeEffects storedIn(Draft instance) {
    return new NodeEffects(storedFailure(instance.check(MIRROR), ConsulDetails.of(instance)), "");
  }

  private static String storedFailure(@Nullable HealthCheck mirror, ConsulDetails details) {
    return mirror == null ? details.nodeFailure() : mirror.reason();
  }

  private static String failureOf(Instance node) {
    if (node.status() == Status.UP) {
      return "";
    }
    return node.check(NodeRecord.MAINTENANCE) != null
        ? IN_MAINTENANCE
        : "a check of its node is critical";
  }

  /** Returns all that a reader who may not read a node learns of its checks. */
  static List<CheckEntry> mirrorOf(Instance node) {
    String failure = failureOf(node);
    CheckLabel label = new CheckLabel("Node Health", "");
    return failure.isEmpty()
        ? List.of()
        : List.of(new CheckEntry(MIRROR, label, State.CRITICAL, failure, ""));
  }

  /** Returns that the node of an instance is in maintenance, and how to end that; or else empty. */
  public static String maintenanceOf(Draft instance) {
    if (!storedIn(instance).failure.equals(IN_MAINTENANCE)) {
      return "";
    }
    return "its node \"%s\" is in maintenance; run \"consul maint -disable\" on that host"
        .formatted(ConsulDetails.of(instance).node().name());
  }

  static boolean isMirror(HealthCheck check) {
    return check.id().equals(MIRROR);
  }

  /** Returns whether an instance of any protocol is stored as taken out by its node. */
  public static boolean isTakenOut(Instance instance) {
    return instance.status() != Status.UP
        && ConsulDetails.isConsuls(instance)
        && !storedFailure(instance.check(MIRROR), ConsulDetails.of(instance)).isEmpty();
  }

  /** Returns whether one of Consul's instances needs no {@link #applyTo}. */
  boolean holdFor(Instance instance) {
    ConsulDetails details = ConsulDetails.of(instance);
    return storedFailure(instance.check(MIRROR), details).equals(failure)
        && !moves(details, instance.checks());
  }

  /** Changes one of Consul's instances, and returns it. */
  Draft applyTo(Draft instance) {
    ConsulDetails details = ConsulDetails.of(instance);
    if (moves(details, instance.checks())) {
      details = details.withNodeAddress(address);
      if (details.address().isEmpty()) {
        moveToAddress(instance);
      }
    }
    instance.removeCheck(MIRROR);
    boolean hasCapacity = instance.checks().size() < DialectLimits.INSTANCE_CHECKS;
    if (hasCapacity && !failure.isEmpty()) {
      instance.put(new HealthCheck(MIRROR, null, 0, 0, 0, State.CRITICAL, failure));
    }
    return details.withNodeFailure(hasCapacity ? "" : failure).writeTo(instance);
  }

  boolean isNone() {
    return equals(NONE);
  }

  private boolean moves(ConsulDetails details, List<HealthCheck> checks) {
    return !address.isEmpty() && !address.equals(details.node().address()) && followsNode(checks);
  }

  /** Returns whether an instance with some checks takes the address of its node's record. */
  static boolean followsNode(List<HealthCheck> checks) {
    return checks.stream().noneMatch(CheckDefinition::isLive);
  }

  private void moveToAddress(Draft instance) {
    Endpoint old = instance.mainEndpoint();
    instance.moveTo(Objects.requireNonNull(Endpoint.url(old.scheme(), address, old.port())));
  }
}
