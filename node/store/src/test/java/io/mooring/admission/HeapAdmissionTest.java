package io.mooring.admission;

import static io.mooring.machine.Commands.deletePrefix;
import static io.mooring.machine.Commands.grant;
import static io.mooring.machine.Commands.put;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.api.internalpb.MemberCapacity;
import io.mooring.api.testing.Covers;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Commands;
import io.mooring.machine.Outcome;
import io.vertx.core.Future;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Writes whose revision would not fit the heap are refused, and all others are not. */
class HeapAdmissionTest extends AdmissionFixture {

  private static final int KEY_BYTES = "a/0000".length();
  private static final int LIMIT_KEYS = 2_000;
  private static final long LIMIT_BYTES =
      LIMIT_KEYS * CostEstimate.deleteHeapBytes(KEY_BYTES, false);
  private static final long LEASED_KEYS =
      LIMIT_BYTES / CostEstimate.deleteHeapBytes(KEY_BYTES, true);
  private static final String ALLOWED = "";

  @BeforeEach
  void open() {
    open(heapEngine(), LIMIT_BYTES);
  }

  /** Nothing is applied, so that a test can ask for the same command again. */
  @Override
  public Future<Outcome> propose(Loop caller, Command command, long deadlineNs) {
    return Future.succeededFuture();
  }

  private void fill(String prefix, int keys, int valueBytes, long leaseId) {
    for (int i = 0; i < keys; i++) {
      apply(put(key(prefix, i), new byte[valueBytes], leaseId));
    }
  }

  private static String key(String prefix, int number) {
    return String.format(Locale.ROOT, "%s%04d", prefix, number);
  }

  /** Returns the text of the refusal, or {@link #ALLOWED}. */
  private String check(Command command) {
    Future<Outcome> sent = send(command);
    return sent.succeeded() ? ALLOWED : ((EtcdException) sent.cause()).error().text();
  }

  private static Command txn(TxnRequest.Builder txn) {
    return Command.newBuilder().setTxn(txn).build();
  }

  private static RequestOp.Builder deleting(String prefix) {
    return RequestOp.newBuilder().setRequestDeleteRange(deletePrefix(prefix).getDeleteRange());
  }

  private static Command revoke(long leaseId) {
    return Command.newBuilder()
        .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(leaseId))
        .build();
  }

  @Test
  void aSmallStoreIsNeverMeasured() {
    apply(grant(7, 60));
    fill("a/", 100, 10, 7);
    assertThat(check(deletePrefix("a/"))).isEqualTo(ALLOWED);
    assertThat(check(revoke(7))).isEqualTo(ALLOWED);
    assertThat(measurements).isZero();
  }

  @Test
  void aDeleteAboveTheLimitIsRefusedWithTheNumberOfKeysThatFit() {
    fill("a/", LIMIT_KEYS, 10, 0);
    assertThat(check(deletePrefix("a/"))).isEqualTo(ALLOWED);
    apply(put("a/more", ""));
    assertThat(check(deletePrefix("a/")))
        .contains("too many keys", "at most " + LIMIT_KEYS + " keys", "-Xmx");
    assertThat(check(deletePrefix("a/0"))).isEqualTo(ALLOWED);
  }

  @Test
  void writesOfSingleKeysWaitForNoRead() {
    fill("a/", 2 * LIMIT_KEYS, 10, 0);
    assertThat(check(put("b", ""))).isEqualTo(ALLOWED);
    assertThat(check(Commands.delete("b"))).isEqualTo(ALLOWED);
    assertThat(linearizableReads + measurements).isZero();
  }

  @Test
  @Covers("M16")
  void aSmallDeleteOrRevokeWaitsForNoReadHoweverLargeTheStore() {
    apply(grant(7, 60));
    fill("a/", 10, 10, 7);
    unapplied.add(put("a/new", ""));
    for (int otherKeys : new int[] {0, 2 * LIMIT_KEYS}) {
      fill("b/", otherKeys, 10, 0);
      assertThat(check(deletePrefix("a/"))).isEqualTo(ALLOWED);
      assertThat(check(revoke(7))).isEqualTo(ALLOWED);
    }
    assertThat(linearizableReads).isZero();
  }

  @Test
  @Covers("M16")
  void aStaleViewRejectsNothing() {
    fill("a/", 2 * LIMIT_KEYS, 10, 0);
    unapplied.add(deletePrefix("a/"));
    assertThat(check(deletePrefix("a/"))).isEqualTo(ALLOWED);
  }

  @Test
  @Covers("M16")
  void theEntriesThatAViewMayBeMissingFitTheOtherHalfOfTheLimit() {
    TxnRequest tinyPut =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(put("a", "").getPut()))
            .build();
    long puts = CostEstimate.maxLogBytesFor(LIMIT_BYTES / 2) / tinyPut.getSerializedSize();
    assertThat(puts * CostEstimate.deleteHeapBytes(1, true))
        .isBetween(LIMIT_BYTES / 4, LIMIT_BYTES / 2);
  }

  @Test
  @Covers("M16")
  void aMemberThatLagsCountsTheKeysThatItLacksAlsoThroughAChangeOfLeader() {
    for (int i = 0; i <= LIMIT_KEYS; i++) {
      unapplied.add(put(key("a/", i), ""));
    }
    readFailures.add(EtcdError.LEADER_CHANGED.exception());
    assertThat(check(deletePrefix("a/"))).contains("too many keys");
  }

  @Test
  @Covers("M16")
  void aLeaseDoesNotOutgrowTheLimitThroughAMemberThatLags() {
    unapplied.add(grant(7, 60));
    for (int keys = 0; check(put(key("a/", keys), new byte[0], 7)).equals(ALLOWED); keys++) {
      assertThat(keys).isLessThan((int) LEASED_KEYS);
      unapplied.add(put(key("a/", keys), new byte[0], 7));
    }
  }

  @Test
  @Covers("M16")
  void theSmallestHeapCountsWhileItsMemberBelongsToTheCluster() {
    fill("a/", LIMIT_KEYS, 10, 0);
    MemberCapacity small =
        new ClusterCapacity(
                OTHER_MEMBER,
                LIMIT_BYTES / 2,
                () -> ClusterCapacity.UNLIMITED,
                SpaceQuota.NONE,
                this::view)
            .ownCapacity();
    capacity.recordReport(OTHER_MEMBER + 1, small);
    assertThat(check(deletePrefix("a/"))).as("a stranger").isEqualTo(ALLOWED);
    capacity.recordReport(OTHER_MEMBER, small);
    outliveReports();
    assertThat(check(deletePrefix("a/")))
        .contains("at most " + LIMIT_KEYS / 2 + " keys", "limited by member 2");
  }

  private void lendAllBut(long bytes) {
    unlentBytes = bytes;
    capacity.recordDiskMeasurement(ClusterCapacity.UNLIMITED, false, 0);
  }

  @Test
  @Covers("M16")
  void aShortHeapIsMeasuredAgainForEachDelete() {
    close();
    open(heapEngine(), 16 << 20);
    fill("a/", 8_000, 10, 0);
    lendAllBut(8 << 20);
    assertThat(check(deletePrefix("a/"))).isEqualTo(ALLOWED);

    unlentBytes = 1 << 20;
    assertThat(check(deletePrefix("a/"))).contains("too many keys");
  }

  /** The clients of the other member have left a quarter of its memory for a revision. */
  private void reportBorrowed() {
    capacity.recordReport(
        OTHER_MEMBER, capacity.ownCapacity().toBuilder().setRevisionBytes(LIMIT_BYTES / 4).build());
  }

  @Test
  @Covers({"M16", "O24"})
  void whileClientsHoldTheMemoryALargeDeleteIsRefusedAndNoPut() {
    apply(grant(7, 60));
    fill("a/", LIMIT_KEYS, 10, 0);
    reportBorrowed();

    assertThat(check(deletePrefix("a/")))
        .contains(
            "in use by clients or the store", "at most " + LIMIT_KEYS / 4 + " keys", "member 2");
    assertThat(check(deletePrefix("a/00"))).isEqualTo(ALLOWED);
    for (int i = 0; i < LEASED_KEYS / 2; i++) {
      Command leased = put(key("b/", i), new byte[0], 7);
      assertThat(check(leased)).isEqualTo(ALLOWED);
      apply(leased);
    }

    capacity.recordReport(OTHER_MEMBER, capacity.ownCapacity());
    assertThat(check(deletePrefix("a/"))).isEqualTo(ALLOWED);
  }

  @Test
  @Covers({"M16", "O24"})
  void whileClientsHoldTheMemoryOnlyALargeLeaseWaitsForItsExpiry() {
    apply(grant(7, 60));
    apply(grant(8, 60));
    fill("a/", (int) LEASED_KEYS / 2, 10, 7);
    fill("b/", 10, 10, 8);
    reportBorrowed();

    assertThat(check(expiry(7))).isNotEqualTo(ALLOWED);
    assertThat(check(expiry(8))).isEqualTo(ALLOWED);

    capacity.recordReport(OTHER_MEMBER, capacity.ownCapacity());
    assertThat(check(expiry(7))).isEqualTo(ALLOWED);
  }

  @Test
  @Covers({"M16", "O24"})
  void whatClientsHaveBorrowedEndsWhenTheirMemberIsGone() {
    apply(grant(7, 60));
    fill("a/", (int) LEASED_KEYS / 2, 10, 7);
    reportBorrowed();
    assertThat(check(deletePrefix("a/"))).contains("in use by clients or the store");
    assertThat(check(expiry(7))).isNotEqualTo(ALLOWED);

    outliveReports();

    assertThat(check(deletePrefix("a/"))).isEqualTo(ALLOWED);
    assertThat(check(expiry(7))).isEqualTo(ALLOWED);
    reportBorrowed();
    assertThat(check(deletePrefix("a/")))
        .as("it is back")
        .contains("in use by clients or the store");
  }

  private static Command expiry(long leaseId) {
    return Command.newBuilder().setExpireLeases(ExpireLeases.newBuilder().addIds(leaseId)).build();
  }

  @Test
  void otherMembersAreToldWhatClientsHaveLeft() {
    capacity =
        new ClusterCapacity(MEMBER, 64 << 20, () -> unlentBytes, SpaceQuota.NONE, this::view);

    lendAllBut(16 << 20);

    assertThat(capacity.ownCapacity().getRevisionBytes()).isEqualTo(16 << 20);
    assertThat(capacity.ownCapacity().getRevisionLimitBytes()).isEqualTo(64 << 20);
  }

  @Test
  void valuesAndHistoryReserveNoMemory() {
    for (int i = 0; i < 30; i++) {
      apply(put("report", new byte[100_000], 0));
    }
    assertThat(CostEstimate.reservedHeapBytes(view().engine().state())).isLessThan(1_000);
  }

  @Test
  void theRangesOfATransactionCountTogetherAndEachKeyOnce() {
    fill("a/", LIMIT_KEYS * 2 / 3, 10, 0);
    fill("b/", LIMIT_KEYS * 2 / 3, 10, 0);
    TxnRequest.Builder twice =
        TxnRequest.newBuilder().addSuccess(deleting("a/")).addSuccess(deleting("a"));
    assertThat(check(txn(twice))).isEqualTo(ALLOWED);
    TxnRequest.Builder nested = TxnRequest.newBuilder().addFailure(deleting("b/"));
    assertThat(check(txn(twice.addSuccess(RequestOp.newBuilder().setRequestTxn(nested)))))
        .contains("too many keys");
  }

  @Test
  void putsThatKeepTheirValuesCountWithThem() {
    fill("a/", 4, (int) LIMIT_BYTES / 3, 0);
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 4; i++) {
      ByteString key = ByteString.copyFromUtf8(key("a/", i));
      txn.addSuccess(
          RequestOp.newBuilder()
              .setRequestPut(PutRequest.newBuilder().setKey(key).setIgnoreValue(true)));
    }
    assertThat(check(txn(txn))).contains("at most 2 keys");
    assertThat(check(txn(txn.removeSuccess(0).removeSuccess(0)))).isEqualTo(ALLOWED);
  }

  @Test
  void aLeaseAboveTheLimitIsRevokedAfterSomeOfItsKeysAreDeleted() {
    apply(grant(7, 60));
    fill("a/", (int) LEASED_KEYS + 1, 10, 7);
    assertThat(check(revoke(7))).contains("delete the lease's keys first");
    apply(deletePrefix("a/00"));
    assertThat(check(revoke(7))).isEqualTo(ALLOWED);
  }

  @Test
  void aLeaseGetsNoMoreKeysThanItsExpiryCanDelete() {
    apply(grant(7, 60));
    apply(grant(8, 60));
    int keys = 0;
    for (; check(put(key("a/", keys), new byte[0], 7)).equals(ALLOWED); keys++) {
      assertThat(keys).isLessThan((int) LEASED_KEYS);
      apply(put(key("a/", keys), new byte[0], 7));
    }
    assertThat(keys).isGreaterThan((int) LEASED_KEYS * 3 / 4);
    assertThat(measurements).as("most puts are not measured").isLessThan(keys / 10);
    Command further = put("b", new byte[0], 7);
    assertThat(check(further)).contains("lease 0000000000000007", "use another lease");
    RequestOp.Builder inTxn = RequestOp.newBuilder().setRequestPut(further.getPut());
    assertThat(check(txn(TxnRequest.newBuilder().addSuccess(inTxn)))).contains("another lease");
    assertThat(check(put(key("a/", 0), new byte[1], 7))).as("an update").isEqualTo(ALLOWED);
    assertThat(check(put("b", new byte[0], 8))).isEqualTo(ALLOWED);
    assertThat(check(revoke(7))).isEqualTo(ALLOWED);

    fill("c/", LIMIT_KEYS, 10, 0);
    apply(deletePrefix("a/0"));
    scheduler.advance(TimeUnit.SECONDS.toNanos(2));
    assertThat(check(further)).isEqualTo(ALLOWED);
  }
}
