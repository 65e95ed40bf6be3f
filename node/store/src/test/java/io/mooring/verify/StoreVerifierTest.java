package io.mooring.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.ordered.ValueLayout;
import io.mooring.api.testing.Covers;
import io.mooring.machine.Commands;
import io.mooring.machine.Effects;
import io.mooring.machine.Machine;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.storage.lmdb.LmdbEngineProvider;
import io.mooring.storage.memory.MemoryEngineProvider;
import io.mooring.storage.rocksdb.RocksEngineProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Covers("S22")
class StoreVerifierTest {

  @TempDir private Path directory;
  private final PinRegistry pins = new PinRegistry();
  private MvccEngine engine;
  private Machine machine;

  @BeforeEach
  void write() throws IOException {
    open(new MemoryEngineProvider(), Map.of());
    apply(Commands.grant(7, 60));
    apply(Commands.put("a", "replaced after the compaction")); // revision 2
    apply(Commands.put("b", new byte[1], 7));
    apply(Commands.compact(3));
    apply(txn(Commands.put("c", "1"), Commands.put("d", "1"), Commands.put("a", "2"))); // 4
    apply(Commands.put("brief", "1"));
    apply(txn(Commands.put("e", "1"), Commands.put("brief", "2"))); // 6
    apply(txn(Commands.put("e", "2"), Commands.delete("brief")));
    apply(Commands.put("f", "1")); // 8
    StoreVerifier.verify(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  @ParameterizedTest
  @CsvSource({
    "4, 0, continues at revision 4.1",
    "4, 1, continues at revision 4.2",
    "5, 0, continues at revision 6.0",
    "8, 0, is missing the revisions after 7",
    "4, 2, does not match its current keys",
    "6, 1, does not match its current keys",
    "7, 1, does not match its current keys"
  })
  void aLostChangeIsFound(long main, int sub, String finding) {
    assertDamaged(LossyEngine.withoutChange(engine, main, sub), finding);
  }

  @Test
  void aLostKeyIsFoundAlsoAtTheCompactRevision() {
    assertDamaged(LossyEngine.withoutVersions(engine, 8), "5 keys, expected 6");
    assertDamaged(LossyEngine.withoutVersions(engine, 2), "does not match its current keys");
  }

  @Test
  void anotherVersionOfAKeyIsFound() {
    alter(batch -> batch.put(new Revision(9, 0), new byte[] {'f'}, 8, 2, 0, new byte[1]), 9);
    assertDamaged(engine, "keys do not match the stored checksum");
  }

  @Test
  void aLostRowIsFoundAlsoByTheCheckOfEachStart() {
    StoreVerifier.verifyTables(engine);
    alter(batch -> batch.tableDelete(Table.LEASE, LeaseRows.key(7)), 8);
    assertDamaged(engine, "leases, members");
    assertThatThrownBy(() -> StoreVerifier.verifyTables(engine))
        .hasMessageContaining("leases, members");
  }

  @Test
  void aLostStateHashIsFound() {
    alter(batch -> batch.tableDelete(Table.META, "state-hash".getBytes(StandardCharsets.UTF_8)), 8);
    assertDamaged(engine, "state hash");
  }

  @Test
  void aLostOrWrongKeyOfALeaseIsFound() {
    alter(
        batch -> batch.tableDelete(Table.LEASE_KEY, LeaseRows.attachment(7, new byte[] {'b'})), 8);
    assertDamaged(engine, "their attached keys are inconsistent");
    alter(
        batch ->
            batch.tablePut(Table.LEASE_KEY, LeaseRows.attachment(7, new byte[] {'c'}), new byte[0]),
        8);
    assertDamaged(engine, "their attached keys are inconsistent");
  }

  @Test
  @Covers("S23")
  void aBrokenPinIsNoProof() {
    try (StoreVerifier verifier = new StoreVerifier(engine, pins, () -> 0)) {
      while (pins.count() == 0) {
        assertThat(verifier.step()).isTrue();
      }
      apply(Commands.compact(8));
      pins.expire(2 * StoreVerifier.PIN_TIMEOUT_NS);
      while (engine.reclaimedRevision() < 8) {
        engine.maintain();
      }
      while (verifier.step()) {
        assertThat(pins.brokenCount()).isOne();
      }
    }
    assertThat(pins.count()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"memory,", "lmdb, inline", "lmdb, separate", "rocksdb, inline", "rocksdb, separate"})
  @Covers("S23")
  @Tag("gate")
  void aSoundStorePassesBesideWritesAndCompactions(String name, @Nullable String layout)
      throws IOException {
    engine.close();
    open(
        switch (name) {
          case "lmdb" -> new LmdbEngineProvider();
          case "rocksdb" -> new RocksEngineProvider();
          default -> new MemoryEngineProvider();
        },
        layout == null ? Map.of() : Map.of(ValueLayout.OPTION.name(), layout));
    AtomicBoolean writing = new AtomicBoolean(true);
    CompletableFuture<Void> passes = CompletableFuture.runAsync(() -> verifyWhile(writing));
    try {
      Random random = new Random(65);
      for (int i = 1; i <= Integer.getInteger("verify.writes", 20_000) && !passes.isDone(); i++) {
        apply(anyCommand(random));
        engine.maintain();
        if (i % 2_000 == 0) {
          engine.sync();
        }
      }
    } finally {
      writing.set(false);
    }
    assertThat(passes).succeedsWithin(Duration.ofMinutes(1));
    StoreVerifier.verify(engine);
    assertThat(pins.count()).isZero();
  }

  private void verifyWhile(AtomicBoolean writing) {
    while (writing.get()) {
      try (StoreVerifier verifier = new StoreVerifier(engine, pins, () -> 0)) {
        while (verifier.step()) {
          Thread.onSpinWait();
        }
      }
    }
  }

  private Command anyCommand(Random random) {
    int number = random.nextInt(6_000);
    String key = "k" + number + (number % 50 == 0 ? "-".repeat(1_200) : "");
    long lease = 1 + random.nextInt(40);
    byte[] value = new byte[random.nextInt(random.nextInt(30) == 0 ? 9_000 : 200)];
    return switch (random.nextInt(200)) {
      case 0 -> Commands.compact(machine.revision() - random.nextInt(3) * 700L);
      case 1 -> Commands.deletePrefix("k" + (10 + random.nextInt(50)));
      case 2 ->
          Command.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease)).build();
      case 3, 4, 5 -> Commands.grant(lease, 60);
      case 6, 7 -> txn(Commands.put(key, "1"), Commands.delete(key));
      case 8, 9 -> txn(Commands.delete(key), Commands.put(key, "1"), Commands.put(key, "2"));
      case 10, 11, 12, 13, 14, 15 -> Commands.delete(key);
      default -> Commands.put(key, value, random.nextBoolean() ? lease : 0);
    };
  }

  private void open(EngineProvider provider, Map<String, String> options) throws IOException {
    Path files = Files.createTempDirectory(directory, "engine");
    engine = provider.open(EngineConfig.of(files, cause -> {}, pins).withOptions(options));
    machine = Machine.restore(engine);
  }

  private void apply(Command command) {
    WriteBatch batch = engine.begin();
    machine.apply(
        batch, machine.appliedIndex() + 1, 1, command, Effects.NONE, InlineReadBudget.noCaller());
    machine.commit(batch);
  }

  /** Writes past the machine and its sums. */
  private void alter(Consumer<WriteBatch> change, long revision) {
    WriteBatch batch = engine.begin();
    change.accept(batch);
    batch.commit(engine.state().appliedIndex() + 1, 1, revision, 3);
  }

  private static Command txn(Command... writes) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (Command write : writes) {
      RequestOp.Builder op = RequestOp.newBuilder();
      txn.addSuccess(
          write.hasPut()
              ? op.setRequestPut(write.getPut())
              : op.setRequestDeleteRange(write.getDeleteRange()));
    }
    return Command.newBuilder().setTxn(txn).build();
  }

  private static void assertDamaged(MvccEngine damaged, String finding) {
    assertThatThrownBy(() -> StoreVerifier.verify(damaged))
        .matches(cause -> StoreCorruption.findInCauses(cause) != null)
        .hasMessageContaining(finding);
  }
}
