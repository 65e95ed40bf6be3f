package io.mooring.sim.cluster;

import io.mooring.admission.ClusterCapacity;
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

  final ClusterCapacity cluster;
  private final boolean smallHeap;
  private final Incarnation life;
  private final Loop loop;

  SimulatedCapacity(Incarnation life, Loop loop) {
    this.life = life;
    this.loop = loop;
    smallHeap = life.member.random.nextInt(4) == 0;
    long heapBytes = smallHeap ? SMALL_HEAP_BYTES : ClusterCapacity.UNLIMITED;
    cluster = new ClusterCapacity(life.member.id, heapBytes, life.apply::view);
  }

  /** Returns whether the heap is small and the engine on disk; one in memory admits any delete. */
  boolean limitsDeletes() {
    return smallHeap && life.member.engine != EngineKind.MEMORY;
  }

  /** Measures the disk, reports to a random member, and does so again after a while. */
  void measure() {
    World world = life.world;
    Member member = life.member;
    boolean full =
        world.settings.fullDisks() && !world.transport.calm && member.random.nextInt(8) == 0;
    cluster.measured(
        full ? member.random.nextLong(20_000) : ClusterCapacity.UNLIMITED,
        full,
        life.apply.view().appliedIndex());
    long to = world.anyMember().id;
    MemberCapacity report = cluster.own();
    if (to != member.id) {
      var unused =
          world.network.call(
              member,
              loop,
              to,
              Settings.SECOND,
              other -> {
                other.capacity.cluster.reported(member.id, report);
                return Future.succeededFuture();
              });
    }
    loop.timer(200 * Settings.MS, this::measure);
  }
}
