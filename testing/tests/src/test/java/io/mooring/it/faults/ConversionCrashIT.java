package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.os.FileOps;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.api.testing.Volume;
import io.mooring.it.Release;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.faults.DiskRecorder.Call;
import io.mooring.it.faults.DiskRecorder.Kind;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.testing.RandomHistory;
import io.mooring.testing.RawClient;
import io.mooring.testing.StoreContent;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A {@link DiskRecorder} notes what a member does to its files while it converts its store to
 * another engine. Then a member starts on {@link CrashImages} of that run: on what a kill and a
 * power failure leave at each step of the switch, and at random other moments. Each must serve the
 * whole store, with the old engine or the new one.
 *
 * <p>A tenth of {@code -Dimages=…} is the number of random moments for each direction.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "its faults need Linux")
class ConversionCrashIT {

  private static final int RANDOM_MOMENTS = Integer.getInteger("images", Volume.of(20, 500)) / 10;
  private static final int WRITES = 300;

  @TempDir Path temp;

  private final long seed = Seed.of("history.seed");
  private final Random random = new Random(seed);
  private DiskRecorder disk;
  private Path data;

  @BeforeEach
  void compile() throws Exception {
    disk = new DiskRecorder(temp);
    data = disk.root().resolve("data");
  }

  @Test
  @Tag("gate")
  @Covers({"F4", "F6", "R24"})
  void aCrashLeavesTheDataOfTheNewestReleaseWhole() throws IOException {
    convertAndCrash(Program.of(Release.NEWEST, temp, "lmdb"), "lmdb", "rocksdb");
  }

  @ParameterizedTest
  @CsvSource({
    "lmdb, rocksdb",
    "lmdb, memory",
    "rocksdb, lmdb",
    "rocksdb, memory",
    "memory, lmdb",
    "memory, rocksdb"
  })
  @Covers({"F4", "F6", "R24"})
  @Tag("power-loss")
  void aCrashLeavesOneWholeStore(String from, String to) throws IOException {
    convertAndCrash(Program.mooring(from), from, to);
  }

  @ParameterizedTest
  @CsvSource({"lmdb, rocksdb", "rocksdb, memory", "memory, lmdb"})
  @Tag("releases")
  void aCrashLeavesTheDataOfTheFirstReleaseWhole(String from, String to) throws IOException {
    convertAndCrash(Program.of(Release.FIRST_FORMAT, temp, from), from, to);
  }

  private void convertAndCrash(Program writer, String from, String to) throws IOException {
    try (ServerProcess member = start(writer);
        RawClient client = new RawClient(member.clientPort())) {
      new RandomHistory(client, seed).write(WRITES);
      member.sigterm();
      member.awaitEnd();
    }
    long began = disk.position();
    List<Call> calls = new ArrayList<>(disk.calls());
    calls.addAll(syncOfEverything(calls, began));
    Path image = temp.resolve("image");
    new CrashImages(disk.root(), calls).write(image, began, 1, random);
    StoreContent expected = serve(image, from);

    try (ServerProcess member = start(Program.mooring(to));
        RawClient client = new RawClient(member.clientPort())) {
      assertThat(member.output()).contains("converted the store from " + from + " to " + to);
      assertThat(StoreContent.of(client)).isEqualTo(expected);
      member.kill9();
    }
    List<Call> conversion = disk.calls().stream().filter(it -> it.position() > began).toList();
    calls.addAll(conversion);
    CrashImages images = new CrashImages(disk.root(), calls);

    Set<String> found = new HashSet<>();
    for (long position : moments(conversion)) {
      // A kill keeps every change, and a power failure any part of those that are not synced.
      for (double survival : List.of(1.0, random.nextInt(3) / 3.0)) {
        images.write(image, position, survival, random);
        found.add(MemberFolder.format(image.resolve("data")).engine());
        // Mostly the member goes on with what it finds. Its settings may also name either engine.
        int setting = random.nextInt(4);
        assertThat(serve(image, setting == 0 ? from : setting == 1 ? to : null))
            .as("-Dhistory.seed=%d, position %d, survival %.1f", seed, position, survival)
            .isEqualTo(expected);
      }
    }
    assertThat(found).containsExactlyInAnyOrder(from, to);
  }

  /** The conversion comes long after the earlier run, whose writes have all reached the disk. */
  private List<Call> syncOfEverything(List<Call> calls, long position) throws IOException {
    long root = (Long) Files.getAttribute(disk.root(), "unix:ino");
    LongStream created =
        calls.stream()
            .filter(call -> call.kind() == Kind.CREATE || call.kind() == Kind.MKDIR)
            .mapToLong(Call::inode);
    return LongStream.concat(LongStream.of(root), created)
        .mapToObj(inode -> new Call(position, Kind.SYNC, inode, position, new byte[0]))
        .toList();
  }

  /** Returns the position after each step of the switch, and some others. */
  private List<Long> moments(List<Call> conversion) {
    List<Long> moments = new ArrayList<>();
    for (Call call : conversion) {
      boolean isStep = Set.of(Kind.MKDIR, Kind.RENAME, Kind.REMOVE).contains(call.kind());
      if (isStep && call.paths().get(0).toString().matches(".*/data(/member)?/[^/]+")) {
        moments.add(call.position());
      }
    }
    for (int i = 0; i < RANDOM_MOMENTS; i++) {
      moments.add(conversion.get(random.nextInt(conversion.size())).position());
    }
    return moments;
  }

  /** Starts a member on an image, and deletes that afterwards. */
  private static StoreContent serve(Path image, String engine) throws IOException {
    try (TestNode member = TestNode.start(image.resolve("data"), engine);
        RawClient client = new RawClient(member.clientPort())) {
      assertThat(image.resolve("data/member").toFile().list())
          .filteredOn(name -> name.startsWith("engine-") || name.equals("INSTALL"))
          .hasSize(1);
      return StoreContent.of(client);
    } finally {
      FileOps.deleteTree(image);
    }
  }

  private ServerProcess start(Program program) {
    int port = Tools.freePort();
    List<String> command = new ArrayList<>(disk.over(program).command());
    command.add("--data-dir=" + data);
    command.add("--listen-client-urls=" + ServerProcess.url(port));
    command.add("--advertise-client-urls=" + ServerProcess.url(port));
    command.add("--listen-peer-urls=" + ServerProcess.url(Tools.freePort()));
    return ServerProcess.run(command, Map.of(), port).whenReady("ready to serve client requests");
  }
}
