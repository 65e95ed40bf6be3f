package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.machine.View;
import io.mooring.raft.core.Entry;
import java.util.Arrays;
import java.util.List;

/**
 * Reads from a leader that has just announced a command, and checks that the result includes the
 * command (R34). A follower may acknowledge the command at any moment, but a client's read rarely
 * arrives between that acknowledgement and the leader's commit.
 */
final class ReadProbe {

  private final Incarnation leader;
  private final Entry announced;

  ReadProbe(Incarnation leader, Entry announced) {
    this.leader = leader;
    this.announced = announced;
  }

  void start() {
    World world = leader.world;
    leader.peerLoop.execute(() -> {
      long deadlineNs = leader.peerLoop.nowNs() + Settings.SECOND;
      leader
          .raft
          .linearizable(leader.peerLoop, deadlineNs)
          .onSuccess(world.failRunOnException(this::checkView));
      leader
          .raft
          .unappliedCommands(leader.peerLoop, deadlineNs)
          .onSuccess(world.failRunOnException(this::checkCommands));
    });
  }

  private void checkView(View view) {
    that(
        view.appliedIndex() >= announced.index() || view.appliedTerm() > announced.term(),
        () ->
            "R13 %s serves a read at index %s after announcing %s"
                .formatted(leader.member, view.appliedIndex(), announced.index()));
  }

  private void checkCommands(List<byte[]> unapplied) {
    that(
        leader.raft.view().appliedIndex() >= announced.index()
            || leader.raft.status().term() > announced.term()
            || unapplied.stream().anyMatch(command -> Arrays.equals(command, announced.data())),
        () ->
            "R34 the unapplied commands of %s omit the announced index %s"
                .formatted(leader.member, announced.index()));
  }
}
