package io.mooring.catalogue;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeEditor;
import org.jspecify.annotations.Nullable;

/** Builds a modified {@link Service}, copying only the tree paths that it changes. */
final class ServiceEditor {

  /**
   * The heap size of a service without its instances, which is mostly the first leaf of each tree.
   */
  private static final int FIXED_BYTES = 1_536;

  private final ServiceName name;
  private final TreeEditor<Instance> instances;
  private final TreeEditor<Instance> up;
  private final InstanceCounts counts;
  private long revision;

  /** Starts from an existing service, or from an empty one if {@code from} is null. */
  ServiceEditor(ServiceName name, @Nullable Service from) {
    this.name = from == null ? name : from.fullName();
    instances = (from == null ? PersistentTree.<Instance>empty() : from.instances()).edit();
    up = (from == null ? PersistentTree.<Instance>empty() : from.up()).edit();
    counts = from == null ? new InstanceCounts() : from.counts().copy();
    revision = from == null ? 0 : from.revision();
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
  }

  void add(Instance instance) {
    instances.put(instance.key(), instance);
    if (instance.status() == Status.UP) {
      up.put(instance.key(), instance);
    }
    counts.add(instance, 1);
  }

  void remove(Instance instance) {
    instances.remove(instance.key());
    up.remove(instance.key());
    counts.add(instance, -1);
  }

  /** Finishes editing and returns the service, or null if it has no instances left. */
  @Nullable Service freeze() {
    return instances.size() == 0
        ? null
        : new Service(name, revision, instances.freeze(), up.freeze(), counts);
  }
}
