package io.mooring.damage;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.api.internalpb.CompareResponse;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.api.testing.Covers;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.cluster.AlarmTable;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.hash.StateHash.Checkpoint;
import io.mooring.machine.lease.LeaseTable;
import io.mooring.raft.FakeConsensus;
import io.mooring.raft.RaftStatus;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Three comparisons on one simulated loop. The first member has diverged. */
@Covers("P24")
class StateComparisonTest {

  private final SimScheduler scheduler = new SimScheduler(1);
  private final Loop loop = scheduler.loop("peer");
  private final Map<Long, StateComparison> comparisons = new TreeMap<>();
  private final Set<Long> stopped = new HashSet<>();

  private final Set<Long> silent = new HashSet<>();
  private final Set<Long> marked = new HashSet<>();
  private final List<Long> alarms = new ArrayList<>();
  private long leaderId = 1;

  @Test
  void aVoterThatAlwaysLagsCompletesTheMajority() {
    start(new Replica(1, 111, 0));
    start(new Replica(2, 222, 0));
    start(new Replica(3, 222, 5));

    scheduler.advance(TimeUnit.SECONDS.toNanos(20));

    assertThat(stopped).containsExactly(1L);
    assertThat(alarms).isEmpty();
    assertThat(comparisons.get(2L).maySendSnapshot(1)).isTrue();
  }

  @Test
  void aDisputeOutlastsSilenceAndARestart() {
    Replica first = startDisputeBesideASilentVoter();
    silence(2);
    comparisons.get(1L).stop();
    start(first);
    assertThat(comparisons.get(1L).hasMismatch()).isTrue();

    scheduler.advance(TimeUnit.SECONDS.toNanos(20));

    assertThat(comparisons.get(1L).reportedMismatch().dissenters()).containsOnlyKeys(2L);
    assertThat(alarms).isEmpty();
  }

  @Test
  void aRefusedSnapshotLeadsToTheAlarm() {
    startDisputeBesideASilentVoter();

    assertThat(comparisons.get(1L).maySendSnapshot(3)).isFalse();
    scheduler.advance(TimeUnit.SECONDS.toNanos(2));

    assertThat(alarms).contains(1L);
  }

  @Test
  void aFollowerRaisesTheAlarmIfTheLeaderDoesNot() {
    startDisputeBesideASilentVoter();
    leaderId = 4;
    marked.add(3L);

    scheduler.advance(TimeUnit.SECONDS.toNanos(3));
    assertThat(alarms).isEmpty();
    scheduler.advance(TimeUnit.SECONDS.toNanos(5));

    assertThat(alarms).contains(2L);
  }

  @Test
  void aRepairedDissenterThatNeedsASnapshotEndsTheMismatch() {
    Replica leader = new Replica(1, 111, 0);
    leader.dispute = new HashMismatch(2, Map.of(2L, true));
    Replica repaired = new Replica(2, 111, 0);
    repaired.lastCheckpoint = 2;
    Replica third = new Replica(3, 111, 0);
    third.inherited = true;
    scheduler.advance(TimeUnit.SECONDS.toNanos(5));
    List.of(leader, repaired, third).forEach(this::start);
    comparisons.get(2L).stop(); // it only responds, because it has not caught up yet
    scheduler.advance(TimeUnit.SECONDS.toNanos(3));
    assertThat(comparisons.get(1L).maySendSnapshot(2)).isFalse();

    scheduler.advance(TimeUnit.SECONDS.toNanos(3));

    assertThat(comparisons.get(1L).maySendSnapshot(2)).isTrue();
  }

  private Replica startDisputeBesideASilentVoter() {
    Replica first = new Replica(1, 111, 0);
    start(first);
    start(new Replica(2, 222, 0));
    start(new Replica(3, 222, 0));
    silence(3);
    scheduler.advance(TimeUnit.SECONDS.toNanos(20));
    assertThat(alarms).isEmpty();
    return first;
  }

  private void stop(long id) {
    stopped.add(id);
    silence(id);
  }

  private void silence(long id) {
    comparisons.get(id).stop();
    silent.add(id);
  }

  private void start(Replica replica) {
    StateComparison comparison =
        new StateComparison(
            loop,
            replica.id,
            replica,
            replica,
            replica,
            Future::succeededFuture,
            () -> marked,
            (where, cause) -> stop(replica.id));
    comparisons.put(replica.id, comparison);
    comparison.start();
  }

  /** Passes one checkpoint a second. */
  private final class Replica
      implements FakeConsensus, StateComparison.CompareRpcs, StateComparison.StoreMetadata {
    private final long id;
    private final long hash;
    private final long beginNs;
    private HashMismatch dispute = HashMismatch.NONE;
    private long lastCheckpoint = Long.MAX_VALUE;
    private boolean inherited;

    Replica(long id, long hash, int lagSeconds) {
      this.id = id;
      this.hash = hash;
      this.beginNs = loop.nowNs() + TimeUnit.SECONDS.toNanos(lagSeconds);
    }

    @Override
    public View view() {
      MemberTable members = MemberTable.EMPTY;
      for (long each : comparisons.keySet()) {
        members = members.with(Member.newBuilder().setID(each).build());
      }
      List<Checkpoint> checkpoints =
          LongStream.rangeClosed(1, TimeUnit.NANOSECONDS.toSeconds(loop.nowNs() - beginNs))
              .limit(lastCheckpoint)
              .mapToObj(index -> new Checkpoint(index, hash))
              .toList();
      return new View(
          0,
          0,
          0,
          0,
          RevisionGaps.NONE,
          null,
          LeaseTable.EMPTY,
          AlarmTable.EMPTY,
          members,
          AuthTable.DISABLED,
          checkpoints);
    }

    @Override
    public Future<CompareResponse> compare(long memberId, CompareRequest request, long timeoutNs) {
      CompareRequest greeted =
          request.toBuilder().setGreeting(PeerGreeting.newBuilder().setFrom(id)).build();
      return silent.contains(memberId)
          ? Future.failedFuture("silent")
          : Future.succeededFuture(comparisons.get(memberId).respond(greeted));
    }

    @Override
    public boolean isInherited() {
      return inherited;
    }

    @Override
    public void confirm(long index) {}

    @Override
    public HashMismatch storedHashMismatch() {
      return dispute;
    }

    @Override
    public void store(HashMismatch changed) {
      dispute = changed;
    }

    @Override
    public RaftStatus status() {
      return new RaftStatus(1, leaderId, 0, 0, 0, 0);
    }

    @Override
    public boolean isBacklogged() {
      return false;
    }

    @Override
    public Future<View> linearizable(Loop caller, long deadlineNs) {
      return Future.succeededFuture(view());
    }

    @Override
    public Future<Outcome> propose(Loop caller, Command command, long deadlineNs) {
      alarms.add(id);
      return Future.failedFuture("not committed");
    }
  }
}
