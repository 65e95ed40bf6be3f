package io.mooring.it.faults;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.os.FileOps;
import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.FileCheck;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.api.testing.Volume;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.faults.DiskRecorder.Call;
import io.mooring.it.faults.DiskRecorder.Kind;
import io.mooring.member.datadir.Engines;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An engine alone commits without a pause, under limits so small that it flushes and compacts all
 * the time, which the member of {@link PowerLossIT} seldom does. Each of many {@link CrashImages}
 * of that run must open, with exactly the commits up to some index. That index must not be below
 * one that the engine had reported as durable: the member's log has only the later ones.
 *
 * <p>{@code -Dimages=…} sets the number of images for each engine, each with a seed of its own.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "its faults need Linux")
@Tag("gate")
@Tag("power-loss")
class EnginePowerLossIT {

  private static final int IMAGES = Integer.getInteger("images", Volume.of(60, 200));
  private static final int COMMITS = 8_000;
  private static final int KEYS = 100;
  private static final int VALUE_BYTES = 500;
  private static final int BACKLOG_BYTES = 128 << 10;

  /** Deletes the first key. RocksDB's family of tombstones gets a file, and then stays idle. */
  private static final int DELETE_INDEX = 2;

  private static final String STORE = "store";

  /** Gets each durable index, so that the journal has the reports in their place. */
  private static final String REPORTS = "reports";

  @TempDir Path temp;

  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "rocksdb", "memory"})
  @Covers({"F6", "P5"})
  void everyImageHasAPrefixOfTheCommits(String engine, TestReporter reporter) throws Exception {
    DiskRecorder disk = new DiskRecorder(temp);
    List<String> command = new ArrayList<>(ServerProcess.testClassCommand(Writer.class));
    command.addAll(List.of(engine, disk.root().toString()));
    Program program = disk.over(new Program(engine, command).withEnvironment("UNEVEN_SYNCS=1"));
    try (ServerProcess writer = ServerProcess.run(program.command(), Map.of(), 0)) {
      assertThat(writer.awaitEnd(300)).as(writer.output()).isZero();
    }
    List<Call> calls = disk.calls();
    NavigableMap<Long, Long> reports = reports(disk, calls);
    CrashImages images = new CrashImages(disk.root(), calls);
    List<List<Long>> situations = situations(calls, reports.firstKey());
    long firstSeed = Seed.of("history.seed");
    reporter.publishEntry("-Dhistory.seed=" + firstSeed);

    List<String> failures = new ArrayList<>();
    for (long seed = firstSeed; seed < firstSeed + IMAGES; seed++) {
      Random random = new Random(seed);
      List<Long> positions = situations.get(random.nextInt(situations.size()));
      long position = positions.get(random.nextInt(positions.size()));
      Path image = temp.resolve("image");
      images.write(image, position, random.nextInt(4) / 4.0, random);
      try {
        check(engine, image.resolve(STORE), reports.floorEntry(position).getValue());
      } catch (RuntimeException | AssertionError e) {
        failures.add("seed %s: %s".formatted(seed, e));
      }
      FileOps.deleteTree(image);
    }
    assertThat(failures).as("%s of %s images", failures.size(), IMAGES).isEmpty();
  }

  /**
   * Groups the positions by the kinds of files that have unsynced writes, and by whether a rename
   * has published something since the last file was created. Choosing a group first gives a rare
   * overlap, as of two logs, the same chance as the state that lasts longest.
   */
  private static List<List<Long>> situations(List<Call> calls, long firstPosition) {
    Map<Long, String> kinds = new HashMap<>();
    Map<Long, Long> unsynced = new HashMap<>();
    Map<String, List<Long>> groups = new TreeMap<>();
    boolean renamed = false;
    for (Call call : calls) {
      renamed = call.kind() == Kind.RENAME || (renamed && call.kind() != Kind.CREATE);
      switch (call.kind()) {
        case CREATE -> {
          kinds.put(
              call.inode(), call.paths().get(0).getFileName().toString().replaceAll("\\d", ""));
          unsynced.remove(call.inode());
        }
        case WRITE -> unsynced.put(call.inode(), call.position());
        case SYNC ->
            unsynced.computeIfPresent(call.inode(), (inode, at) -> at > call.number() ? at : null);
        default -> {}
      }
      if (call.position() >= firstPosition) {
        String situation =
            unsynced.keySet().stream().map(kinds::get).sorted().toList() + " " + renamed;
        groups.computeIfAbsent(situation, any -> new ArrayList<>()).add(call.position());
      }
    }
    return List.copyOf(groups.values());
  }

  /** Returns the durable index by the position of its report. */
  private static NavigableMap<Long, Long> reports(DiskRecorder disk, List<Call> calls)
      throws IOException {
    long inode = FileOps.inode(disk.root().resolve(REPORTS)).orElseThrow();
    NavigableMap<Long, Long> reports = new TreeMap<>();
    for (Call call : calls) {
      if (call.kind() == Kind.WRITE && call.inode() == inode) {
        reports.put(call.position(), ByteBuffer.wrap(call.bytes()).getLong());
      }
    }
    return reports;
  }

  /** A check must find what a start finds. */
  private static void check(String engine, Path store, long durableIndex) {
    EngineProvider provider = Engines.find().provider(engine);
    EngineConfig config = EngineConfig.of(store, failure -> {}, new PinRegistry());
    complete(provider.checkFiles(store));
    long checkedIndex;
    try (MvccEngine checked = provider.openReadOnly(config)) {
      checkedIndex = checked.state().appliedIndex();
    }
    try (MvccEngine opened = provider.open(config);
        Snapshot snapshot = opened.snapshot()) {
      complete(opened.checkFiles());
      assertThat(snapshot.state().appliedIndex())
          .isGreaterThanOrEqualTo(durableIndex)
          .isEqualTo(checkedIndex);
      assertContent(snapshot);
    }
  }

  private static void complete(FileCheck check) {
    while (check.step()) {
      // without a pause
    }
  }

  private static void assertContent(Snapshot snapshot) {
    long last = snapshot.state().appliedIndex();
    try (ChangeCursor changes = snapshot.changes(new Revision(0, 0), Long.MAX_VALUE)) {
      for (long index = 1; index <= last; index++) {
        assertThat(changes.next() ? changes.modRevision() : 0).as("history").isEqualTo(index + 1);
      }
      assertThat(changes.next()).isFalse();
    }
    for (long index = Math.max(DELETE_INDEX, last - KEYS) + 1; index <= last; index++) {
      Version newest = snapshot.get(key(index), Long.MAX_VALUE, true);
      assertThat(newest == null ? null : newest.payload()).isEqualTo(value(index));
    }
  }

  private static byte[] key(long index) {
    return (index <= DELETE_INDEX ? "gone" : "key" + index % KEYS).getBytes(UTF_8);
  }

  private static byte[] value(long index) {
    byte[] value = new byte[VALUE_BYTES];
    new Random(index).nextBytes(value);
    return value;
  }

  /** The recorded process. Its arguments are the engine and the recorded directory. */
  static final class Writer implements EngineListener {
    private final Path reports;

    private Writer(Path root) throws IOException {
      reports = Files.createFile(root.resolve(REPORTS));
    }

    public static void main(String[] arguments) throws IOException {
      Path root = Path.of(arguments[1]);
      Writer writer = new Writer(root);
      Path store = Files.createDirectory(root.resolve(STORE));
      EngineConfig config =
          new EngineConfig(store, writer, new PinRegistry(), 64 << 20, BACKLOG_BYTES, COMMITS);
      try (MvccEngine engine = Engines.find().provider(arguments[0]).open(config)) {
        FileOps.syncDirectory(store); // as the first start of a member does
        FileOps.syncDirectory(root);
        writer.durable(0);
        for (long index = 1; index <= COMMITS; index++) {
          commit(engine, index);
        }
      }
    }

    private static void commit(MvccEngine engine, long index) {
      WriteBatch batch = engine.begin();
      Revision at = new Revision(index + 1, 0);
      Version before = batch.latest(key(index), false);
      if (index == DELETE_INDEX) {
        batch.delete(at, key(index));
      } else if (before == null) {
        batch.put(at, key(index), at.main(), 1, 0, value(index));
      } else {
        batch.put(at, key(index), before.createRevision(), before.version() + 1, 0, value(index));
      }
      batch.commit(index, 1, at.main(), -1);
      if (index == DELETE_INDEX) {
        engine.defragment(); // merges the tombstone
      }
    }

    @Override
    public void durable(long appliedIndex) {
      byte[] report = ByteBuffer.allocate(Long.BYTES).putLong(appliedIndex).array();
      try {
        Files.write(reports, report, StandardOpenOption.APPEND);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void failed(EngineException cause) {
      throw cause;
    }
  }
}
