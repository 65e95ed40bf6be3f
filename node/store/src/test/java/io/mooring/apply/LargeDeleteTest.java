package io.mooring.apply;

import static io.mooring.machine.Commands.deletePrefix;
import static io.mooring.machine.Commands.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.testing.Covers;
import io.mooring.apply.largedelete.LargeDeleteDriver;
import io.mooring.machine.Commands;
import io.mooring.machine.Outcome;
import io.mooring.machine.hash.StateHash;
import io.mooring.read.StoreStats;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What goes on during the delete of very many keys, and what waits. The background thread hangs.
 */
@Covers("O10")
class LargeDeleteTest {

  private static final int KEYS = 10;

  /** The revision after two ranges of {@link #KEYS} have been filled. */
  private static final long FILLED = 1 + 2 * KEYS;

  @TempDir Path directory;
  private ApplyFixture fixture;
  private SimLoop background;

  @BeforeEach
  void fill() {
    fixture = new ApplyFixture(directory, KEYS);
    background = fixture.deleteLoop;
    for (int i = 0; i < KEYS; i++) {
      fixture.add(put("a/" + i, "v"));
      fixture.add(put("b/" + i, "v"));
    }
    fixture.run();
    background.pause(Long.MAX_VALUE / 2);
  }

  @AfterEach
  void close() {
    fixture.engine.close();
  }

  private void finish() {
    background.resume();
    fixture.scheduler.runReady();
  }

  private long keysInView() {
    try (Snapshot snapshot = fixture.driver.view().engine().snapshot()) {
      return snapshot.count(new byte[1], null, Long.MAX_VALUE);
    }
  }

  private static long deleted(Future<Outcome> delete) {
    return delete.result().response() instanceof DeleteRangeResponse reply
        ? reply.getDeleted()
        : -1;
  }

  @Test
  void laterWritesAreAnsweredFirstAndSeeTheDelete() {
    Future<Outcome> delete = fixture.add(deletePrefix("a/"));
    Future<Outcome> again = fixture.add(deletePrefix("a/"));
    Future<Outcome> put = fixture.add(put("a/3", "new"));
    fixture.run();

    assertThat(delete.isComplete()).isFalse();
    assertThat(deleted(again)).isZero();
    assertThat(put.result().revision()).isEqualTo(FILLED + 2);
    assertThat(keysInView()).isEqualTo(KEYS + 1);
    assertThat(fixture.engine.state().revision()).isEqualTo(FILLED);

    finish();

    assertThat(deleted(delete)).isEqualTo(KEYS);
    assertThat(delete.result().revision()).isEqualTo(FILLED + 1);
    assertThat(fixture.driver.view().engine()).isSameAs(fixture.engine);
    assertThat(fixture.engine.state().revision()).isEqualTo(FILLED + 2);
    assertThat(keysInView()).isEqualTo(KEYS + 1);
  }

  @Test
  void aSmallerRangeIsDeletedAtOnce() {
    fixture.add(Commands.delete("a/0"));
    Future<Outcome> delete = fixture.add(deletePrefix("a/"));
    fixture.run();
    assertThat(deleted(delete)).isEqualTo(KEYS - 1);
  }

  @Test
  void refusedDeletesHideNothingAndHoldUpNothing() {
    fixture.add(deletePrefix("b/"));
    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setAlarm(AlarmType.CORRUPT)
            .setMemberID(1);
    fixture.add(Command.newBuilder().setAlarm(alarm).build());
    for (int i = 0; i <= LargeDeleteDriver.MAX_DELETES_PER_PREVIEW; i++) {
      Future<Outcome> delete = fixture.add(deletePrefix("a/"));
      fixture.run();
      assertThat(delete.result().rejection()).isEqualTo(EtcdError.CORRUPT_CLUSTER);
    }
    assertThat(keysInView()).isEqualTo(KEYS);

    finish();

    assertThat(fixture.driver.view().engine()).isSameAs(fixture.engine);
  }

  @Test
  void aSecondLargeDeleteHoldsUpNoWrite() {
    fixture.add(deletePrefix("a/"));
    Future<Outcome> second = fixture.add(deletePrefix("b/"));
    fixture.run();
    Future<Outcome> put = fixture.add(put("b/1", "new"));
    fixture.run();
    assertThat(put.result().revision()).isEqualTo(FILLED + 3);
    assertThat(keysInView()).isEqualTo(1);

    finish();

    assertThat(deleted(second)).isEqualTo(KEYS);
    assertThat(keysInView()).isEqualTo(1);
  }

  @Test
  @Covers("R28")
  void writesWaitBehindTooManyLargeDeletes() {
    for (int i = 0; i < LargeDeleteDriver.MAX_DELETES_PER_PREVIEW; i++) {
      fixture.add(deletePrefix("a/"));
      for (int key = 0; key < KEYS; key++) {
        fixture.add(put("a/" + key, "again"));
      }
    }
    Future<Outcome> before = fixture.add(put("c", "v"));
    Future<Outcome> last = fixture.add(deletePrefix("a/"));
    Future<Outcome> after = fixture.add(put("d", "v"));
    fixture.run();
    assertThat(before.isComplete()).isTrue();
    assertThat(after.isComplete()).isFalse();

    finish();

    assertThat(deleted(last)).isEqualTo(KEYS);
    assertThat(after.result().revision()).isEqualTo(before.result().revision() + 2);
  }

  @Test
  void aTransactionThatDeletesManyKeysHoldsUpNoWrite() {
    TxnRequest.Builder both =
        TxnRequest.newBuilder()
            .addSuccess(
                RequestOp.newBuilder().setRequestDeleteRange(deletePrefix("a/").getDeleteRange()))
            .addSuccess(RequestOp.newBuilder().setRequestPut(put("c", "v").getPut()));
    Future<Outcome> txn = fixture.add(Command.newBuilder().setTxn(both).build());
    Future<Outcome> put = fixture.add(put("d", "v"));
    fixture.run();
    assertThat(txn.isComplete()).isFalse();
    assertThat(put.result().revision()).isEqualTo(FILLED + 2);
    try (Snapshot snapshot = fixture.driver.view().engine().snapshot()) {
      Version written = snapshot.get(new byte[] {'c'}, FILLED + 1, false);
      assertThat(Objects.requireNonNull(written).modSub()).isEqualTo(KEYS);
    }

    finish();

    TxnResponse reply = (TxnResponse) Objects.requireNonNull(txn.result().response());
    assertThat(reply.getResponses(0).getResponseDeleteRange().getDeleted()).isEqualTo(KEYS);
  }

  @Test
  void leasesWithManyKeysEndAtOnce() {
    for (int lease = 1; lease <= 2; lease++) {
      fixture.add(Commands.grant(lease, 60));
      for (int i = 0; i < KEYS; i++) {
        fixture.add(put("c/" + i + "/" + lease, new byte[1], lease));
      }
    }
    Future<Outcome> revoke =
        fixture.add(
            Command.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1)).build());
    fixture.run();
    assertThat(revoke.result().rejection()).isNull();
    assertThat(keysInView()).isEqualTo(3 * KEYS);
    assertThat(StoreStats.of(fixture.driver.view()).allocatedBytes())
        .as("the reported size is still that of the memory engine's heap")
        .isEqualTo(Math.max(4096, fixture.engine.stats().heapBytes()));
    ExpireLeases.Builder second =
        ExpireLeases.newBuilder().setTerm(1).setAsOf(Long.MAX_VALUE).addIds(2);
    Future<Outcome> expiry = fixture.add(Command.newBuilder().setExpireLeases(second).build());
    fixture.run();
    assertThat(expiry.result().revision()).isEqualTo(revoke.result().revision() + 1);
    assertThat(keysInView()).isEqualTo(2 * KEYS);
    assertThat(fixture.engine.state().keyCount()).isEqualTo(4 * KEYS);

    finish();

    assertThat(fixture.engine.state().keyCount()).isEqualTo(2 * KEYS);
  }

  @Test
  @Covers("R28")
  void writesWaitWhenThePreviewIsFull() {
    fixture.add(deletePrefix("a/"));
    Future<Outcome> large = fixture.add(put("c", new byte[ApplyFixture.PREVIEW_BYTES], 0));
    Future<Outcome> next = fixture.add(put("d", "v"));
    fixture.run();
    assertThat(large.isComplete()).isTrue();
    assertThat(next.isComplete()).isFalse();

    finish();

    assertThat(next.result().revision()).isEqualTo(FILLED + 3);
  }

  @Test
  void aSnapshotAndAStopWaitForTheRealEngine() {
    fixture.add(deletePrefix("a/"));
    fixture.run();
    Future<ViewSnapshot> frozen = fixture.driver.takeSnapshot(fixture.client);
    Future<Outcome> put = fixture.add(put("c", "v"));
    fixture.run();
    assertThat(put.isComplete()).as("writes do not wait for the snapshot").isTrue();
    Future<Long> stopped = fixture.driver.stop(fixture.client);
    fixture.scheduler.runReady();
    assertThat(frozen.isComplete() || stopped.isComplete()).isFalse();

    finish();

    assertThat(frozen.result().view().engine()).isSameAs(fixture.engine);
    assertThat(stopped.result()).isEqualTo(2 * KEYS + 2);
    frozen.result().close();
  }

  /** A watcher that catches up would otherwise lose its pin, and be cancelled as compacted. */
  @Test
  void pinsHoldAcrossThePreview() {
    PinRegistry.Pin before = fixture.pins.tryPin(fixture.engine, 2, "test", Long.MAX_VALUE);
    fixture.add(deletePrefix("a/"));
    fixture.run();
    MvccEngine preview = fixture.driver.view().engine();
    PinRegistry.Pin during = fixture.pins.tryPin(preview, 2, "test", Long.MAX_VALUE);

    assertThat(preview).isNotSameAs(fixture.engine);
    assertThat(Objects.requireNonNull(before).isOf(preview)).isTrue();
    assertThat(Objects.requireNonNull(during).isOf(fixture.engine)).isTrue();
  }

  @Test
  void aPhysicalCompactionIsAnsweredWhenTheRealEngineHasDoneIt() {
    fixture.add(deletePrefix("a/"));
    fixture.add(put("c", "v"));
    Future<Outcome> compaction = fixture.add(Commands.compact(FILLED + 2));
    fixture.run();
    fixture.scheduler.advance(1_000_000_000);
    assertThat(compaction.isComplete()).isFalse();

    finish();
    fixture.scheduler.advance(1_000_000_000);

    assertThat(compaction.result().rejection()).isNull();
    assertThat(fixture.engine.reclaimedRevision()).isEqualTo(FILLED + 2);
  }

  /** The preview has no hash, so the checkpoints are left to the real machine. */
  @Test
  @Covers("P24")
  void checkpointsAreTakenInTheBackground() {
    fixture.add(deletePrefix("a/"));
    for (int i = 0; i < StateHash.CHECKPOINT_INTERVAL_ENTRIES; i++) {
      fixture.add(put("c", "v"));
    }
    fixture.run();
    assertThat(fixture.driver.view().hashCheckpoint()).isEqualTo(StateHash.Checkpoint.NONE);
    assertThat(fixture.fatals).isEmpty();

    finish();

    assertThat(fixture.driver.view().hashCheckpoint().index())
        .isEqualTo(StateHash.CHECKPOINT_INTERVAL_ENTRIES);
  }
}
