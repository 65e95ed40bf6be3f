package io.mooring.background;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.AddMember;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.PromoteMember;
import io.mooring.api.internalpb.PublishMember;
import io.mooring.api.internalpb.RemoveMember;
import io.mooring.api.internalpb.UpdateMember;
import io.mooring.base.CapturedLog;
import io.mooring.lease.LeaseWorld;
import io.mooring.machine.Commands;
import io.mooring.machine.cluster.MemberNames;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the log of member 1 in a cluster of three. */
class ClusterReporterTest {

  @TempDir Path directory;

  private final CapturedLog log = CapturedLog.of(ClusterReporter.class);
  private LeaseWorld world;
  private LeaseWorld.Member self;
  private ClusterReporter reporter;
  private long failedCalls;

  @BeforeEach
  void begin() {
    world = new LeaseWorld(1, directory);
    self = world.member(LeaseWorld.timing());
    world.lead(1);
    apply(Commands.found(1, 2, 3).toBuilder());
    publish(1, "m1");
    publish(2, "m2");
    // Member 3 has never started; its name is known from the settings of this member.
    List<Member> initial = List.of(Member.newBuilder().setID(3).setName("m3").build());
    reporter =
        new ClusterReporter(
            self.loop,
            self,
            world.links,
            self.id,
            new MemberNames(initial, () -> self.view().members()),
            () -> failedCalls);
  }

  @AfterEach
  void close() {
    log.close();
  }

  private void apply(Command.Builder command) {
    Future<?> done = self.propose(world.client, command.build(), Long.MAX_VALUE);
    world.sim.runUntil(done::isComplete, 100_000);
    world.sim.advance(LeaseWorld.SECOND / 2);
  }

  private void publish(long id, String name) {
    apply(
        Command.newBuilder()
            .setPublishMember(
                PublishMember.newBuilder()
                    .setId(id)
                    .setName(name)
                    .addClientUrls("http://10.0.0." + id + ":2379")));
  }

  private void serve() {
    reporter.start();
    reporter.startReportingMembers("member");
    world.sim.advance(LeaseWorld.SECOND / 4);
    log.take();
  }

  @Test
  void aStartLogsTheLeaderAndTheMembers() {
    reporter.start();
    reporter.startReportingMembers("member");
    world.sim.advance(LeaseWorld.SECOND);
    assertThat(log.take())
        .containsExactlyInAnyOrder(
            "INFO this is member m1 (1); the cluster has 3 voting members: m1 (1), m2 (2), m3 (3)",
            "INFO leader is now m1 (1), this member, term 2");
    world.lead(2);
    world.sim.advance(LeaseWorld.SECOND);
    assertThat(log.take()).containsExactly("INFO leader is now m2 (2), term 3");
  }

  @Test
  void aLostQuorumIsReportedRepeatedlyWithTheMissingMembers() {
    serve();
    failedCalls = 5;
    world.unreachable.addAll(List.of(2L, 3L));
    world.lead(0);
    world.sim.advance(LeaseWorld.SECOND);
    assertThat(log.take())
        .containsExactly(
            "WARN no leader: writes and linearizable reads are blocked (1 of 3 members reachable,"
                + " quorum is 2; unreachable: m2 (2), m3 (3))");
    world.unreachable.remove(3L);
    failedCalls += 17;
    world.sim.advance(10 * LeaseWorld.SECOND);
    assertThat(log.take())
        .containsExactly(
            "WARN still no leader after 11 s: writes and linearizable reads are blocked (2 of 3"
                + " members reachable, quorum is 2; unreachable: m2 (2)); 17 requests failed in"
                + " that time");
    failedCalls++;
    world.lead(3);
    world.sim.advance(LeaseWorld.SECOND);
    assertThat(log.take())
        .containsExactly(
            "INFO leader is now m3 (3), term 4, after 11 s without one; 18 requests failed in that"
                + " time");
  }

  @Test
  void aFirstMemberReportsThatItWaitsForTheOthers() {
    world.unreachable.addAll(List.of(2L, 3L));
    world.lead(0);
    reporter.start();
    world.sim.advance(2 * LeaseWorld.SECOND);
    assertThat(log.take()).as("the others may still be starting").isEmpty();
    world.sim.advance(2 * LeaseWorld.SECOND);
    assertThat(log.take())
        .containsExactly(
            "WARN no leader: writes and linearizable reads are blocked (1 of 3 members reachable,"
                + " quorum is 2; unreachable: m2 (2), m3 (3))");
    world.lead(2);
    world.sim.advance(LeaseWorld.SECOND / 4);
    assertThat(log.take())
        .singleElement()
        .asString()
        .matches("INFO leader is now m2 \\(2\\), term 4, after 4\\.[01] s without one");
  }

  @Test
  void aShortElectionCausesNoWarning() {
    serve();
    world.lead(0);
    world.sim.advance(LeaseWorld.SECOND / 4);
    world.lead(2);
    world.sim.advance(LeaseWorld.SECOND);
    assertThat(log.take()).containsExactly("INFO leader is now m2 (2), term 4");
  }

  @Test
  void aClusterThatIsDownForDaysDoesNotFillTheLog() {
    serve();
    world.lead(0);
    world.sim.advance(3_600 * LeaseWorld.SECOND);
    assertThat(log.take()).hasSizeBetween(20, 40);
    world.sim.advance(3_600 * LeaseWorld.SECOND);
    assertThat(log.take()).hasSizeBetween(5, 7);
  }

  @Test
  void changesOfMembersAreLoggedWithNamesAndIds() {
    serve();
    apply(
        Command.newBuilder()
            .setAddMember(
                AddMember.newBuilder()
                    .setId(0x4d)
                    .addPeerUrls("http://10.0.0.4:2380")
                    .setLearner(true)
                    .setMaxLearners(1)));
    assertThat(log.take())
        .containsExactly(
            "INFO member added: http://10.0.0.4:2380 (4d) as a non-voting learner; the cluster has"
                + " 3 voting members");
    publish(0x4d, "m4");
    assertThat(log.take())
        .containsExactly(
            "INFO member started for the first time: m4 (4d), clients at http://10.0.0.77:2379");
    apply(Command.newBuilder().setPromoteMember(PromoteMember.newBuilder().setId(0x4d)));
    assertThat(log.take())
        .containsExactly(
            "INFO member promoted: m4 (4d) is now a voting member; the cluster has 4 voting"
                + " members");
    apply(
        Command.newBuilder()
            .setUpdateMember(
                UpdateMember.newBuilder().setId(0x4d).addPeerUrls("http://10.0.0.5:2380")));
    assertThat(log.take())
        .containsExactly(
            "INFO member updated: m4 (4d) is now at http://10.0.0.5:2380, was at"
                + " http://10.0.0.4:2380");
    apply(Command.newBuilder().setRemoveMember(RemoveMember.newBuilder().setId(0x4d)));
    assertThat(log.take())
        .containsExactly("INFO member removed: m4 (4d); the cluster has 3 voting members");
  }
}
