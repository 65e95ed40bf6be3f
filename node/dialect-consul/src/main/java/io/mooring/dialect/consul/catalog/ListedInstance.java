package io.mooring.dialect.consul.catalog;

import io.mooring.api.registry.ConsulWeight;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.Status;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.dialect.consul.agent.ServiceEntry;
import io.mooring.dialect.consul.agent.ServiceEntry.Summary;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A lightweight handle for one instance in a Consul list. A {@link ServiceEntry} holds all of its
 * strings decoded, so lists sort these handles and convert one instance at a time while encoding.
 *
 * @param node the node name
 * @param id the service ID on that node
 * @param weight the weight reported to Consul clients
 */
record ListedInstance(NamedInstance named, String node, String id, int weight) {

  /** Keeps the order stable, because Go watches compare entire responses. */
  private static final Comparator<ListedInstance> BY_NODE_AND_ID =
      Comparator.comparing((ListedInstance item) -> item.node).thenComparing(item -> item.id);

  private static final Comparator<ListedInstance> BY_SERVICE_AND_ID =
      Comparator.comparing((ListedInstance item) -> FoldedNames.fold(item.named.service().name()))
          .thenComparing(item -> item.id);

  /**
   * Lists the instances that the caller may see across services whose names differ only in case.
   * Uses the registered weights if their ratios match those of the catalog's weights, and the
   * catalog's weights otherwise. The ratios can differ because an instance without weights may have
   * 100 in the catalog; see {@link ConsulWeight}.
   *
   * @param tags the tags that a listed instance must have; the others still affect the choice of
   *     weights
   */
  static List<ListedInstance> allOf(
      List<Service> services, CatalogReading reading, List<String> tags) {
    List<ListedInstance> listed = new ArrayList<>();
    ListedInstance first = null;
    boolean sameScale = true;
    for (NamedInstance named : reading.instances(services)) {
      Summary summary = Summary.of(named);
      ListedInstance item = of(named, summary);
      if (item.affectsScale()) {
        first = first == null ? item : first;
        sameScale &= item.hasSameWeightRatio(first);
      }
      if (summary.hasTags(tags)) {
        listed.add(item);
      }
    }
    if (!sameScale) {
      listed.replaceAll(
          item -> new ListedInstance(item.named, item.node, item.id, item.catalogueWeight()));
    }
    listed.sort(BY_NODE_AND_ID);
    return listed;
  }

  /**
   * Lists the instances that the caller may see on one node. As in reads under {@code agent}, each
   * keeps its own weight, regardless of the instances on other nodes.
   */
  static List<ListedInstance> onNode(List<NamedInstance> instances, CatalogReading reading) {
    return instances.stream()
        .filter(named -> reading.filter().matches(named.instance()))
        .map(named -> of(named, Summary.of(named)))
        .sorted(BY_SERVICE_AND_ID)
        .toList();
  }

  private static ListedInstance of(NamedInstance named, Summary summary) {
    return new ListedInstance(named, summary.node(), summary.id(), summary.weight());
  }

  /** Stated weights count only while their instance is up, as in the catalog. */
  private boolean affectsScale() {
    return named.instance().status() == Status.UP
        || named.instance().origin().consulWeight() != ConsulWeight.STATED;
  }

  private int catalogueWeight() {
    return named.instance().weight();
  }

  private boolean hasSameWeightRatio(ListedInstance other) {
    return (long) weight * other.catalogueWeight() == (long) other.weight * catalogueWeight();
  }

  ServiceEntry toEntry(CatalogReading reading, String datacenter) {
    return ServiceEntry.of(named, reading, datacenter).withWeight(weight);
  }
}
