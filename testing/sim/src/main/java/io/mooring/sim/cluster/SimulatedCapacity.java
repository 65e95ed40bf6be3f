package io.mooring.sim.cluster;

import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.api.internalpb.MemberCapacity;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;

/**
 * A member's heap and disk as admission control sees them. In some processes they are so small that
 * the deletes of {@link LeaseHolder} are rejected and expiries are postponed.
 */
final class SimulatedCapacity {

  /** The number of {@link LeaseHolder} keys that a small heap can delete in one request. */
  static final int SMALL_HEAP_KEYS = 3;

  static final int SMALL_HEAP_BYTES = 9_000;

  static final DiskSpaceMonitor.Disk UNKNOWN_DISK = new DiskSpaceMonitor.Disk(0, 0);

  private static final long DISK_BYTES = 1 << 20;

  /** The most free space that a full disk reports. It is enough for only a few deletes. */
  private static final long MAX_FREE_BYTES = 32 << 10;

  /** Whether the engine shares the Raft log's disk, which a fault may fill. */
  private final boolean sharedDisk;

  private final boolean smallHeap;
  private final Incarnation incarnation;
  private final Loop loop;

  SimulatedCapacity(Incarnation incarnation, Loop loop) {
    this.incarnation = incarnation;
    this.loop = loop;
    smallHeap = incarnation.member.random.nextInt(4) == 0;
    sharedDisk = incarnation.member.random.nextBoolean();
  }

  /** Returns how much heap the changes of one revision may use. */
  long maxRevisionHeapBytes() {
    return smallHeap ? SMALL_HEAP_BYTES : ClusterCapacity.UNLIMITED;
  }

  DiskSpaceMonitor.Disk engineDisk() {
    return sharedDisk && incarnation.member.diskFull
        ? new DiskSpaceMonitor.Disk(incarnation.member.random.nextLong(MAX_FREE_BYTES), DISK_BYTES)
        : UNKNOWN_DISK;
  }

  /**
   * Returns whether the heap is small and the engine is disk-based. The {@code memory} engine
   * admits any delete.
   */
  boolean limitsDeletes() {
    return smallHeap && incarnation.member.engine != EngineKind.MEMORY;
  }

  /** Periodically reports a member's capacity to a random server, as pings do. */
  void startReporting() {
    World world = incarnation.world;
    SimulatedMember member = incarnation.member;
    long to = world.anyServer().id;
    MemberCapacity report = incarnation.restored.capacity().ownCapacity();
    if (to != member.id && !member.isReplica()) {
      var _ =
          world.network.call(
              member,
              loop,
              to,
              Settings.SECOND,
              other -> {
                other.restored.capacity().recordReport(member.id, report);
                return Future.succeededFuture();
              });
    }
    loop.timer(200 * Settings.MS, this::startReporting);
  }
}
