package io.mooring.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.testing.Covers;
import io.mooring.machine.Commands;
import io.mooring.machine.Outcome;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.ServiceLoader;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Admission over LMDB. The disk has space for ten tombstones. */
class DiskAdmissionTest extends AdmissionFixture {

  private static final long LARGE_LEASE = 7;
  private static final long SMALL_LEASE = 8;
  private static final int KEYS = 50;
  private static final long SPACE_BYTES = 1_800;

  @BeforeEach
  void fill(@TempDir Path directory) {
    EngineProvider lmdb =
        ServiceLoader.load(EngineProvider.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(provider -> provider.name().equals("lmdb"))
            .findFirst()
            .orElseThrow();
    open(
        lmdb.open(EngineConfig.of(directory, cause -> {}, new PinRegistry())),
        ClusterCapacity.UNLIMITED);
    apply(Commands.grant(LARGE_LEASE, 60));
    apply(Commands.grant(SMALL_LEASE, 60));
    for (int i = 0; i < KEYS; i++) {
      apply(Commands.put(String.format(Locale.ROOT, "k/%02d", i), new byte[300], LARGE_LEASE));
    }
    apply(Commands.put("lock", new byte[1], SMALL_LEASE));
    measured(SPACE_BYTES);
  }

  private void measured(long bytes) {
    capacity.recordDiskMeasurement(bytes, true, machine.appliedIndex());
  }

  private void assertApplied(Command command) {
    Future<Outcome> outcome = send(command);
    assertThat(outcome.cause()).isNull();
    assertThat(outcome.result().rejection()).isNull();
  }

  private void assertRefused(Command command, String advice) {
    long before = machine.appliedIndex();
    EtcdException refusal = (EtcdException) send(command).cause();
    assertThat(refusal).isNotNull();
    assertThat(refusal.error().code()).isEqualTo(Code.RESOURCE_EXHAUSTED);
    assertThat(refusal.error().text()).contains("too little disk space", advice);
    assertThat(machine.appliedIndex()).as("nothing was proposed").isEqualTo(before);
  }

  private static RequestOp deleting(String prefix) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(Commands.deletePrefix(prefix).getDeleteRange())
        .build();
  }

  private static Command txn(TxnRequest.Builder txn) {
    return Command.newBuilder().setTxn(txn).build();
  }

  private static Command expiry(Long... ids) {
    ExpireLeases.Builder expiry = ExpireLeases.newBuilder().setTerm(1).setAsOf(Long.MAX_VALUE);
    return Command.newBuilder().setExpireLeases(expiry.addAllIds(List.of(ids))).build();
  }

  @Test
  @Covers("S20")
  void refusesADeleteThatDoesNotFitAndSaysHowManyKeysDo() {
    assertRefused(Commands.deletePrefix("k/"), "at most 10 keys at a time and compact");
    assertApplied(Commands.deletePrefix("k/0"));
  }

  @Test
  void bothBranchesOfATransactionCountAndEachKeyOnce() {
    TxnRequest.Builder both =
        TxnRequest.newBuilder().addSuccess(deleting("k/0")).addSuccess(deleting("k/1"));
    RequestOp nested = RequestOp.newBuilder().setRequestTxn(both).build();
    assertRefused(txn(TxnRequest.newBuilder().addFailure(nested)), "at most 10 keys");
    TxnRequest.Builder first = TxnRequest.newBuilder().addSuccess(deleting("k/0"));
    assertRefused(txn(first.clone().addFailure(deleting("k/1"))), "at most 10 keys");
    assertApplied(txn(first.addFailure(deleting("k/0"))));
  }

  @Test
  void storedValuesThatATransactionWritesAgainCount() {
    TxnRequest.Builder txn = TxnRequest.newBuilder().addSuccess(rewriting("k/00"));
    assertRefused(txn(txn.clone().addSuccess(rewriting("k/01"))), "split it");
    assertApplied(txn(txn));
  }

  private static RequestOp rewriting(String key) {
    return RequestOp.newBuilder()
        .setRequestPut(Commands.put(key, "").getPut().toBuilder().setIgnoreValue(true))
        .build();
  }

  @Test
  void concurrentDeletesDoNotCountOnTheSameSpace() {
    Future<Outcome> first = admission.propose(loop, Commands.deletePrefix("k/0"), Long.MAX_VALUE);
    Future<Outcome> second = send(Commands.deletePrefix("k/1"));
    assertThat(first.succeeded()).isTrue();
    assertThat(second.cause()).hasMessageContaining("too little disk space");
    measured(SPACE_BYTES);
    assertApplied(Commands.deletePrefix("k/1"));
  }

  @Test
  @Covers("S20")
  void aPutAboveTheDefaultSizeReservesItsSpace() {
    Command put = Commands.put("large", new byte[2 << 20], 0);
    capacity.recordDiskMeasurement(20 << 20, false, machine.appliedIndex());
    assertApplied(put);
    assertRefused(put, "for this put");
    capacity.recordDiskMeasurement(20 << 20, false, machine.appliedIndex());
    assertApplied(put);
  }

  @Test
  @Covers("S20")
  void theTombstoneOfAVeryLongKeyMustFitBeforeTheAlarmToo() {
    String key = "k".repeat(2 << 20);
    apply(Commands.put(key, ""));
    capacity.recordDiskMeasurement(4 << 20, false, machine.appliedIndex());
    assertRefused(Commands.delete(key), "for this delete");
  }

  @Test
  void withoutAnySpaceOnlyWhatWritesNothingPasses() {
    measured(0);
    assertRefused(Commands.delete("lock"), "compact to the latest revision and retry");
    assertApplied(Commands.delete("absent"));
    assertApplied(Commands.compact(machine.revision()));
  }

  @Test
  void refusesToRevokeALeaseWithTooManyKeys() {
    LeaseRevokeRequest.Builder revoke = LeaseRevokeRequest.newBuilder();
    assertRefused(
        Command.newBuilder().setLeaseRevoke(revoke.setID(LARGE_LEASE)).build(),
        "at most 10 of the lease's keys");
    assertApplied(Command.newBuilder().setLeaseRevoke(revoke.setID(SMALL_LEASE)).build());
  }

  @Test
  void postponesOnlyTheExpiryThatDoesNotFit() {
    assertApplied(expiry(LARGE_LEASE, SMALL_LEASE));
    assertThat(view().leases().contains(SMALL_LEASE)).isFalse();
    assertThat(view().leases().contains(LARGE_LEASE)).isTrue();
    assertThat(send(expiry(LARGE_LEASE)).failed()).isTrue();
    measured(5 * SPACE_BYTES);
    scheduler.advance(ExpiryAdmission.POSTPONE_DELAY_NS);
    assertApplied(expiry(LARGE_LEASE));
    assertThat(view().leases().contains(LARGE_LEASE)).isFalse();
  }

  @Test
  void aCompactionBeforeADeleteNeedsSpaceForTheDeletedValues() {
    apply(Commands.deletePrefix("k/"));
    assertRefused(Commands.compact(machine.revision() - 1), "latest revision, which needs no");
    assertApplied(Commands.compact(machine.revision()));
  }

  @Test
  void valuesFromBeforeTheLastCompactionCount() {
    apply(Commands.compact(machine.revision()));
    assertRefused(Commands.deletePrefix("k/0"), "at most 1 keys");
  }

  @Test
  void measuresNothingWhileThereIsSpace() {
    capacity.recordDiskMeasurement(SPACE_BYTES, false, 0);
    assertApplied(Commands.put("key", "value"));
    assertApplied(Commands.delete("key"));
    capacity.recordDiskMeasurement(1 << 20, false, 0);
    assertApplied(Commands.deletePrefix("k/"));
    assertThat(measurements).isZero();
  }

  @Test
  void theAlarmOfAMemberThatReportsNothingLimitsDeletes() {
    for (int i = 0; i < 20; i++) {
      apply(Commands.put("large/" + i, new byte[1 << 20], 0));
    }
    apply(Commands.compact(machine.revision()));
    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setMemberID(OTHER_MEMBER)
            .setAlarm(AlarmType.NOSPACE);
    apply(Command.newBuilder().setAlarm(alarm).build());
    measured(ClusterCapacity.UNLIMITED);
    assertRefused(Commands.deletePrefix("large/"), "more than the 32768 KiB");
    otherReports(ClusterCapacity.UNLIMITED);
    assertApplied(Commands.deletePrefix("large/"));
  }

  private void otherReports(long diskBytes) {
    capacity.recordReport(
        OTHER_MEMBER,
        capacity.ownCapacity().toBuilder()
            .setDiskBytes(diskBytes)
            .setDiskIndex(machine.appliedIndex())
            .build());
  }

  @Test
  @Covers("M16")
  void theFullestDiskCountsUntilItsMemberIsSilent() {
    measured(ClusterCapacity.UNLIMITED);
    otherReports(SPACE_BYTES);
    assertRefused(Commands.deletePrefix("k/"), "on the disk (limited by member 2)");
    assertApplied(Commands.deletePrefix("k/0"));
    measured(ClusterCapacity.UNLIMITED);
    assertRefused(Commands.deletePrefix("k/1"), "compact to the latest revision and retry");
    otherReports(SPACE_BYTES);
    assertApplied(Commands.deletePrefix("k/1"));
    for (int i = 0; i < ClusterCapacity.REPORT_LIFETIME_MEASUREMENTS; i++) {
      measured(ClusterCapacity.UNLIMITED);
    }
    assertApplied(Commands.deletePrefix("k/"));
  }

  @Test
  @Covers("M16")
  void aMemberThatLagsCountsTheChangesThatItLacks() {
    unapplied.add(Commands.deletePrefix("k/"));
    Future<Outcome> compaction = send(Commands.compact(machine.revision()));
    assertThat(compaction.cause()).hasMessageContaining("disk space for this compaction");
  }
}
