package io.mooring.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One of three members has a disk that hangs or is slow, or takes long to load a snapshot. The
 * cluster continues to accept writes, and renewed leases stay alive.
 */
@SuppressWarnings("NullAway.Init") // begin() sets the fields
class StandstillTest {

  private static final long ELECTION_TIMEOUT_NS = Settings.SECOND;
  private static final long LEASE = 77;

  /** The shortest time-to-live that a server grants with this election timeout. */
  private static final int TTL_SECONDS = 2;

  private static final long RENEWAL_NS = 700 * Settings.MS;

  @TempDir Path root;
  private World world;
  private int written;
  private boolean renews = true;
  private long renewedNs;

  private void begin(Settings settings) {
    world = new World(1, root, new SplittableRandom(1), settings);
    world.members().forEach(world::start);
    world.await("a leader", 10 * ELECTION_TIMEOUT_NS, () -> world.leader() != null);
  }

  @AfterEach
  void end() {
    world.close();
  }

  private SimulatedMember leaderNow() {
    return java.util.Objects.requireNonNull(world.leader(), "no leader");
  }

  private static Incarnation life(SimulatedMember member) {
    return java.util.Objects.requireNonNull(member.incarnation());
  }

  /** Writes through a member again and again, one request at a time. */
  private void write(SimulatedMember through) {
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("key"))
            .setValue(ByteString.copyFrom(new byte[100]))
            .build();
    world.transport.call(
        through,
        (life, context) -> life.kv.put(context, request),
        PutResponse.parser(),
        answer -> {
          written += answer.ok() ? 1 : 0;
          world.transport.loop.timer(20 * Settings.MS, () -> write(through));
        });
  }

  private void grant(SimulatedMember through) {
    LeaseGrantRequest request =
        LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(TTL_SECONDS).build();
    boolean[] granted = {false};
    world.transport.call(
        through,
        (life, context) ->
            life.proposer.propose(context, Command.newBuilder().setLeaseGrant(request)),
        LeaseGrantResponse.parser(),
        answer -> granted[0] = answer.ok());
    world.await("a lease", ELECTION_TIMEOUT_NS, () -> granted[0]);
    renew();
  }

  /**
   * Renews the lease about three times per time-to-live, at each member that considers itself the
   * leader.
   */
  private void renew() {
    for (SimulatedMember member : world.members()) {
      world.transport.<long[]>send(
          member,
          (life, context) ->
              renews && life.raft.status().leaderId() == member.id
                  ? life.leaseExpiry.renewals().renew(context.loop(), new long[] {LEASE})
                  : Future.failedFuture(EtcdError.NOT_LEADER.exception()),
          answer -> renewedNs = answer.ok() ? world.nowNs() : renewedNs);
    }
    world.transport.loop.timer(RENEWAL_NS, this::renew);
  }

  @Test
  @Covers({"F17", "P18", "R16", "R23"})
  void aLeaderWhoseDiskHangsIsReplacedInTime() {
    begin(Settings.withoutFaults());
    SimulatedMember old = leaderNow();
    SimulatedMember follower = world.members().get(old.id == 1 ? 1 : 0);
    grant(follower);
    write(follower);
    world.run(ELECTION_TIMEOUT_NS);
    assertThat(written).isGreaterThan(10);

    // The disk hangs just before the next renewal, so the lease's time runs out before another
    // member can become the leader.
    world.await(
        "the next renewal",
        RENEWAL_NS,
        () -> world.nowNs() - renewedNs > RENEWAL_NS - 100 * Settings.MS);
    life(old).hangDisk(20 * ELECTION_TIMEOUT_NS);
    world.await("another leader", 4 * ELECTION_TIMEOUT_NS, () -> leaderNow() != old);
    int before = written;
    world.run(15 * ELECTION_TIMEOUT_NS);
    assertThat(written).as("writes go on").isGreaterThan(before + 200);
    assertThat(leaderNow()).isNotSameAs(old);
    assertThat(world.reference.leaseEndedNs(LEASE)).as("a lease that is renewed").isNull();

    world.run(5 * ELECTION_TIMEOUT_NS); // the old leader's disk works again
    assertThat(life(old).raft.status().leaderId()).isEqualTo(leaderNow().id);
    assertThat(life(old).apply.view().appliedIndex())
        .isGreaterThan(world.reference.last().index() - 20);
    renews = false;
    world.await(
        "the lease ends",
        (TTL_SECONDS + 2) * Settings.SECOND,
        () -> world.reference.leaseEndedNs(LEASE) != null);
  }

  /** The machine is busy for ten times the lease's TTL, as with a delete of millions of keys. */
  @Test
  @Covers({"O10", "P18"})
  @Tag("gate")
  void renewalsAreAnsweredWhileTheLeadersMachineIsBusy() {
    begin(Settings.withoutFaults());
    SimulatedMember leader = leaderNow();
    grant(leader);
    world.run(ELECTION_TIMEOUT_NS);
    life(leader).pause(life(leader).applyLoop, 20 * Settings.SECOND);
    write(leader);
    for (int second = 0; second < 25; second++) {
      world.run(Settings.SECOND);
      assertThat(world.nowNs() - renewedNs).isLessThan(RENEWAL_NS + 300 * Settings.MS);
    }
    assertThat(leaderNow()).isSameAs(leader);
    assertThat(world.reference.leaseEndedNs(LEASE)).isNull();
  }

  @Test
  @Covers("P20")
  void aBusyLeaderDoesNotRenewALeaseThatAFollowerHasRevoked() {
    begin(Settings.withoutFaults());
    SimulatedMember leader = leaderNow();
    grant(leader);
    world.run(ELECTION_TIMEOUT_NS);
    life(leader).pause(life(leader).applyLoop, 5 * Settings.SECOND);
    LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(LEASE).build();
    boolean[] revoked = {false};
    world.transport.call(
        world.members().get(leader.id == 1 ? 1 : 0),
        (life, context) -> life.leaseService.revoke(context, request),
        LeaseRevokeResponse.parser(),
        answer -> revoked[0] = answer.ok());
    world.await("the revocation", ELECTION_TIMEOUT_NS, () -> revoked[0]);
    long revokedNs = world.nowNs();
    world.run(3 * Settings.SECOND);
    assertThat(renewedNs).isLessThan(revokedNs);
  }

  /** Each write to the leader's log takes about a third of an election timeout. */
  @Test
  @Covers({"F17", "R16"})
  void aLeaderWithASlowDiskStaysLeader() {
    begin(Settings.withoutFaults());
    SimulatedMember leader = leaderNow();
    life(leader).slowDownDisk(300 * Settings.MS);
    write(leader);
    for (SimulatedMember other : world.members()) {
      write(other);
    }
    int timeouts = Volume.of(6, 30);
    world.run(timeouts * ELECTION_TIMEOUT_NS);
    assertThat(leaderNow()).isSameAs(leader);
    assertThat(written).isGreaterThan(2 * timeouts);
  }

  /** The leader dies while another member loads a snapshot, which takes long. */
  @Test
  @Covers({"R3", "R24"})
  void aMemberThatLoadsASnapshotStillVotes() {
    begin(Settings.withoutFaults(1_000));
    SimulatedMember old = leaderNow();
    List<SimulatedMember> others =
        world.members().stream().filter(member -> member != old).toList();
    SimulatedMember away = others.get(0);
    world.crash(away, false);
    write(old);
    world.run(5 * ELECTION_TIMEOUT_NS); // writes more than members keep of their logs in memory
    away.loadingNs = 20 * ELECTION_TIMEOUT_NS;
    world.start(away);
    world.await(
        "a state to load",
        10 * ELECTION_TIMEOUT_NS,
        () -> world.counts.getOrDefault("loading", 0) > 0);
    world.crash(old, true);
    int before = written;
    write(others.get(1));
    world.await("another leader", 4 * ELECTION_TIMEOUT_NS, () -> world.leader() == others.get(1));
    assertThat(life(away).raft.status().term()).isEqualTo(life(others.get(1)).raft.status().term());
    assertThat(written).isEqualTo(before);
    world.await("writes go on", 30 * ELECTION_TIMEOUT_NS, () -> written > before + 10);
  }
}
