package io.mooring.service;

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
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.testing.Covers;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Commands;
import io.mooring.machine.Effects;
import io.mooring.machine.Machine;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.raft.Consensus;
import io.mooring.raft.RaftStatus;
import io.mooring.read.DiskBudget;
import io.mooring.read.SpaceQuota;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The guard over a real machine and LMDB. The disk has space for ten tombstones. */
@SuppressWarnings("NullAway.Init") // set before each test
class DeleteGuardTest implements Consensus {

  private static final long MEMBER = 1;
  private static final long OTHER_MEMBER = 2;
  private static final long LARGE_LEASE = 7;
  private static final long SMALL_LEASE = 8;
  private static final int KEYS = 50;
  private static final long SPACE_BYTES = 1_800;

  private final SimScheduler scheduler = new SimScheduler(1);
  private final Loop loop = scheduler.loop("client");
  private final DiskBudget budget = new DiskBudget();
  private MvccEngine engine;
  private Machine machine;
  private DeleteGuard guard;
  private int measurements;

  @BeforeEach
  void fill(@TempDir Path directory) {
    EngineProvider lmdb =
        ServiceLoader.load(EngineProvider.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(provider -> provider.name().equals("lmdb"))
            .findFirst()
            .orElseThrow();
    engine = lmdb.open(EngineConfig.of(directory, cause -> {}, new PinRegistry()));
    machine = Machine.restore(engine);
    guard = guard(SpaceQuota.NONE);
    apply(Commands.found(MEMBER, OTHER_MEMBER));
    apply(Commands.grant(LARGE_LEASE, 60));
    apply(Commands.grant(SMALL_LEASE, 60));
    for (int i = 0; i < KEYS; i++) {
      apply(Commands.put("k/%02d".formatted(i), new byte[300], LARGE_LEASE));
    }
    apply(Commands.put("lock", new byte[1], SMALL_LEASE));
    measured(SPACE_BYTES);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private DeleteGuard guard(SpaceQuota quota) {
    return new DeleteGuard(
        this,
        task -> {
          measurements++;
          loop.execute(task);
          return true;
        },
        budget,
        quota,
        MEMBER);
  }

  private void measured(long bytes) {
    budget.measured(bytes, true, machine.appliedIndex());
  }

  private Future<Outcome> send(Command command) {
    Future<Outcome> outcome = guard.propose(loop, command, Long.MAX_VALUE);
    scheduler.runReady();
    return outcome;
  }

  private void assertApplied(Command command) {
    Future<Outcome> outcome = send(command);
    assertThat(outcome.cause()).isNull();
    assertThat(outcome.result().refusal()).isNull();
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
  void aTransactionCountsByItsLargerBranch() {
    TxnRequest.Builder both =
        TxnRequest.newBuilder().addSuccess(deleting("k/0")).addSuccess(deleting("k/1"));
    RequestOp nested = RequestOp.newBuilder().setRequestTxn(both).build();
    assertRefused(txn(TxnRequest.newBuilder().addFailure(nested)), "at most 10 keys");
    assertApplied(
        txn(TxnRequest.newBuilder().addSuccess(deleting("k/0")).addFailure(deleting("k/1"))));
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
    Future<Outcome> first = guard.propose(loop, Commands.deletePrefix("k/0"), Long.MAX_VALUE);
    Future<Outcome> second = send(Commands.deletePrefix("k/1"));
    assertThat(first.succeeded()).isTrue();
    assertThat(second.cause()).hasMessageContaining("too little disk space");
    measured(SPACE_BYTES);
    assertApplied(Commands.deletePrefix("k/1"));
  }

  @Test
  void withoutAnySpaceOnlyWhatWritesNothingPasses() {
    measured(0);
    assertRefused(Commands.delete("lock"), "compact to the newest revision and try again");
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
    scheduler.advance(DeleteGuard.POSTPONED_NS);
    assertApplied(expiry(LARGE_LEASE));
    assertThat(view().leases().contains(LARGE_LEASE)).isFalse();
  }

  @Test
  void aCompactionBeforeADeleteNeedsSpaceForTheDeletedValues() {
    apply(Commands.deletePrefix("k/"));
    assertRefused(Commands.compact(machine.revision() - 1), "newest revision, which needs no");
    assertApplied(Commands.compact(machine.revision()));
  }

  @Test
  void valuesFromBeforeTheLastCompactionCount() {
    apply(Commands.compact(machine.revision()));
    assertRefused(Commands.deletePrefix("k/0"), "at most 1 keys");
  }

  @Test
  void measuresNothingWhileThereIsSpace() {
    budget.measured(SPACE_BYTES, false, 0);
    assertApplied(Commands.put("key", "value"));
    assertApplied(Commands.delete("key"));
    budget.measured(1 << 20, false, 0);
    assertApplied(Commands.deletePrefix("k/"));
    assertThat(measurements).isZero();
  }

  @Test
  void theAlarmOfAnotherMemberLimitsDeletesUnlessTheQuotaExplainsIt() {
    for (int i = 0; i < 20; i++) {
      apply(Commands.put("large/" + i, new byte[1 << 20], 0));
    }
    apply(Commands.compact(machine.revision()));
    measured(DiskBudget.UNLIMITED);
    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setMemberID(OTHER_MEMBER)
            .setAlarm(AlarmType.NOSPACE);
    apply(Command.newBuilder().setAlarm(alarm).build());
    assertRefused(Commands.deletePrefix("large/"), "more than the 32768 KiB");
    guard = guard(new SpaceQuota(20 << 20, false));
    assertApplied(Commands.deletePrefix("large/"));
  }

  private Outcome apply(Command command) {
    WriteBatch batch = engine.begin();
    Outcome outcome =
        machine.apply(
            batch, machine.appliedIndex() + 1, 1, command, Effects.NONE, InlineReadBudget.small());
    machine.commit(batch);
    return outcome;
  }

  @Override
  public Future<Outcome> propose(Loop caller, Command command, long deadlineNs) {
    return Future.succeededFuture(apply(command));
  }

  @Override
  public boolean backlogged() {
    return false;
  }

  @Override
  public Future<View> linearizable(Loop caller, long deadlineNs) {
    return Future.succeededFuture(view());
  }

  @Override
  public View view() {
    return machine.view(engine);
  }

  @Override
  public RaftStatus status() {
    long index = machine.appliedIndex();
    return new RaftStatus(1, MEMBER, index, index, index, 1);
  }
}
