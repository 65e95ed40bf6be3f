package io.mooring.dialect.consul.catalog;

import io.mooring.catalogue.Service;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.dialect.consul.agent.ServiceEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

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
   * catalog's weights otherwise. The ratios can differ because the default weight is 1 in Consul
   * and 100 in the catalog.
   *
   * @param filter selects the entries to list; the others still affect the choice of weights
   */
  static List<ListedInstance> allOf(
      List<Service> services,
      CatalogReading reading,
      String datacenter,
      Predicate<ServiceEntry> filter) {
    List<ListedInstance> listed = new ArrayList<>();
    ListedInstance first = null;
    boolean sameScale = true;
    for (NamedInstance named : reading.instances(services)) {
      ServiceEntry entry = ServiceEntry.of(named, reading, datacenter);
      ListedInstance item = of(named, entry);
      first = first == null ? item : first;
      sameScale &= item.hasSameWeightRatio(first);
      if (filter.test(entry)) {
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
  static List<ListedInstance> onNode(
      List<NamedInstance> instances, CatalogReading reading, String datacenter) {
    return instances.stream()
        .filter(named -> reading.filter().matches(named.instance()))
        .map(named -> of(named, ServiceEntry.of(named, reading, datacenter)))
        .sorted(BY_SERVICE_AND_ID)
        .toList();
  }

  private static ListedInstance of(NamedInstance named, ServiceEntry entry) {
    int weight = entry.service().weights().passing();
    return new ListedInstance(named, entry.node().name(), entry.service().id(), weight);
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
