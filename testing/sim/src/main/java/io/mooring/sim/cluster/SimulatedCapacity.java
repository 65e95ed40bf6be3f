package io.mooring.sim.cluster;

import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.DiskSpace;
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

  static final DiskSpace.Disk UNKNOWN_DISK = new DiskSpace.Disk(0, 0);

  private static final long DISK_BYTES = 1 << 20;

  /** Upper bound on the free space of a full disk, which leaves room for few deletes or none. */
  private static final long MOST_FREE_BYTES = 32 << 10;

  /** Whether the engine shares the Raft log's disk, which a fault may fill. */
  private final boolean sharedDisk;

  private final boolean smallHeap;
  private final Incarnation life;
  private final Loop loop;

  SimulatedCapacity(Incarnation life, Loop loop) {
    this.life = life;
    this.loop = loop;
    smallHeap = life.member.random.nextInt(4) == 0;
    sharedDisk = life.member.random.nextBoolean();
  }

  /** Returns how much heap the changes of one revision may use. */
  long revisionBytes() {
    return smallHeap ? SMALL_HEAP_BYTES : ClusterCapacity.UNLIMITED;
  }

  DiskSpace.Disk engineDisk() {
    return sharedDisk && life.member.diskFull
        ? new DiskSpace.Disk(life.member.random.nextLong(MOST_FREE_BYTES), DISK_BYTES)
        : UNKNOWN_DISK;
  }

  /**
   * Returns whether the heap is small and the engine is disk-based. The {@code memory} engine
   * admits any delete.
   */
  boolean limitsDeletes() {
    return smallHeap && life.member.engine != EngineKind.MEMORY;
  }

  /** Periodically reports this member's capacity to a random member, as pings do. */
  void report() {
    World world = life.world;
    Member member = life.member;
    long to = world.anyMember().id;
    MemberCapacity report = life.restored.capacity().own();
    if (to != member.id) {
      var unused =
          world.network.call(
              member,
              loop,
              to,
              Settings.SECOND,
              other -> {
                other.restored.capacity().reported(member.id, report);
                return Future.succeededFuture();
              });
    }
    loop.timer(200 * Settings.MS, this::report);
  }
}
