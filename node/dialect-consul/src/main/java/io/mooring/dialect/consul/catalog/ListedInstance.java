package io.mooring.dialect.consul.catalog;

import io.mooring.catalogue.Service;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.dialect.RegistryAccess.Reading;
import io.mooring.dialect.consul.agent.ServiceEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * An instance at its place in a list of Consul. It is small, while a {@link ServiceEntry} has all
 * texts unpacked; so a list converts one instance at a time, as it encodes them.
 *
 * @param node the name of its node
 * @param id that of its service on its node
 * @param weight as Consul's readers get it
 */
record ListedInstance(Named named, String node, String id, int weight) {

  /** Go's watches compare whole answers, so the order is stable. */
  private static final Comparator<ListedInstance> BY_NODE_AND_ID =
      Comparator.comparing((ListedInstance one) -> one.node).thenComparing(one -> one.id);

  private static final Comparator<ListedInstance> BY_SERVICE_AND_ID =
      Comparator.comparing((ListedInstance one) -> FoldedNames.fold(one.named.service().name()))
          .thenComparing(one -> one.id);

  /**
   * Lists the instances that a caller sees of the services with one name. Their weights are those
   * that were registered, unless these have other ratios than the catalogue's: Consul's default is
   * 1, and the catalogue's is 100.
   */
  static List<ListedInstance> allOf(List<Service> services, Reading reading, String datacenter) {
    List<ListedInstance> all = new ArrayList<>();
    for (Named named : reading.instances(services)) {
      all.add(of(named, reading, datacenter));
    }
    if (!all.stream().allMatch(one -> one.hasScaleOf(all.get(0)))) {
      all.replaceAll(one -> new ListedInstance(one.named, one.node, one.id, one.catalogueWeight()));
    }
    all.sort(BY_NODE_AND_ID);
    return all;
  }

  /**
   * Lists those that a caller sees of the instances on a node. As in the reads below {@code agent},
   * each has its own weight, which does not depend on other nodes.
   */
  static List<ListedInstance> onNode(List<Named> instances, Reading reading, String datacenter) {
    return instances.stream()
        .filter(named -> reading.selection().has(named.instance()))
        .map(named -> of(named, reading, datacenter))
        .sorted(BY_SERVICE_AND_ID)
        .toList();
  }

  private static ListedInstance of(Named named, Reading reading, String datacenter) {
    ServiceEntry entry = ServiceEntry.of(named, reading, datacenter);
    int weight = entry.service().weights().passing();
    return new ListedInstance(named, entry.node().name(), entry.service().id(), weight);
  }

  private int catalogueWeight() {
    return named.instance().weight();
  }

  private boolean hasScaleOf(ListedInstance other) {
    return (long) weight * other.catalogueWeight() == (long) other.weight * catalogueWeight();
  }

  ServiceEntry toEntry(Reading reading, String datacenter) {
    return ServiceEntry.of(named, reading, datacenter).withWeight(weight);
  }
}
