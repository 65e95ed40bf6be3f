package io.mooring.background;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.RemoveMember;
import io.mooring.lease.LeaseWorld;
import io.mooring.machine.Commands;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RemovalDetectorTest {

  @TempDir Path directory;

  private static void apply(LeaseWorld world, Command.Builder command) {
    Future<?> done = world.members.get(0).propose(world.client, command.build(), Long.MAX_VALUE);
    world.sim.runUntil(done::isComplete, 100_000);
  }

  @Test
  void aRemovalIsReportedOnceAfterADelay() {
    LeaseWorld world = new LeaseWorld(1, directory);
    List<Long> removed = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      LeaseWorld.Member each = world.member(LeaseWorld.timing());
      long timeoutNs = LeaseWorld.SECOND;
      new RemovalDetector(each.loop, each, each.id, timeoutNs, () -> removed.add(each.id)).start();
    }
    world.lead(1);
    // A member that has just joined is not in the member table yet, which does not count as a
    // removal.
    world.sim.advance(5 * LeaseWorld.SECOND);
    apply(world, Commands.found(1, 2, 3).toBuilder());
    world.sim.advance(5 * LeaseWorld.SECOND);
    assertThat(removed).isEmpty();
    apply(world, Command.newBuilder().setRemoveMember(RemoveMember.newBuilder().setId(2)));
    world.sim.advance(LeaseWorld.SECOND / 2);
    assertThat(removed).isEmpty();
    world.sim.advance(5 * LeaseWorld.SECOND);
    assertThat(removed).containsExactly(2L);

    // The last voter may have to campaign once before it knows of the removal.
    apply(world, Command.newBuilder().setRemoveMember(RemoveMember.newBuilder().setId(3)));
    world.sim.advance(5 * LeaseWorld.SECOND / 2);
    assertThat(removed).containsExactly(2L);
    world.sim.advance(5 * LeaseWorld.SECOND);
    assertThat(removed).containsExactly(2L, 3L);
  }
}
