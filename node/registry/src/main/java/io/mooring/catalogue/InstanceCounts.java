package io.mooring.catalogue;

import io.mooring.api.registry.ConsulWeight;
import io.mooring.config.catalogue.Layout;
import java.util.Arrays;
import java.util.List;

/**
 * Instance counts by status and by framework. The counts of a {@link Service} are never modified.
 */
public final class InstanceCounts {

  private static final List<Layout> LAYOUTS = List.of(Layout.values());

  /** The counts of no instances. */
  public static final InstanceCounts NONE = new InstanceCounts();

  private final int[] byStatus;
  private final int[] byLayout;
  private int upWithConsulWeights;

  InstanceCounts() {
    byStatus = new int[Status.values().length];
    byLayout = new int[LAYOUTS.size()];
  }

  /** Returns the total of several counts. */
  public static InstanceCounts sum(List<InstanceCounts> parts) {
    InstanceCounts sum = new InstanceCounts();
    parts.forEach(sum::addAll);
    return sum;
  }

  InstanceCounts copy() {
    InstanceCounts copy = new InstanceCounts();
    copy.addAll(this);
    return copy;
  }

  @SuppressWarnings("EnumOrdinal") // ordinals are never persisted
  void add(Instance instance, int count) {
    byStatus[instance.status().ordinal()] += count;
    byLayout[instance.layout().ordinal()] += count;
    if (instance.status() == Status.UP && instance.origin().consulWeight() == ConsulWeight.STATED) {
      upWithConsulWeights += count;
    }
  }

  void addAll(InstanceCounts other) {
    Arrays.setAll(byStatus, i -> byStatus[i] + other.byStatus[i]);
    Arrays.setAll(byLayout, i -> byLayout[i] + other.byLayout[i]);
    upWithConsulWeights += other.upWithConsulWeights;
  }

  /** Returns whether an instance that is up states Consul weights; see {@link ConsulWeight}. */
  boolean hasConsulWeights() {
    return upWithConsulWeights > 0;
  }

  public int total() {
    int total = 0;
    for (int count : byStatus) {
      total += count;
    }
    return total;
  }

  /** Returns the number of instances with the given status. */
  @SuppressWarnings("EnumOrdinal") // ordinals are never persisted
  public int count(Status status) {
    return byStatus[status.ordinal()];
  }

  /** Returns the frameworks that have at least one instance. */
  @SuppressWarnings("EnumOrdinal") // ordinals are never persisted
  public List<Layout> layouts() {
    return LAYOUTS.stream().filter(layout -> byLayout[layout.ordinal()] > 0).toList();
  }
}
