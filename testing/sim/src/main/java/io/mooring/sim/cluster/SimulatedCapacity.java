package io.mooring.sim.cluster;

import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.DiskSpace;
import io.mooring.api.internalpb.MemberCapacity;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;

/**
 * The heap and the disk of a member, as admission sees them. In some lives they are so small that
 * the deletes of {@link LeaseHolder} are refused, and expiries are postponed.
 */
final class SimulatedCapacity {

  /** Keys of {@link LeaseHolder} that a small heap can delete at once. */
  static final int SMALL_HEAP_KEYS = 3;

  static final int SMALL_HEAP_BYTES = 9_000;

  static final DiskSpace.Disk UNKNOWN_DISK = new DiskSpace.Disk(0, 0);

  private static final long DISK_BYTES = 1 << 20;

  /** With at most this much, such a disk counts as full, and has room for few deletes or none. */
  private static final long MOST_FREE_BYTES = 32 << 10;

  /** Whether the engine is on the disk of the log, which a fault may fill. */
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

  /** Returns the heap that the changes of one revision may take. */
  long revisionBytes() {
    return smallHeap ? SMALL_HEAP_BYTES : ClusterCapacity.UNLIMITED;
  }

  DiskSpace.Disk engineDisk() {
    return sharedDisk && life.member.diskFull
        ? new DiskSpace.Disk(life.member.random.nextLong(MOST_FREE_BYTES), DISK_BYTES)
        : UNKNOWN_DISK;
  }

  /** Returns whether the heap is small and the engine on disk; one in memory admits any delete. */
  boolean limitsDeletes() {
    return smallHeap && life.member.engine != EngineKind.MEMORY;
  }

  /** Reports to a random member, as pings do, and does so again after a while. */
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
