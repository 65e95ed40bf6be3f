package io.mooring.storage.rocksdb;

import static io.mooring.api.storage.tck.TckStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.ordered.OrderedEngine;
import io.mooring.api.storage.ordered.OrderedProfile;
import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreCursor;
import io.mooring.api.storage.ordered.StoreView;
import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDBException;

/** The engine has no writer thread, and the test polls the compactor itself. */
@Tag("gate")
class FileCompactorTest {

  private static final int KEYS = 2 * FileCompactor.MIN_TOMBSTONES;
  private static final int VALUE_BYTES = 1_000;
  private static final long FEW_BYTES = 100_000;

  @TempDir Path directory;

  private final Random random = new Random(53);
  private final Queue<EngineException> failures = new ConcurrentLinkedQueue<>();
  private long freeBytes = 1L << 40;
  private RocksStore store;
  private OrderedEngine engine;
  private FileCompactor.Usage usage;

  @BeforeEach
  void open() {
    EngineConfig config = EngineConfig.of(directory, failures::add, new PinRegistry());
    store = RocksStore.open(directory, RocksTuning.of(16 << 20), 4 << 20);
    engine =
        OrderedEngine.openWithoutThread("rocksdb", config, OrderedProfile.eager(1 << 20), store);
    usage =
        new FileCompactor.Usage(
            () -> engine.state().logicalBytes(), engine::reclaimedBytes, () -> freeBytes);
  }

  @AfterEach
  void close() {
    engine.close();
    assertThat(failures).isEmpty();
  }

  @Test
  void filesShrinkAfterACompactionOfTheHistory() throws RocksDBException {
    putDeleteAndCompact(20, 200_000);
    assertThat(fileBytes()).isGreaterThan(4_000_000);
    beQuiet();
    assertThat(fileBytes()).isLessThan(FEW_BYTES);
  }

  @Test
  void aListOfAnEmptiedPrefixStepsOverNothing() throws RocksDBException {
    put("/kept/", KEYS, 10);
    put("/gone/", KEYS, 10);
    delete("/gone/", KEYS);
    assertThat(tombstonesUnder("/gone/")).isEqualTo(KEYS);
    beQuiet();
    assertThat(tombstonesUnder("/gone/")).isZero();
    try (Snapshot snapshot = engine.snapshot()) {
      assertThat(snapshot.count(bytes("/"), null, engine.state().revision())).isEqualTo(KEYS);
    }
  }

  @Test
  void level0IsKeptSmallOnlyWhileListsPrevail() throws RocksDBException {
    assertThat(triggerAfterLists(10)).isEqualTo(RocksSettings.LEVEL0_COMPACTION_FILES);
    assertThat(triggerAfterLists(2_000)).isEqualTo(Level0Trigger.FILES_FOR_SCANS);
    assertThat(triggerAfterLists(0)).isEqualTo(Level0Trigger.FILES_FOR_SCANS);
    put("/k/", 30, 200_000);
    assertThat(triggerAfterLists(10)).isEqualTo(RocksSettings.LEVEL0_COMPACTION_FILES);

    close();
    open();
    assertThat(engine.state().keyCount()).isEqualTo(30);
  }

  private int triggerAfterLists(int count) throws RocksDBException {
    try (StoreView view = store.view()) {
      for (int i = 0; i < count; i++) {
        view.cursor(Space.LATEST).close();
      }
    }
    store.level0().poll();
    return store.db().getOptions(store.family(Space.LATEST)).level0FileNumCompactionTrigger();
  }

  @Test
  void aFewDeletesRewriteNothing() throws RocksDBException {
    put("/k/", KEYS, VALUE_BYTES);
    delete("/k/", 10);
    compactHistory();
    List<String> before = tables();
    beQuiet();
    assertThat(tables()).isEqualTo(before);
  }

  @Test
  void aBusyStoreIsLeftToRocksDb() throws RocksDBException {
    putDeleteAndCompact(KEYS, VALUE_BYTES);
    for (int i = 0; i <= FileCompactor.REQUIRED_QUIET_POLLS; i++) {
      put("/busy" + i, 1, 300_000);
      store.compactor().poll(usage, () -> 0);
    }
    assertThat(tombstonesUnder("/k/")).isEqualTo(KEYS);
  }

  @Test
  void occasionalWritesDoNotPutItOff() throws RocksDBException {
    putDeleteAndCompact(KEYS, VALUE_BYTES);
    for (int i = 0; i <= FileCompactor.REQUIRED_QUIET_POLLS; i++) {
      put("/occasional" + i, 1, 100);
      store.compactor().poll(usage, () -> 0);
    }
    assertThat(tombstonesUnder("/k/")).isZero();
  }

  @Test
  void itWaitsForAViewThatCanStillReadTheRows() throws RocksDBException {
    put("/k/", KEYS, VALUE_BYTES);
    try (StoreView old = store.view()) {
      delete("/k/", KEYS);
      compactHistory();
      beQuiet();
      assertThat(old.get(Space.LATEST, bytes("/k/0"))).isNotNull();
    }
    beQuiet();
    assertThat(fileBytes()).isLessThan(FEW_BYTES);
  }

  @Test
  void aRestartNeitherForgetsNorRepeatsIt() throws RocksDBException {
    put("/kept/", 10, 10);
    putDeleteAndCompact(KEYS, VALUE_BYTES);
    close();
    open();
    beQuiet();
    assertThat(fileBytes()).isLessThan(FEW_BYTES);
    close();
    open();
    List<String> before = tables();
    beQuiet();
    assertThat(tables()).isEqualTo(before);
  }

  @Test
  void aNearlyFullDiskIsEnoughOnceLittleIsLive() throws RocksDBException {
    putDeleteAndCompact(KEYS, VALUE_BYTES);
    freeBytes = fileBytes() / 10;
    beQuiet();
    assertThat(fileBytes()).isLessThan(FEW_BYTES);
  }

  @Test
  void nothingIsRewrittenWithoutTheSpaceForIt() throws RocksDBException {
    put("/kept/", KEYS, VALUE_BYTES);
    putDeleteAndCompact(KEYS, VALUE_BYTES);
    freeBytes = 1 << 20;
    List<String> before = tables();
    beQuiet();
    assertThatThrownBy(() -> store.compactor().compactNow(usage))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.kind()).isEqualTo(EngineException.Kind.FULL))
        .hasMessageContaining("1 MiB are free");
    assertThat(tables()).isEqualTo(before);
    put("/after/", 1, 1);
  }

  @Test
  void closingCancelsACompactionWithoutAFault() {
    for (int i = 0; i < 5; i++) {
      put("/" + i + "/", KEYS, 4 * VALUE_BYTES);
    }
    List<String> before = tables();
    store.compactWhenQuiet(usage);
    CompletableFuture<Void> defragmenting = CompletableFuture.runAsync(store::defragment);
    while (tables().equals(before) && !defragmenting.isDone()) {
      Thread.onSpinWait();
    }
    close();
    Throwable thrown = catchThrowable(defragmenting::join);
    if (thrown != null) {
      assertThat(thrown).cause().hasMessageEndingWith("is closed");
    }
    open();
    try (Snapshot snapshot = engine.snapshot()) {
      assertThat(snapshot.count(bytes("/"), null, engine.state().revision())).isEqualTo(5 * KEYS);
    }
  }

  private void putDeleteAndCompact(int keys, int valueBytes) {
    put("/k/", keys, valueBytes);
    delete("/k/", keys);
    compactHistory();
  }

  private void put(String prefix, int keys, int valueBytes) {
    WriteBatch batch = engine.begin();
    long main = engine.state().revision() + 1;
    for (int i = 0; i < keys; i++) {
      byte[] value = new byte[valueBytes];
      random.nextBytes(value);
      batch.put(new Revision(main, i), bytes(prefix + i), main, 1, 0, value);
    }
    commit(batch, main, engine.state().compactRevision());
  }

  private void delete(String prefix, int keys) {
    WriteBatch batch = engine.begin();
    long main = engine.state().revision() + 1;
    for (int i = 0; i < keys; i++) {
      batch.delete(new Revision(main, i), bytes(prefix + i));
    }
    commit(batch, main, engine.state().compactRevision());
  }

  /**
   * The tombstones at the compact revision itself would stay, so a further revision comes first.
   */
  private void compactHistory() {
    put("/last", 1, 1);
    long revision = engine.state().revision();
    commit(engine.begin(), revision, revision);
    while (engine.reclaimedRevision() < revision) {
      engine.write();
    }
    engine.maintain();
    engine.sync();
  }

  private void commit(WriteBatch batch, long revision, long compactRevision) {
    batch.commit(engine.state().appliedIndex() + 1, 1, revision, compactRevision);
    engine.sync();
  }

  private void beQuiet() throws RocksDBException {
    for (int i = 0; i <= FileCompactor.REQUIRED_QUIET_POLLS; i++) {
      store.compactor().poll(usage, () -> 0);
    }
  }

  /** The tombstones that a list of a prefix without keys steps over, by RocksDB's own count. */
  private long tombstonesUnder(String prefix) {
    store.db().setPerfLevel(PerfLevel.ENABLE_COUNT);
    try (StoreView view = store.view();
        StoreCursor cursor = view.cursor(Space.LATEST, bytes(prefix + "z"))) {
      store.db().getPerfContext().reset();
      assertThat(cursor.seek(bytes(prefix))).isFalse();
      return store.db().getPerfContext().getInternalDeleteSkippedCount();
    } finally {
      store.db().setPerfLevel(PerfLevel.DISABLE);
    }
  }

  private List<String> tables() {
    return files(".*\\.sst").stream().map(File::getName).sorted().toList();
  }

  private long fileBytes() {
    return files(".*\\.(sst|log)").stream().mapToLong(File::length).sum();
  }

  private List<File> files(String pattern) {
    File[] files = directory.toFile().listFiles((parent, name) -> name.matches(pattern));
    return Arrays.asList(Objects.requireNonNull(files));
  }
}
