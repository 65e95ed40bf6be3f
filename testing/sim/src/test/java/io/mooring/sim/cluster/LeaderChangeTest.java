package io.mooring.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Clients write through every member all the time while leaders change. Each write succeeds, and
 * none waits for a timeout because a leader has dropped it.
 */
@SuppressWarnings("NullAway.Init") // begin() sets the fields
class LeaderChangeTest {

  private static final long ELECTION_TIMEOUT_NS = Settings.SECOND;
  private static final int WRITERS = 5;

  /** So short that some write is always under way. */
  private static final long PAUSE_NS = Volume.of(40, 15) * Settings.MS;

  @TempDir Path root;
  private World world;
  private int written;
  private int failed;
  private final Map<SimulatedMember, Long> slowestNs = new HashMap<>();

  @BeforeEach
  void begin() {
    world = new World(1, root, new SplittableRandom(1), Settings.withoutFaults());
    world.members().forEach(world::start);
    world.await("a leader", 10 * ELECTION_TIMEOUT_NS, () -> world.leader() != null);
    for (SimulatedMember member : world.members()) {
      for (int i = 0; i < WRITERS; i++) {
        write(member);
      }
    }
    world.run(ELECTION_TIMEOUT_NS);
    assertThat(written).isGreaterThan(100);
  }

  @AfterEach
  void end() {
    world.close();
  }

  private void write(SimulatedMember through) {
    long beganNs = world.nowNs();
    PutRequest request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();
    world.transport.call(
        through,
        (life, context) -> life.kv.put(context, request),
        PutResponse.parser(),
        answer -> {
          if (through.isUp()) {
            written++;
            failed += answer.ok() ? 0 : 1;
            slowestNs.merge(through, world.nowNs() - beganNs, Math::max);
            world.transport.loop.timer(PAUSE_NS, () -> write(through));
          }
        });
  }

  private SimulatedMember leader() {
    return java.util.Objects.requireNonNull(world.leader(), "no leader");
  }

  private static Incarnation life(SimulatedMember member) {
    return java.util.Objects.requireNonNull(member.incarnation());
  }

  private SimulatedMember follower() {
    return world.members().get(leader().id == 1 ? 1 : 0);
  }

  private Future<Void> transfer(SimulatedMember from, SimulatedMember to) {
    return life(from).raft.transfer(world.transport.loop, to.id, Long.MAX_VALUE);
  }

  @Test
  @Covers("R23")
  @Tag("gate")
  void noWriteWaitsForATimeoutDuringTransfers() {
    for (int i = 0; i < 30; i++) {
      SimulatedMember to = follower();
      Future<Void> transferred = transfer(leader(), to);
      world.await("the transfer", ELECTION_TIMEOUT_NS, transferred::succeeded);
      world.run(world.random.nextLong(200 * Settings.MS));
    }
    world.run(3 * ELECTION_TIMEOUT_NS);
    assertThat(failed).isZero();
    assertThat(slowestNs.values()).allMatch(slowest -> slowest < 2 * ELECTION_TIMEOUT_NS);
  }

  /** The leader refuses writes for an election timeout, and tells the other members. */
  @Test
  @Covers("R23")
  @Tag("gate")
  void noWriteWaitsForATimeoutWhenATransferFails() {
    SimulatedMember old = leader();
    SimulatedMember paused = follower();
    Future<Void> transferred = transfer(old, paused);
    life(paused).pause(null, 3 * ELECTION_TIMEOUT_NS / 2);
    world.run(3 * ELECTION_TIMEOUT_NS / 2 - 10 * Settings.MS);
    assertThat(leader()).isSameAs(old);
    assertThat(transferred.isComplete()).isFalse();
    world.run(4 * ELECTION_TIMEOUT_NS);
    slowestNs.remove(paused);
    assertThat(slowestNs).hasSize(2);
    assertThat(slowestNs.values()).allMatch(slowest -> slowest < 2 * ELECTION_TIMEOUT_NS);
  }

  /** The other members know what became of the writes that they had sent to the dead leader. */
  @Test
  @Covers("P23")
  void writesThroughOthersSurviveTheDeathOfALeader() {
    world.crash(leader(), true);
    world.run(4 * ELECTION_TIMEOUT_NS); // by then a client has given up on a lost write
    assertThat(failed).isZero();
    // The others see that its process has ended, and do not wait for an election timeout.
    assertThat(slowestNs.values()).allMatch(slowest -> slowest < 100 * Settings.MS);
  }

  /** No connection ends, so the others need their election timers. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Covers("P23")
  @Tag("gate")
  void writesGoOnWithinThreeElectionTimeoutsAfterALeaderFallsSilent(boolean paused) {
    SimulatedMember old = leader();
    if (paused) {
      life(old).pause(null, 10 * ELECTION_TIMEOUT_NS);
    } else {
      world.network.isolate(old);
    }
    long silenceNs = ELECTION_TIMEOUT_NS / 2;
    world.run(silenceNs); // answers that were under way arrive
    int succeeded = written - failed;
    world.await("a write", 3 * ELECTION_TIMEOUT_NS - silenceNs, () -> written - failed > succeeded);
    assertThat(leader()).isNotSameAs(old);
  }
}
