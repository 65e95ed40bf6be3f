package io.mooring.background;

import static io.mooring.background.MembershipWarnings.LEARNER_GRACE_NS;
import static io.mooring.background.MembershipWarnings.REDUCED_GRACE_NS;
import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.internalpb.AddMember;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.PromoteMember;
import io.mooring.api.internalpb.RemoveMember;
import io.mooring.base.HealthWarnings;
import io.mooring.lease.LeaseWorld;
import io.mooring.machine.Commands;
import io.mooring.machine.cluster.MemberNames;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The dangers of member 1 in a cluster of three. */
class MembershipWarningsTest {

  private final HealthWarnings dangers = new HealthWarnings();
  private LeaseWorld world;
  private LeaseWorld.Member self;

  @BeforeEach
  void begin(@TempDir Path directory) {
    world = new LeaseWorld(1, directory);
    self = world.member(LeaseWorld.timing());
    world.lead(1);
    apply(Commands.found(1, 2, 3).toBuilder());
    MemberNames names = new MemberNames(List.of(), () -> self.view().members());
    new MembershipWarnings(self.loop, self, world.links, self.id, names, dangers).start();
  }

  @Test
  void aMissingVoterIsADangerButAQuickRestartIsNot() {
    for (int restart = 0; restart < 3; restart++) {
      world.unreachable.add(3L);
      assertThat(raisedAfter(REDUCED_GRACE_NS - 2 * SECOND)).isEmpty();
      world.unreachable.clear();
      assertThat(raisedAfter(2 * SECOND)).isEmpty();
    }
    world.unreachable.add(3L);
    assertThat(raisedAfter(REDUCED_GRACE_NS + 2 * SECOND).get("low-tolerance"))
        .contains("2 of 3 voting members are up", "One more failure", "Start ", "(3)");
    world.unreachable.clear();
    assertThat(raisedAfter(2 * SECOND)).isEmpty();
  }

  @Test
  void aReplacementThatStaysALearnerIsADangerUntilItVotes() {
    apply(Command.newBuilder().setRemoveMember(RemoveMember.newBuilder().setId(3)));
    addLearner(4);
    assertThat(raisedAfter(REDUCED_GRACE_NS + 2 * SECOND))
        .hasEntrySatisfying(
            "low-tolerance", advice -> assertThat(advice).contains("1 learner", "(4)"))
        .hasSize(1);
    assertThat(raisedAfter(LEARNER_GRACE_NS)).containsOnlyKeys("low-tolerance", "lasting-learner");
    apply(Command.newBuilder().setPromoteMember(PromoteMember.newBuilder().setId(4)));
    assertThat(raisedAfter(2 * SECOND)).isEmpty();
  }

  @Test
  void aFurtherLearnerIsADangerOnlyAfterALongTime() {
    addLearner(4);
    assertThat(raisedAfter(LEARNER_GRACE_NS - 2 * SECOND)).isEmpty();
    assertThat(raisedAfter(4 * SECOND)).containsOnlyKeys("lasting-learner");
  }

  private void addLearner(long id) {
    AddMember.Builder add = AddMember.newBuilder().setId(id).setLearner(true).setMaxLearners(1);
    apply(Command.newBuilder().setAddMember(add.addPeerUrls("http://127.0.0.1:" + id)));
  }

  private void apply(Command.Builder command) {
    Future<?> done = self.propose(world.client, command.build(), Long.MAX_VALUE);
    world.sim.runUntil(done::isComplete, 100_000);
  }

  /** Lets time pass, and returns the advice of each raised danger by its id. */
  private Map<String, String> raisedAfter(long ns) {
    world.sim.advance(ns);
    Map<String, String> raised = new HashMap<>();
    for (HealthWarnings.HealthWarning danger : dangers.all()) {
      if (danger.advice() != null) {
        raised.put(danger.id(), danger.advice());
      }
    }
    return raised;
  }
}
