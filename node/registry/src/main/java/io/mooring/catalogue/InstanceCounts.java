package io.mooring.catalogue;

import io.mooring.config.catalogue.Layout;
import java.util.Arrays;
import java.util.List;

/**
 * Instance counts by status and by framework. The counts of a {@link Service} are never modified.
 */
public final class InstanceCounts {

  private static final List<Layout> LAYOUTS = List.of(Layout.values());

  private final int[] byStatus;
  private final int[] byLayout;

  InstanceCounts() {
    this(new int[Status.values().length], new int[LAYOUTS.size()]);
  }

  private InstanceCounts(int[] byStatus, int[] byLayout) {
    this.byStatus = byStatus;
    this.byLayout = byLayout;
  }

  InstanceCounts copy() {
    return new InstanceCounts(byStatus.clone(), byLayout.clone());
  }

  @SuppressWarnings("EnumOrdinal") // ordinals are never persisted
  void add(Instance instance, int count) {
    byStatus[instance.status().ordinal()] += count;
    byLayout[instance.layout().ordinal()] += count;
  }

  void addAll(InstanceCounts other) {
    Arrays.setAll(byStatus, i -> byStatus[i] + other.byStatus[i]);
    Arrays.setAll(byLayout, i -> byLayout[i] + other.byLayout[i]);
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
