package io.mooring.background;

import static io.mooring.lease.LeaseWorld.MS;
import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.admission.StoreLimit;
import io.mooring.api.error.MooringError;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.base.HealthWarnings;
import io.mooring.lease.LeaseWorld;
import io.mooring.raft.Proposals;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compaction for space, with a real machine and a simulated clock. */
@SuppressWarnings("NullAway.Init") // set before each
class SpaceCompactionTest {

  private static final int KIB = 1 << 10;
  private static final long LIMIT_BYTES = 1_000 * KIB;

  @TempDir Path directory;

  private final HealthWarnings dangers = new HealthWarnings();
  private LeaseWorld world;
  private LeaseWorld.Member member;
  private HistoryAge reach;
  private HistoryBudget budget;
  private long limitBytes = LIMIT_BYTES;
  private long largestBytes;
  private long putBytes;
  private boolean blockedWrite;
  private int reads;

  /** Whether the engine frees what is compacted, as it does unless a reader holds that. */
  private boolean freeing = true;

  @BeforeEach
  void lead() {
    world = new LeaseWorld(3, directory);
    member = world.member(LeaseWorld.timing());
    world.lead(1);
    world.sim.advance(SECOND);
  }

  @AfterEach
  void close() {
    world.engine.close();
  }

  private void start() {
    start(member);
  }

  private void start(Proposals proposals) {
    reach = new HistoryAge(member.loop, member.clock, member::view, dangers);
    budget =
        new HistoryBudget(
            member.loop,
            task -> {
              reads++;
              member.loop.execute(task);
              return true;
            },
            member::view,
            liveBytes -> new StoreLimit(limitBytes, member.id, StoreLimit.Kind.QUOTA),
            () -> putBytes,
            () -> blockedWrite);
    reach.start();
    AutoCompaction.byRevision(member.loop, member.clock, member, proposals, member.id, 0)
        .withBudget(budget)
        .withHistoryAge(reach)
        .start();
  }

  private void apply(Command.Builder command) {
    world.apply(command.build(), world.term);
    largestBytes = Math.max(largestBytes, storeBytes());
  }

  private void put(String key, int bytes) {
    PutRequest.Builder put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFrom(new byte[bytes - key.length()]));
    apply(Command.newBuilder().setPut(put));
    putBytes += bytes;
  }

  /** Ends a quiet time with the smallest put. */
  private void wake() {
    pass(200 * MS);
    put("w", 1);
  }

  private void pass(long ns) {
    for (long left = ns; left > 0; left -= 100 * MS) {
      world.sim.advance(Math.min(left, 100 * MS));
      boolean more = freeing;
      while (more) {
        more = world.engine.maintain();
      }
    }
  }

  /** Overwrites ten keys with a kibibyte each. */
  private void churn(int puts, long eachNs) {
    for (int i = 0; i < puts; i++) {
      put("k" + i % 10, KIB);
      pass(eachNs);
    }
  }

  private long storeBytes() {
    return world.engine.state().logicalBytes();
  }

  private long keptRevisions() {
    return world.view().revision() - world.view().compactRevision();
  }

  private List<Command> compactions() {
    return world.proposals.stream().filter(Command::hasCompaction).toList();
  }

  private void raiseAlarm() {
    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setAlarm(AlarmType.NOSPACE)
            .setMemberID(member.id);
    apply(Command.newBuilder().setByMember(true).setAlarm(alarm));
  }

  /** Starts as a member does that finds a store with so many overwrites. */
  private void startWithHistory(int puts) {
    churn(puts, 0);
    putBytes = 0;
    start();
    pass(SECOND);
  }

  private boolean inDanger() {
    return dangers.all().get(0).advice() != null;
  }

  @Test
  void aStoreFarFromItsLimitIsNotEvenRead() {
    start();
    churn(300, SECOND);
    assertThat(reads).isZero();
    churn(400, SECOND);
    assertThat(compactions()).isEmpty();
    assertThat(reach.seconds()).isBetween(699.0, 701.0);
  }

  @Test
  void slowWritesKeepMostOfWhatFits() {
    start();
    churn(800, SECOND);
    for (int i = 0; i < 200; i++) {
      churn(10, SECOND);
      assertThat(keptRevisions()).isBetween(600L, 750L);
      assertThat(reach.seconds()).isBetween(0.95 * keptRevisions(), keptRevisions() + 1.0);
    }
    assertThat(compactions()).as("a step of an eighth").hasSizeBetween(15, 18);
    assertThat(budget.historyShare()).isBetween(0.97, 0.99);
    assertThat(inDanger()).isFalse();
  }

  @Test
  void fastWritesGetAWiderMarginAndRaiseTheDanger() {
    start();
    churn(5_000, 2 * MS);
    assertThat(largestBytes).isLessThan(LIMIT_BYTES * 2 / 3);
    assertThat(keptRevisions()).isGreaterThan(350);
    assertThat(inDanger()).isTrue();
    pass(31 * SECOND);
    assertThat(inDanger()).isFalse();
  }

  @Test
  void muchLiveDataStillLeavesRecentHistory() {
    start();
    for (int i = 0; i < 90; i++) {
      put("live" + i, 10 * KIB);
    }
    pass(20 * SECOND);
    assertThat(compactions()).as("there is nothing to free").isEmpty();
    churn(500, SECOND);
    assertThat(largestBytes).isLessThan(LIMIT_BYTES);
    assertThat(keptRevisions()).isBetween(30L, 50L);
  }

  @Test
  void theBytesDecideAndNotTheNumberOfRevisions() {
    put("deleted", 300 * KIB);
    ByteString key = ByteString.copyFromUtf8("deleted");
    apply(Command.newBuilder().setDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)));
    put("shrunk", 300 * KIB);
    put("shrunk", 10);
    for (int i = 0; i < 5_000; i++) {
      put("small", 35);
    }
    start();
    wake();
    pass(5 * SECOND);
    assertThat(world.view().compactRevision()).as("the delete frees enough").isEqualTo(3);
    limitBytes = 600 * KIB;
    wake();
    pass(5 * SECOND);
    assertThat(world.view().compactRevision()).isEqualTo(5);
  }

  @Test
  void aLargeDeleteKeepsTheHistoryThatUndoesIt() {
    start();
    wake();
    for (int i = 0; i < 55; i++) {
      put("live" + i, 10 * KIB);
    }
    pass(SECOND);
    DeleteRangeRequest.Builder all =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("l"))
            .setRangeEnd(ByteString.copyFromUtf8("m"));
    apply(Command.newBuilder().setDeleteRange(all));
    churn(100, SECOND);
    assertThat(compactions()).isEmpty();
  }

  @Test
  void theMarginReturnsOnceAFullStoreWasEmptied() {
    start();
    put("live", 999 * KIB);
    pass(SECOND);
    put("live", 2 * KIB);
    pass(SECOND);
    largestBytes = 0;
    churn(2_000, 2 * MS);
    assertThat(largestBytes).isLessThan(LIMIT_BYTES * 2 / 3);
  }

  @Test
  void anIdleStoreLosesHistoryOnlyIfThatEndsTheAlarm() {
    start();
    churn(600, SECOND);
    limitBytes = 500 * KIB;
    pass(5 * SECOND);
    assertThat(compactions()).as("nothing needs the space").isEmpty();

    limitBytes = 5 * KIB;
    raiseAlarm();
    pass(5 * SECOND);
    assertThat(compactions()).as("not even the live data fits").isEmpty();

    limitBytes = 500 * KIB;
    pass(5 * SECOND);
    assertThat(keptRevisions()).isBetween(250L, 400L);
  }

  @Test
  void aNearlyFullStoreKeepsItsHistoryUntilNewPutsUseHalfOfTheRest() {
    startWithHistory(920);
    churn(25, SECOND);
    assertThat(compactions()).isEmpty();
    churn(20, SECOND);
    assertThat(compactions()).hasSize(1);
    assertThat(largestBytes).isLessThan(LIMIT_BYTES);
  }

  @Test
  void anAlarmFromBeforeStartupCostsNoHistoryUntilItBlocksAWrite() {
    startWithHistory(1_000);
    raiseAlarm();
    pass(5 * SECOND);
    assertThat(compactions()).isEmpty();
    blockedWrite = true;
    pass(SECOND);
    assertThat(compactions()).hasSize(1);
  }

  @Test
  void whatIsNotFreedYetIsNotDroppedTwice() {
    churn(900, 0);
    freeing = false;
    start();
    wake();
    pass(60 * SECOND);
    assertThat(compactions()).hasSize(1);
    freeing = true;
    pass(60 * SECOND);
    assertThat(compactions()).hasSize(1);
    assertThat(keptRevisions()).isBetween(600L, 630L);
  }

  @Test
  void aCompactionOfAClientIsAwaitedAndNoDanger() {
    churn(900, 0);
    apply(Command.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(800)));
    freeing = false;
    start();
    wake();
    pass(5 * SECOND);
    freeing = true;
    pass(20 * SECOND);
    assertThat(compactions()).isEmpty();
    assertThat(inDanger()).isFalse();
  }

  @Test
  void onlyTheLeaderDropsAndAFailureIsTriedAgain() {
    world.lead(2);
    start();
    churn(900, 10 * MS);
    assertThat(compactions()).isEmpty();
    world.failsProposals = true;
    world.lead(1);
    wake();
    pass(2 * SECOND);
    assertThat(world.view().compactRevision()).isNegative();
    world.failsProposals = false;
    pass(SECOND);
    assertThat(storeBytes()).isLessThan(LIMIT_BYTES * 3 / 4);
  }

  @Test
  void aDiskWithoutSpaceForTheCopiesCostsMoreHistory() {
    churn(900, 0);
    start((loop, command, deadlineNs) ->
        command.getCompaction().getRevision() < 700
            ? Future.failedFuture(MooringError.NO_DISK_SPACE.error("compaction").exception())
            : member.propose(loop, command, deadlineNs));
    wake();
    pass(SECOND);
    assertThat(world.view().compactRevision()).isBetween(700L, 800L);
  }

  @Test
  void theSamplesOfAnEarlierRunCountForTheReach() {
    churn(30, 0);
    start();
    pass(SECOND);
    reach.restore(List.of(1L, 10L, 20L, 30L), 360 * SECOND);
    assertThat(reach.seconds()).isBetween(1_080.0, 1_082.0);
    apply(Command.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(15)));
    assertThat(reach.seconds()).isBetween(360.0, 362.0);
  }
}
