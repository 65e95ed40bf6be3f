package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.api.testing.Volume;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.MemberReads;
import io.mooring.it.cluster.Program;
import io.mooring.it.faults.DiskRecorder.Call;
import io.mooring.it.faults.DiskRecorder.Kind;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A single member is killed at each step of a write, and restarted, while a {@link DiskRecorder}
 * notes what it does to its files. Then a member starts on each of many {@link CrashImages} of that
 * run. It must serve exactly the keys of some revision, and not one below any that a client had
 * seen when the power failed.
 *
 * <p>{@code -Dimages=…} sets the number of images for each engine. {@code -Dhistory.seed=…} repeats
 * the random choices, but not the timing.
 *
 * <p>The recording covers about 6 MB of puts and compactions. It doesn't cover leases, {@code
 * --wal-dir}, a second power failure during recovery, or a log truncated close to the engine's
 * position. Flushes and compactions under load are covered only by {@code EnginePowerLossIT}, which
 * runs an engine without a member.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "its faults need Linux")
@Tag("gate")
@Tag("power-loss")
class PowerLossIT {

  private static final int IMAGES = Integer.getInteger("images", Volume.of(20, 500));
  private static final int WRITERS = 8;
  private static final int KEYS_OF_A_WRITER = 50;
  private static final int MAX_VALUE_BYTES = 1_000;

  /** Enough for the member to delete the first segment of its log during the test. */
  private static final int PUTS_PER_START = 1_000;

  /** A third of the images are from the few calls after a change to a directory. */
  private static final int CALLS_AFTER_A_CHANGE = 4;

  private static final int KILLED = 137;

  @TempDir Path temp;

  private final long seed = Seed.of("history.seed");
  private final Random random = new Random(seed);
  private final ExecutorService writers = Executors.newFixedThreadPool(WRITERS);

  /** The puts that clients know of, by revision. */
  private final NavigableMap<Long, SeenPut> seen = new ConcurrentSkipListMap<>();

  private DiskRecorder disk;

  /** A put, and the position of the journal by which a client knew of it. */
  private record SeenPut(ByteString key, ByteString value, long position) {}

  @BeforeEach
  void compile(TestReporter reporter) throws Exception {
    reporter.publishEntry("-Dhistory.seed=" + seed);
    disk = new DiskRecorder(temp);
  }

  @AfterEach
  void stop() {
    writers.shutdownNow();
  }

  /** {@code EnginePowerLossIT} covers the other engines in the short form. */
  static List<Arguments> enginesAndFiles() {
    return Volume.firstOrAll(
        List.of(
            Arguments.of("lmdb", "data.mdb"),
            Arguments.of("rocksdb", "*.sst"),
            Arguments.of("memory", "*")));
  }

  @ParameterizedTest
  @MethodSource("enginesAndFiles")
  @Covers({"F4", "F6", "P5"})
  void whatAClientHasSeenSurvives(String engine, String engineFiles, TestReporter reporter)
      throws Exception {
    Program program = Program.mooring(engine);
    for (String moment : List.of("before", "after")) {
      for (String call : List.of(moment + " write ", moment + " sync ")) {
        runUntilKilled(program, call + "*/log/*.seg", false);
        // Only LMDB writes all the time. A request to stop makes the other engines do it.
        runUntilKilled(program, call + "*/engine-*/" + engineFiles, !engine.equals("lmdb"));
      }
      runUntilKilled(program, moment + " write socket:*", false);
      runUntilStopped(program);
    }

    List<Call> calls = disk.calls();
    // With so little data the memory engine writes its file only at a stop, and keeps the log.
    if (!engine.equals("memory")) {
      assertThat(calls.stream().filter(call -> call.kind() == Kind.REMOVE))
          .as("the member has shortened its log")
          .anyMatch(call -> call.paths().get(0).toString().endsWith(".seg"));
    }
    assertThat(startOnImages(engine, calls, IMAGES, failure -> false)).isEmpty();
    reporter.publishEntry(
        engine, "%s puts, %s calls, %s images".formatted(seen.size(), calls.size(), IMAGES));
  }

  /** Shows that the images would reveal a member that answers without a sync. */
  @Test
  void putsAreLostWithoutTheirSyncs() throws Exception {
    runUntilStopped(Program.mooring("memory"));
    long firstPut = seen.firstEntry().getValue().position;
    List<Call> calls = new ArrayList<>(disk.calls());
    calls.removeIf(call -> call.kind() == Kind.SYNC && call.position() > firstPut);
    Predicate<String> lost = failure -> failure.contains("when the puts after revision");
    assertThat(startOnImages("memory", calls, 100, lost)).anyMatch(lost);
  }

  /** Lets a member work until it kills itself at a point of {@link DiskRecorder#killAt}. */
  private void runUntilKilled(Program program, String point, boolean stop) throws Exception {
    try (ServerProcess member = start(program)) {
      List<Future<?>> writing = keepWriting(member);
      disk.killAt(point);
      if (stop) {
        member.sigterm();
      }
      assertThat(member.awaitEnd()).as("%s: %s", point, member.output()).isEqualTo(KILLED);
      for (Future<?> writer : writing) {
        writer.get();
      }
      disk.cancelKill();
    }
  }

  private void runUntilStopped(Program program) throws Exception {
    try (ServerProcess member = start(program)) {
      List<Future<?>> writing = keepWriting(member);
      member.sigterm();
      assertThat(member.awaitEnd()).as(member.output()).isZero();
      for (Future<?> writer : writing) {
        writer.get();
      }
    }
    // The last puts may have been committed without an answer.
    try (ServerProcess member = start(program);
        RawClient client = new RawClient(member.clientPort())) {
      check(client);
      member.sigterm();
      assertThat(member.awaitEnd()).as(member.output()).isZero();
    }
  }

  private ServerProcess start(Program program) {
    int port = Tools.freePort();
    List<String> command = new ArrayList<>(disk.over(program).command());
    command.add("--data-dir=" + disk.root().resolve("data"));
    command.add("--listen-client-urls=" + ServerProcess.url(port));
    command.add("--advertise-client-urls=" + ServerProcess.url(port));
    command.add("--listen-peer-urls=" + ServerProcess.url(Tools.freePort()));
    return ServerProcess.run(command, Map.of(), port).whenReady("ready to serve client requests");
  }

  /**
   * Checks and compacts a member that has just started, and returns once it has answered many puts.
   *
   * @return the writers, which go on until their first error
   */
  private List<Future<?>> keepWriting(ServerProcess member) {
    try (RawClient client = new RawClient(member.clientPort())) {
      CompactionRequest compaction =
          CompactionRequest.newBuilder().setRevision(check(client)).build();
      client
          .call("etcdserverpb.KV/Compact", compaction, CompactionResponse.getDefaultInstance())
          .value();
    }
    int before = seen.size();
    List<Future<?>> writing = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      String prefix = i + "/";
      Random own = new Random(random.nextLong());
      writing.add(writers.submit(() -> write(member.clientPort(), prefix, own)));
    }
    await().until(() -> seen.size() >= before + PUTS_PER_START);
    return writing;
  }

  private void write(int port, String prefix, Random own) {
    try (RawClient client = new RawClient(port)) {
      while (true) {
        ByteString key = ByteString.copyFromUtf8(prefix + own.nextInt(KEYS_OF_A_WRITER));
        byte[] value = new byte[own.nextInt(MAX_VALUE_BYTES)];
        own.nextBytes(value);
        PutRequest put =
            PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(value)).build();
        Reply<PutResponse> reply =
            client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
        if (!reply.ok()) {
          return;
        }
        SeenPut answered = new SeenPut(key, put.getValue(), disk.position());
        assertThat(seen.put(reply.value().getHeader().getRevision(), answered)).isNull();
      }
    }
  }

  /**
   * Checks the recorded member after a start, and returns its revision. Each writer had at most one
   * put without an answer, so the keys show all of these that took effect.
   */
  private long check(RawClient client) {
    RangeResponse all = readAll(client);
    for (KeyValue stored : all.getKvsList()) {
      seen.putIfAbsent(
          stored.getModRevision(),
          new SeenPut(stored.getKey(), stored.getValue(), disk.position()));
    }
    assertComplete(all, disk.position());
    return all.getHeader().getRevision();
  }

  /**
   * Returns a description of each image on which the member did not start, or had wrong keys.
   *
   * @param enough a description after which no further image is tried
   */
  private List<String> startOnImages(
      String engine, List<Call> calls, int count, Predicate<String> enough) throws IOException {
    List<String> failures = new ArrayList<>();
    CrashImages images = new CrashImages(disk.root(), calls);
    Path image = temp.resolve("image");
    images.write(image, disk.position(), 1, random);
    assertSameFiles(image);
    List<Long> positions = calls.stream().map(Call::position).toList();
    for (int i = 0; i < count && failures.stream().noneMatch(enough); i++) {
      int index =
          switch (i % 3) {
            case 0 ->
                Math.min(
                    calls.size() - 1,
                    positions.indexOf(anyOf(images.changesOfNames()))
                        + random.nextInt(CALLS_AFTER_A_CHANGE));
            // By file, since the log's writes would hide the few of any other.
            case 1 -> positions.indexOf(anyOf(anyOf(images.tearableWrites())));
            default -> random.nextInt(calls.size());
          };
      long position = positions.get(index);
      delete(image);
      images.write(image, position, random.nextInt(4) / 4.0, random);
      List<Path> files = filesOf(image);
      try (TestNode member = TestNode.start(image.resolve("data"), engine);
          RawClient client = new RawClient(member.clientPort())) {
        assertComplete(readAll(client), position);
      } catch (RuntimeException | AssertionError e) {
        failures.add("call %s of %s, with %s: %s".formatted(index, calls.size(), files, e));
      }
    }
    return failures;
  }

  private <T> T anyOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static RangeResponse readAll(RawClient client) {
    return client
        .call(
            "etcdserverpb.KV/Range", MemberReads.all().build(), RangeResponse.getDefaultInstance())
        .value();
  }

  /** Asserts that a member has the keys of its revision, and all that was seen by a position. */
  private void assertComplete(RangeResponse all, long position) {
    long revision = all.getHeader().getRevision();
    assertThat(seen.tailMap(revision, false).values().stream().map(SeenPut::position))
        .as("when the puts after revision %d were seen", revision)
        .allMatch(seenAt -> seenAt > position);
    Map<ByteString, KeyValue> expected = new HashMap<>();
    seen.headMap(revision, true)
        .forEach((putAt, put) -> {
          KeyValue first = KeyValue.newBuilder().setKey(put.key).setCreateRevision(putAt).build();
          KeyValue old = expected.getOrDefault(put.key, first);
          expected.put(
              put.key,
              old.toBuilder()
                  .setValue(put.value)
                  .setModRevision(putAt)
                  .setVersion(old.getVersion() + 1)
                  .build());
        });
    assertThat(all.getKvsList()).as("keys at revision %d", revision).hasSize(expected.size());
    for (KeyValue stored : all.getKvsList()) {
      assertThat(stored).as("at revision %d", revision).isEqualTo(expected.get(stored.getKey()));
    }
  }

  /** The image in which nothing is lost shows whether the recorder has seen every call. */
  private void assertSameFiles(Path image) throws IOException {
    assertThat(filesOf(image)).isEqualTo(filesOf(disk.root()));
    for (Path file : filesOf(image)) {
      // LMDB maps its table of readers, and RocksDB prints its diagnostics through stdio.
      boolean unseen = file.getFileName().toString().matches("lock\\.mdb|LOG.*");
      if (!unseen && Files.isRegularFile(image.resolve(file))) {
        assertThat(Files.mismatch(image.resolve(file), disk.root().resolve(file)))
            .as("first difference in %s", file)
            .isEqualTo(-1);
      }
    }
  }

  private static List<Path> filesOf(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.map(directory::relativize).sorted(Comparator.reverseOrder()).toList();
    }
  }

  private static void delete(Path directory) throws IOException {
    for (Path file : filesOf(directory)) {
      Files.delete(directory.resolve(file));
    }
  }
}
