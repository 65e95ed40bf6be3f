package io.mooring.machine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.testing.Covers;
import io.mooring.base.Check;
import io.mooring.machine.mvcc.DeferredReads;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.machine.mvcc.RequestValidation;
import io.mooring.read.LateReplies;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Parts of a reply may be read long after the command was applied. The reply must be the same as if
 * they had been read at once, whatever was written, compacted and removed in the meantime. The
 * budget for reads must never influence the state.
 */
@Covers("M9")
class DeferredReadsTest {

  private record Waiting(Outcome outcome, Outcome expected, String as) {}

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void deferredRepliesEqualImmediateOnes(
      long seed, @TempDir Path atOnce, @TempDir Path later, @TempDir Path never) {
    RandomCommands commands = new RandomCommands(seed);
    SplittableRandom random = new SplittableRandom(~seed);
    ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    int deferredCount = 0;
    try (MachineFixture first = new MachineFixture(atOnce);
        MachineFixture second = new MachineFixture(later);
        MachineFixture third = new MachineFixture(never)) {
      second.budget = () -> InlineReadBudget.of(random.nextInt(4), random.nextInt(100));
      third.budget = InlineReadBudget::noCaller;
      for (int i = 0; i < 600; i++) {
        commands.seen(first.machine.revision());
        Command command = commands.command(first.term);
        if ((command.hasPut() && RequestValidation.put(command.getPut()) != null)
            || (command.hasTxn() && RequestValidation.txn(command.getTxn(), 128) != null)) {
          continue;
        }
        String as = "seed " + seed + ", command " + i + ": " + command;
        Outcome expected = first.apply(command);
        Outcome outcome = second.applyInOpenBatch(command);
        DeferredReads reads = outcome.deferred();
        if (reads == null) {
          assertThat(outcome).as(as).isEqualTo(expected);
        } else {
          deferredCount++;
          PinRegistry.Pin pin =
              second.pins.tryPin(second.engine, reads.lowestRevision(), "test", Long.MAX_VALUE);
          waiting.add(new Waiting(outcome.withPin(Check.present(pin, as)), expected, as));
        }
        second.commit();
        assertThat(third.apply(command).rejection()).as(as).isEqualTo(expected.rejection());
        assertThat(third.machine.stateHash()).as(as).isEqualTo(first.machine.stateHash());
        assertThat(second.machine.stateHash()).as(as).isEqualTo(first.machine.stateHash());
        while (waiting.size() > 20 || (!waiting.isEmpty() && random.nextInt(4) == 0)) {
          complete(second, waiting.remove());
        }
        if (random.nextInt(10) == 0) {
          while (second.engine.maintain()) {
            // Remove everything that is not pinned.
          }
        }
      }
      waiting.forEach(one -> complete(second, one));
    }
    assertThat(deferredCount).as("seed %s", seed).isGreaterThan(10);
  }

  @Test
  void aDeferredRangeLacksTheKeysOfOverlappingDeletes(@TempDir Path directory) throws Exception {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    TextFormat.merge(
        """
        success { request_delete_range { key: 'b' range_end: 'd' } }
        success { request_delete_range { key: 'c' range_end: 'f' } }
        success { request_delete_range { key: 'c' } }
        success { request_range { key: 'a' range_end: 'z' } }
        """,
        txn);
    try (MachineFixture fixture = new MachineFixture(directory)) {
      List.of("a", "b", "c", "d", "e", "f").forEach(key -> fixture.apply(Commands.put(key, "v")));
      fixture.budget = () -> InlineReadBudget.of(0, 0);

      Outcome outcome = fixture.apply(Command.newBuilder().setTxn(txn).build());

      try (Snapshot snapshot = fixture.engine.snapshot()) {
        TxnResponse reply = (TxnResponse) LateReplies.complete(outcome.deferred(), snapshot);
        assertThat(reply.getResponses(3).getResponseRange().getKvsList())
            .map(kv -> kv.getKey().toStringUtf8())
            .containsExactly("a", "f");
      }
    }
  }

  private static void complete(MachineFixture fixture, Waiting one) {
    DeferredReads reads = Check.present(one.outcome().deferred(), one.as());
    assertThat(one.outcome().revision()).as(one.as()).isEqualTo(one.expected().revision());
    try (PinRegistry.Pin ignored = one.outcome().pin();
        Snapshot snapshot = fixture.engine.snapshot()) {
      assertThat(LateReplies.complete(reads, snapshot))
          .as(one.as())
          .isEqualTo(one.expected().response());
    }
  }
}
