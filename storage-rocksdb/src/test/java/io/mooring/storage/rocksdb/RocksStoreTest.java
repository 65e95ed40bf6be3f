package io.mooring.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import io.mooring.api.storage.ordered.OrderedStore;
import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreCursor;
import io.mooring.api.storage.ordered.StoreTxn;
import io.mooring.api.storage.ordered.StoreView;
import io.mooring.api.testing.Covers;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

class RocksStoreTest {

  private static final long CACHE_BYTES = 16 << 20;
  private static final long FLUSH_BYTES = 4 << 20;
  private static final long CLOSE_WAIT_MS = 50;

  @TempDir Path directory;

  private final BlockingQueue<Long> durable = new LinkedBlockingQueue<>();
  private final BlockingQueue<EngineException> failures = new LinkedBlockingQueue<>();
  private volatile Runnable afterFlush = () -> {};
  private RocksStore store;

  @BeforeEach
  void open() {
    store = RocksStore.open(directory, RocksTuning.of(CACHE_BYTES), FLUSH_BYTES, CLOSE_WAIT_MS);
    store.listen(
        new OrderedStore.Listener() {
          @Override
          public void durable(long sequence) {
            durable.add(sequence);
            afterFlush.run();
          }

          @Override
          public void failed(EngineException cause) {
            failures.add(cause);
          }
        });
  }

  @AfterEach
  void close() {
    store.close();
  }

  /**
   * The engine removes rows from the heap after their commit, so a view without them would lose
   * data.
   */
  @Test
  @Tag("gate")
  void aViewHasEverythingThatWasCommittedBeforeItWasOpened() throws Exception {
    AtomicLong committed = new AtomicLong();
    AtomicBoolean done = new AtomicBoolean();
    Queue<String> missed = new ConcurrentLinkedQueue<>();
    List<Thread> readers = new ArrayList<>();
    put(Space.LATEST, "k", "0");
    for (int i = 0; i < 4; i++) {
      Thread reader =
          new Thread(() -> {
            while (!done.get()) {
              long expected = committed.get();
              try (StoreView view = store.view()) {
                long found = Long.parseLong(String.valueOf(get(view, Space.LATEST, "k")));
                if (found < expected) {
                  missed.add("commit " + expected + " in a view with " + found);
                }
              }
            }
          });
      reader.start();
      readers.add(reader);
    }
    for (long i = 1; i <= 50_000 && missed.isEmpty(); i++) {
      put(Space.LATEST, "k", Long.toString(i));
      committed.set(i);
    }
    done.set(true);
    for (Thread reader : readers) {
      reader.join();
    }
    assertThat(missed).isEmpty();
  }

  @Test
  @Covers("J8")
  void anUnexpectedErrorInAFlushIsReported() throws InterruptedException {
    afterFlush =
        () -> {
          throw new IllegalStateException("a defect");
        };
    put(Space.LATEST, "a", "1");
    store.startFlush();
    assertThat(failures.poll(30, TimeUnit.SECONDS)).hasMessageContaining("a defect");
  }

  @Test
  void rowsComeBackInUnsignedOrderWithinTheirSpace() {
    put(Space.LATEST, "b", "2");
    put(Space.LATEST, "a", "1");
    put(Space.LATEST, "\u00ff", "3");
    put(Space.DEAD, "a", "dead");
    try (StoreView view = store.view()) {
      assertThat(rows(view, Space.LATEST, null)).containsExactly("a=1", "b=2", "\u00ff=3");
      assertThat(rows(view, Space.LATEST, "b")).containsExactly("a=1");
      assertThat(get(view, Space.LATEST, "a")).isEqualTo("1");
      assertThat(get(view, Space.LATEST, "c")).isNull();
      assertThat(get(view, Space.DEAD, "a")).isEqualTo("dead");
    }
  }

  /** The member's log has the rest. */
  @Test
  void aKilledProcessLeavesWhatWasFlushedAndNoLog() throws Exception {
    put(Space.LATEST, "a", "1");
    store.sync();
    put(Space.LATEST, "b", "2");
    store.abandon();
    assertThat(logBytes()).isZero();
    open();
    try (StoreView view = store.view()) {
      assertThat(rows(view, Space.LATEST, null)).containsExactly("a=1");
    }
  }

  @Test
  void theLogOfAnEarlierReleaseIsNotReplayed() throws Exception {
    put(Space.LATEST, "a", "1");
    store.sync();
    store.db().put(store.family(Space.LATEST), new byte[] {'b'}, new byte[] {'2'});
    store.abandon();

    try (OrderedStore checked = RocksStore.openReadOnly(directory, RocksTuning.of(CACHE_BYTES));
        StoreView view = checked.view()) {
      assertThat(rows(view, Space.LATEST, null)).containsExactly("a=1");
    }
    assertThat(logBytes()).isPositive();
    open();
    try (StoreView view = store.view()) {
      assertThat(rows(view, Space.LATEST, null)).containsExactly("a=1");
    }
    assertThat(logBytes()).isZero();
  }

  private List<Path> logs() {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(".log")).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private long logBytes() {
    return logs().stream().mapToLong(log -> log.toFile().length()).sum();
  }

  @Test
  void laterCommitsDoNotChangeAView() {
    put(Space.LATEST, "a", "1");
    try (StoreView before = store.view();
        StoreView alsoBefore = store.view()) {
      put(Space.LATEST, "a", "2");
      put(Space.LATEST, "b", "2");
      try (StoreView after = store.view()) {
        assertThat(get(before, Space.LATEST, "a")).isEqualTo("1");
        assertThat(rows(alsoBefore, Space.LATEST, null)).containsExactly("a=1");
        assertThat(rows(after, Space.LATEST, null)).containsExactly("a=2", "b=2");
      }
    }
  }

  @Test
  void keysAndValuesOfAnyLengthAreStoredCompletely() {
    byte[] longKey = new byte[1 << 20];
    Arrays.fill(longKey, (byte) 0xff);
    byte[] longValue = new byte[3 << 20];
    Arrays.fill(longValue, (byte) 7);
    try (StoreTxn txn = store.begin()) {
      txn.put(Space.TABLE, longKey, direct(longValue));
      txn.put(Space.TABLE, new byte[] {1}, direct(new byte[0]));
      txn.commit(1);
    }
    try (StoreView view = store.view();
        StoreCursor cursor = view.cursor(Space.TABLE)) {
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.value().remaining()).isZero();
      assertThat(cursor.next()).isTrue();
      assertThat(bytes(cursor.key())).isEqualTo(longKey);
      assertThat(bytes(cursor.value())).isEqualTo(longValue);
      assertThat(cursor.value().isReadOnly()).isTrue();
      assertThat(cursor.next()).isFalse();
      assertThat(cursor.next()).isFalse();
      assertThat(bytes(Objects.requireNonNull(view.get(Space.TABLE, longKey))))
          .isEqualTo(longValue);
    }
  }

  @Test
  void deletedRangeIsGone() {
    for (String key : List.of("1", "2", "3", "4")) {
      put(Space.HISTORY, key, key);
    }
    try (StoreTxn txn = store.begin()) {
      txn.deleteRange(Space.HISTORY, "1".getBytes(UTF_8), "3".getBytes(UTF_8));
      txn.delete(Space.HISTORY, "4".getBytes(UTF_8));
      assertThat(text(txn.get(Space.HISTORY, "4".getBytes(UTF_8)))).isEqualTo("4");
      txn.commit(5);
    }
    try (StoreView view = store.view()) {
      assertThat(rows(view, Space.HISTORY, null)).containsExactly("3=3");
    }
  }

  @Test
  void droppedTransactionLeavesNothing() {
    try (StoreTxn txn = store.begin()) {
      txn.put(Space.LATEST, "a".getBytes(UTF_8), direct("1".getBytes(UTF_8)));
    }
    try (StoreView view = store.view()) {
      assertThat(rows(view, Space.LATEST, null)).isEmpty();
    }
  }

  @Test
  @Covers("S12")
  void onlyFlushesReportDurability() throws InterruptedException {
    put(Space.LATEST, "a", "1");
    put(Space.LATEST, "b", "2");
    assertThat(durable).isEmpty();
    store.startFlush();
    long first = durable.poll(20, TimeUnit.SECONDS);
    put(Space.META, "applied", "3");
    store.sync();
    assertThat(first).isEqualTo(2);
    assertThat(durable).containsExactly(3L);
    store.sync();
    assertThat(durable).as("nothing new to report").hasSize(1);
  }

  @Test
  void writtenBytesStartAFlushByThemselves() throws InterruptedException {
    byte[] value = new byte[1 << 20];
    for (int i = 0; i < 4; i++) {
      try (StoreTxn txn = store.begin()) {
        txn.append(Space.HISTORY, new byte[] {(byte) i}, direct(value));
        txn.commit(++sequence);
      }
    }
    assertThat(durable.poll(20, TimeUnit.SECONDS)).isEqualTo(4);
  }

  @Test
  void flushedRowsAreThereAfterReopening() {
    put(Space.LATEST, "a", "1");
    put(Space.META, "applied", "1");
    store.close();
    assertThat(durable).containsExactly(2L);
    open();
    try (StoreView view = store.view()) {
      assertThat(rows(view, Space.LATEST, null)).containsExactly("a=1");
      assertThat(rows(view, Space.META, null)).containsExactly("applied=1");
    }
    assertThat(store.sizes().allocatedBytes()).isPositive();
  }

  @Test
  @Covers("S14")
  void useAfterCloseIsAnExceptionAndNothingNative() {
    put(Space.LATEST, "a", "1");
    StoreView closedView = store.view();
    StoreCursor left = closedView.cursor(Space.LATEST, "z".getBytes(UTF_8));
    left.next();
    StoreTxn txn = store.begin();
    txn.close();
    closedView.close();
    assertClosed(() -> closedView.get(Space.LATEST, "a".getBytes(UTF_8)));
    assertClosed(() -> closedView.cursor(Space.LATEST));
    assertClosed(left::next);
    assertClosed(left::key);
    assertClosed(() -> txn.commit(9));
    store.close();
    store.close();
    assertClosed(store::view);
    assertClosed(store::begin);
    assertClosed(store::sync);
    store.startFlush();
    assertThat(store.sizes()).isNotNull();
  }

  @Test
  @Covers("S14")
  void closeWaitsALimitedTimeForViewsAndMakesThemFail() {
    put(Space.LATEST, "a", "1");
    StoreView view = store.view();
    StoreCursor cursor = view.cursor(Space.LATEST);
    assertThat(cursor.next()).isTrue();
    store.close();
    assertClosed(cursor::next);
    assertClosed(cursor::value);
    assertClosed(() -> get(view, Space.LATEST, "a"));
    assertClosed(() -> view.cursor(Space.LATEST));
    assertClosed(store::view);
    cursor.close();
    view.close();
  }

  @Test
  @Covers({"S12", "S16"})
  void damagedFileIsRefusedAndNeverSkipped() throws IOException {
    byte[] value = new byte[5_000];
    for (int i = 0; i < 200; i++) {
      new java.util.SplittableRandom(i).nextBytes(value);
      try (StoreTxn txn = store.begin()) {
        txn.append(Space.HISTORY, ByteBuffer.allocate(8).putLong(i).array(), direct(value));
        txn.commit(++sequence);
      }
    }
    store.close();
    Path file = largestTable();
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.seek(bytes.length() / 2);
      int old = bytes.read();
      bytes.seek(bytes.length() / 2);
      bytes.write(old ^ 1);
    }
    open();
    assertThatThrownBy(
            () -> {
              try (StoreView view = store.view()) {
                rows(view, Space.HISTORY, null);
              }
            })
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.kind()).isEqualTo(Kind.CORRUPT))
        .hasMessageContaining(directory.toString())
        .hasMessageContaining("corrupted");
  }

  @Test
  void lostFileIsRefusedAtOpening() throws IOException {
    put(Space.LATEST, "a", "1");
    store.close();
    Files.delete(largestTable());
    assertThatThrownBy(() -> RocksStore.open(directory, RocksTuning.of(CACHE_BYTES), FLUSH_BYTES))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.kind()).isEqualTo(Kind.CORRUPT));
  }

  /** RocksDB itself opens only the first 16 files of a family. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("gate")
  void eachOfManyTableFilesIsMissedAtOpening(boolean cut) throws Exception {
    for (int i = 10; i < 34; i++) {
      put(Space.LATEST, "key" + i, "1");
      store.db().compactRange(store.family(Space.LATEST)); // only moves the new file down
    }
    List<LiveFileMetaData> tables = store.db().getLiveFilesMetaData();
    store.close();
    assertThat(tables).hasSizeGreaterThan(16);

    for (LiveFileMetaData table : tables) {
      Path file = Path.of(table.path() + table.fileName());
      byte[] whole = Files.readAllBytes(file);
      Files.delete(file);
      if (cut) {
        Files.write(file, Arrays.copyOf(whole, whole.length - 1));
      }
      assertThatThrownBy(this::open, "without %s", file)
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.kind()).isEqualTo(Kind.CORRUPT));
      Files.write(file, whole);
    }
    open();
    try (StoreView view = store.view()) {
      assertThat(rows(view, Space.LATEST, null)).hasSize(24);
    }
  }

  /** The mark finds the cut before RocksDB reads the manifest. */
  @Test
  void aCutManifestIsRefusedInsteadOfLosingTheCommitsInBetween() throws IOException {
    put(Space.LATEST, "a", "1");
    store.sync();
    put(Space.LATEST, "b", "2");
    store.sync();
    put(Space.LATEST, "c", "3");
    store.sync();
    store.abandon();
    Path manifest = manifest();
    byte[] whole = Files.readAllBytes(manifest);
    Files.write(manifest, Arrays.copyOf(whole, whole.length - 1));
    assertThatThrownBy(this::open)
        .hasMessageContaining(manifest.getFileName() + " was truncated from " + whole.length);
    Files.write(manifest, whole);
    open();
    try (StoreView view = store.view()) {
      assertThat(rows(view, Space.LATEST, null)).containsExactly("a=1", "b=2", "c=3");
    }
  }

  /** RocksDB itself would open the state before the cut, and delete the newer table files. */
  @Test
  void anAppendedManifestThatIsCutBetweenTwoFlushesIsRefused() throws Exception {
    store.close();
    byte[] beforeLastFlush = flushEachAppending("a", "b");
    Path manifest = manifest();
    byte[] whole = Files.readAllBytes(manifest);
    assertThat(whole).startsWith(beforeLastFlush);

    Files.write(manifest, beforeLastFlush);
    assertThatThrownBy(this::open)
        .hasMessageContaining(manifest.getFileName() + " was truncated from");

    Files.write(manifest, whole);
    open();
    try (StoreView view = store.view()) {
      assertThat(rows(view, Space.LATEST, null)).containsExactly("a=a", "b=b");
    }
  }

  /** Writes keys as a release that appends to its manifest; returns that before the last flush. */
  private byte[] flushEachAppending(String... keys) throws Exception {
    List<ColumnFamilyHandle> families = new ArrayList<>();
    byte[] before = {};
    try (RocksSettings settings = new RocksSettings(RocksTuning.of(CACHE_BYTES), false);
        NativePath path = NativePath.of(directory);
        RocksDB db =
            RocksDB.open(
                settings.dbOptions().setMaxManifestFileSize(4 << 20),
                path.name(),
                settings.families(),
                families)) {
      for (String key : keys) {
        before = Files.readAllBytes(manifest());
        byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
        db.put(families.get(1 + Space.LATEST.ordinal()), bytes, bytes);
        db.flush(settings.flushOptions(), families);
        new ManifestMark(directory).update(db);
      }
    }
    return before;
  }

  /** The mark may still be that of the manifest before. */
  @Test
  void aCutManifestIsRefusedWithoutItsMark() throws IOException {
    for (String key : List.of("a", "b")) {
      put(Space.LATEST, key, "1");
      put(Space.META, "applied", key);
      store.sync();
    }
    store.abandon();
    Files.delete(directory.resolve(ManifestMark.FILE));
    Path manifest = manifest();
    byte[] whole = Files.readAllBytes(manifest);

    for (int length = whole.length - 1; length >= 0; length -= 7) { // no record is shorter
      Files.write(manifest, Arrays.copyOf(whole, length));
      assertThatThrownBy(this::open, "cut to %s of %s bytes", length, whole.length)
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.kind()).isEqualTo(Kind.CORRUPT));
    }
    Files.write(manifest, whole);
    open();
    try (StoreView view = store.view()) {
      assertThat(rows(view, Space.LATEST, null)).containsExactly("a=1", "b=1");
    }
  }

  /** A power loss may tear an append, and RocksDB opens no manifest with a torn record. */
  @Test
  void aManifestIsReplacedInsteadOfAppendedTo() throws Exception {
    List<Path> manifests = new ArrayList<>(List.of(manifest()));
    for (int i = 0; i < 3; i++) {
      put(Space.LATEST, "a", Integer.toString(i));
      store.sync();
      manifests.add(manifest());
    }
    store.db().compactRange(store.family(Space.LATEST));
    manifests.add(manifest());

    assertThat(manifests).doesNotHaveDuplicates();
  }

  private Path manifest() throws IOException {
    return directory.resolve(Files.readString(directory.resolve("CURRENT")).strip());
  }

  @Test
  void aMissingCurrentIsNoNewStore() throws IOException {
    put(Space.LATEST, "a", "1");
    store.sync();
    store.abandon();
    Files.delete(directory.resolve("CURRENT"));
    assertThatThrownBy(this::open).hasMessageContaining("CURRENT is missing");
    assertThat(directory.resolve("CURRENT")).doesNotExist();
  }

  @Test
  void aCreationThatWasKilledIsRepeated() throws IOException {
    store.close();
    Files.delete(directory.resolve("CURRENT"));
    for (Path log : logs()) {
      Files.delete(log);
    }
    open();
    assertThat(manifest()).exists();

    put(Space.LATEST, "a", "1");
    store.sync();
    store.abandon();
    open();
    try (StoreView view = store.view()) {
      assertThat(get(view, Space.LATEST, "a")).isEqualTo("1");
    }
  }

  @Test
  void largeRowsTakeNoDirectMemory() {
    put(Space.LATEST, "k".repeat(ScratchPool.KEY_BYTES), "v".repeat(ScratchPool.VALUE_BYTES));
    String longKey = "l".repeat(ScratchPool.KEY_BYTES + 1);
    String longValue = "w".repeat(ScratchPool.VALUE_BYTES + 1);
    put(Space.LATEST, longKey, longValue + longValue);
    put(Space.LATEST, "m", longValue);
    try (StoreView view = store.view();
        StoreCursor cursor = view.cursor(Space.LATEST)) {
      assertThat(cursor.next() && cursor.key().isDirect() && cursor.value().isDirect()).isTrue();
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.key().isDirect() || cursor.value().isDirect()).isFalse();
      assertThat(text(cursor.key())).isEqualTo(longKey);
      assertThat(cursor.next()).isTrue();
      assertThat(text(cursor.value())).isEqualTo(longValue);
      assertThat(get(view, Space.LATEST, "m")).isEqualTo(longValue);
      assertThat(get(view, Space.LATEST, longKey + "absent")).isNull();
      for (int minBytes : new int[] {0, longValue.length()}) {
        assertThat(text(view.get(Space.LATEST, new byte[] {'m'}, minBytes))).isEqualTo(longValue);
        assertThat(view.get(Space.LATEST, new byte[] {'n'}, minBytes)).isNull();
      }
    }
  }

  @Test
  @Covers("S12")
  void failedBackgroundWriteStopsTheStore() throws Exception {
    put(Space.LATEST, "a", "1");
    store.sync();
    // Directories with the names of the next files make every flush fail.
    for (int number = 0; number < 400; number++) {
      Path inTheWay = directory.resolve(String.format(Locale.ROOT, "%06d.sst", number));
      if (!Files.exists(inTheWay)) {
        Files.createDirectory(inTheWay);
      }
    }
    put(Space.LATEST, "b", "2");
    assertThatThrownBy(store::sync).isInstanceOf(EngineException.class);
    assertThat(failures).hasSize(1);
    assertThatThrownBy(store::begin).isInstanceOf(EngineException.class);
    assertThat(durable).containsExactly(1L);
  }

  @Test
  @Tag("gate")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /dev/full")
  void aBackgroundCompactionWithoutSpaceIsAFullDisk() throws Exception {
    flushOverlappingFiles();
    for (int number = 0; number < 40; number++) {
      Path next = directory.resolve(String.format(Locale.ROOT, "%06d.sst", number));
      if (!Files.exists(next)) {
        Files.createSymbolicLink(next, Path.of("/dev/full"));
      }
    }

    EngineException failure = failureOfBackgroundCompaction();
    assertThat(failure.kind()).isEqualTo(Kind.FULL);
    // The page on troubleshooting and the benchmark know a full disk by these words.
    assertThat(failure).hasMessageContaining("No space left on device");
  }

  @Test
  @Tag("gate")
  void aDamagedBlockInABackgroundCompactionIsAProof() throws Exception {
    flushOverlappingFiles();
    try (RandomAccessFile file = new RandomAccessFile(largestTable().toFile(), "rw")) {
      file.writeBytes("damage");
    }

    assertThat(failureOfBackgroundCompaction().kind()).isEqualTo(Kind.CORRUPT);
  }

  @Test
  void aFailedCheckOfRocksDbsOwnWorkIsNoProof() {
    String text = "Compaction number of input keys does not match number of keys processed";
    RocksDBException failure =
        new RocksDBException(text, new Status(Status.Code.Corruption, Status.SubCode.None, text));

    assertThat(store.errors().ofWrite("cannot compact", failure).kind()).isEqualTo(Kind.IO);
  }

  private void flushOverlappingFiles() {
    for (int i = 0; i < 3; i++) {
      put(Space.LATEST, "a", Integer.toString(i));
      put(Space.LATEST, "z", Integer.toString(i));
      store.sync();
    }
  }

  private EngineException failureOfBackgroundCompaction() throws Exception {
    store
        .db()
        .setOptions(
            store.family(Space.LATEST),
            MutableColumnFamilyOptions.builder().setLevel0FileNumCompactionTrigger(2).build());
    EngineException failure = failures.poll(60, TimeUnit.SECONDS);
    assertThatThrownBy(store::begin).isSameAs(failure);
    return Objects.requireNonNull(failure);
  }

  private long sequence;

  private void put(Space space, String key, String value) {
    try (StoreTxn txn = store.begin()) {
      txn.put(space, key.getBytes(UTF_8), direct(value.getBytes(UTF_8)));
      txn.commit(++sequence);
    }
  }

  private Path largestTable() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.toString().endsWith(".sst"))
          .max((a, b) -> Long.compare(a.toFile().length(), b.toFile().length()))
          .orElseThrow();
    }
  }

  private static void assertClosed(Runnable use) {
    assertThatThrownBy(use::run)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.kind()).isEqualTo(Kind.CLOSED));
  }

  private static List<String> rows(StoreView view, Space space, @Nullable String to) {
    List<String> rows = new ArrayList<>();
    try (StoreCursor cursor = view.cursor(space, to == null ? null : to.getBytes(UTF_8))) {
      while (cursor.next()) {
        rows.add(text(cursor.key()) + "=" + text(cursor.value()));
      }
    }
    return rows;
  }

  private static @Nullable String get(StoreView view, Space space, String key) {
    return text(view.get(space, key.getBytes(UTF_8)));
  }

  private static @Nullable String text(@Nullable ByteBuffer buffer) {
    return buffer == null ? null : new String(bytes(buffer), UTF_8);
  }

  private static byte[] bytes(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }

  private static ByteBuffer direct(byte[] bytes) {
    return ByteBuffer.allocateDirect(bytes.length).put(bytes).flip();
  }

  @Test
  void openFilesFollowTheLimitOfTheProcess() {
    assertThat(RocksSettings.maxOpenFiles(1_024)).isEqualTo(128);
    assertThat(RocksSettings.maxOpenFiles(100)).as("what RocksDB takes anyway").isEqualTo(20);
    assertThat(RocksSettings.maxOpenFiles(1 << 20)).isEqualTo(16_384);
    assertThat(RocksSettings.maxOpenFiles(-1)).isEqualTo(16_384);
  }
}
