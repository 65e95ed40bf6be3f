package io.mooring.catalogue;

import io.mooring.api.registry.Regions;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeEditor;
import org.jspecify.annotations.Nullable;

/** Builds a modified {@link Service}, copying only the tree paths that it changes. */
final class ServiceEditor {

  /**
   * The heap size of a service without its instances, which is mostly the first leaf of each tree.
   */
  private static final int FIXED_BYTES = 1_536;

  /** The heap size of an instance's entries in the two trees of {@link Service#local}. */
  static final int LOCAL_INSTANCE_BYTES = 24;

  private final ServiceName name;
  private final String region;
  private final TreeEditor<Instance> instances;
  private final TreeEditor<Instance> up;
  private final InstanceCounts counts;
  private long revision;

  /** Builds {@link Service#local}; null without a region. */
  private final @Nullable ServiceEditor local;

  /**
   * Starts from an existing service, or from an empty one if {@code from} is null.
   *
   * @param region the region of this process; empty if it has none
   */
  ServiceEditor(ServiceName name, @Nullable Service from, String region) {
    this.name = from == null ? name : from.fullName();
    this.region = region;
    instances = (from == null ? PersistentTree.<Instance>empty() : from.instances()).edit();
    up = (from == null ? PersistentTree.<Instance>empty() : from.up()).edit();
    counts = from == null ? new InstanceCounts() : from.counts().copy();
    revision = from == null ? 0 : from.revision();
    local =
        region.isEmpty()
            ? null
            : new ServiceEditor(this.name, from == null ? null : from.local(), "");
  }

  /** Estimates the heap size of a service without its instances. */
  static int sizeBytes(ServiceName name) {
    return FIXED_BYTES + 2 * name.key().length;
  }

  ServiceName name() {
    return name;
  }

  TreeEditor<Instance> instances() {
    return instances;
  }

  /** See {@link InstanceCounts#hasConsulWeights}. */
  boolean hasConsulWeights() {
    return counts.hasConsulWeights();
  }

  void setRevision(long newRevision) {
    revision = newRevision;
    if (local != null) {
      local.setRevision(newRevision);
    }
  }

  void add(Instance instance) {
    instances.put(instance.key(), instance);
    if (instance.status() == Status.UP) {
      up.put(instance.key(), instance);
    }
    counts.add(instance, 1);
    if (local != null && Regions.isLocal(instance.region(), region)) {
      local.add(instance);
    }
  }

  void remove(Instance instance) {
    instances.remove(instance.key());
    up.remove(instance.key());
    counts.add(instance, -1);
    if (local != null && Regions.isLocal(instance.region(), region)) {
      local.remove(instance);
    }
  }

  /** Finishes editing and returns the service, or null if it has no instances left. */
  @Nullable Service freeze() {
    return instances.size() == 0
        ? null
        : new Service(
            name,
            revision,
            instances.freeze(),
            up.freeze(),
            counts,
            local == null ? null : local.freeze());
  }
}
