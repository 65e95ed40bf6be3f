package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mooring.MemberBuilder;
import io.mooring.MemberException;
import io.mooring.MooringMember;
import io.mooring.api.os.FileOps;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.mooring.client.Delete;
import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Txn;
import io.mooring.client.TxnResult;
import io.mooring.client.Watch;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.Engines;
import io.mooring.testing.FileDamage;
import io.mooring.testing.MetricsPage;
import io.mooring.verify.StoreCorruption;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Damages the files of a single member with 5,000 keys. The member runs in this JVM, which a crash
 * in native code would end. {@code -Ddamage.seeds=250} makes 1,000 trials of a start.
 *
 * <p>After each corruption of the store or Raft log, the member must either fail to start or return
 * only correct results.
 */
@Tag("gate")
@Tag("full")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "each copy of LMDB's file would take 1 GiB")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SingleMemberDamageTest {

  private static final int SEEDS = Integer.getInteger("damage.seeds", Volume.of(4, 10));
  private static final int KEYS = 5_000;
  private static final int TXN_KEYS = 100;
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** The third of the four rounds of writes begins after it. */
  private static final long COMPACTED = 1 + 2 * (KEYS / TXN_KEYS + 1);

  /** A cleanly stopped member, its files at the stop before, and all that it answers. */
  private record Template(Path sound, Path older, List<Object> answers) {}

  @TempDir private static Path directory;
  private final Map<String, Template> templates = new HashMap<>();

  @ParameterizedTest
  @CsvSource({"lmdb, engine-1", "rocksdb, engine-1", "memory, engine-1", "lmdb, log"})
  @Covers("S22")
  void aStoppedMemberAnswersRightlyOrDoesNotStart(String engine, String folder) throws IOException {
    Template template = template(engine);
    Path part = Path.of("member", folder);
    // The memory engine can fall back on its previous checkpoint and the Raft log.
    boolean recovers = engine.equals("memory");
    int refused = 0;
    int seed = 0;
    // Which pages are free depends on timing, so the first seeds may all miss the data.
    for (; seed < SEEDS || (!recovers && refused == 0 && seed < 10 * SEEDS); seed++) {
      Path data = copy(template.sound);
      String damage =
          new FileDamage(data.resolve(part), template.older.resolve(part), seed).inflict();
      try (MooringMember member = member(data, engine).start();
          MooringClient client = connect(member)) {
        assertThat(answers(client).equals(template.answers))
            .as("seed %s: %s", seed, damage)
            .isTrue();
        client.blocking().execute(Delete.prefix("/jobs/1"));
      } catch (MemberException e) {
        assertThat(e.getMessage()).as("seed %s: %s", seed, damage).contains("marked as corrupted");
        refused++;
      }
    }
    System.out.printf("%s, %s: %s refused, %s harmless%n", engine, folder, refused, seed - refused);
    assertThat(refused == 0).isEqualTo(recovers);
  }

  /** Any other failure would leave a member of a cluster down, without a repair. */
  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "rocksdb", "memory"})
  void eachRefusalOfAStoreIsAProofOfDamage(String engine) throws IOException {
    Template template = template(engine);
    Path part = Path.of("member", "engine-1");
    ConfiguredEngine configured =
        new ConfiguredEngine(Engines.find().provider(engine), Map.of(), false);
    List<String> others = new ArrayList<>();
    for (int seed = 0; seed < 4 * SEEDS; seed++) {
      Path files = copy(template.sound.resolve(part));
      String damage = new FileDamage(files, template.older.resolve(part), seed).inflict();
      try {
        configured
            .openVerified(EngineConfig.of(files, cause -> {}, new PinRegistry()), () -> {})
            .close();
      } catch (RuntimeException e) {
        if (StoreCorruption.findInCauses(e) == null) {
          others.add("seed %s: %s: %s".formatted(seed, damage, e));
        }
      }
    }
    assertThat(others).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "rocksdb", "memory"})
  @Covers("S24")
  void aBackupOfADamagedStoreFailsAndStopsTheMember(String engine) throws IOException {
    Path data = copy(template(engine).sound);
    CompletableFuture<MemberException> fatal = new CompletableFuture<>();
    try (MooringMember member = member(data, engine).onFatal(fatal::complete).start();
        MooringClient client = connect(member);
        Stream<Path> files = Files.list(data.resolve("member/engine-1"))) {
      for (Path file : files.toList()) {
        if (file.endsWith("data.mdb")) {
          loseLastRows(file, false);
        } else if (file.toString().matches(".*\\.(sst|snapshot)")) {
          try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.allocate(40), 20);
          }
        }
      }
      Path backup = directory.resolve("backup.db");
      CompletableFuture<Long> saved = client.cluster().saveSnapshot(backup, Duration.ofSeconds(5));
      assertThat(fatal)
          .succeedsWithin(PATIENCE)
          .matches(e -> StoreCorruption.findInCauses(e) != null);
      assertThat(saved).failsWithin(PATIENCE);
      assertThat(backup).doesNotExist();
    }
  }

  /**
   * A page whose header has lost rows is found by the engine, and an older page by the revisions.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Covers("S24")
  void aWatchStopsTheMemberRatherThanSkipLostRows(boolean wellFormed) throws IOException {
    Path data = copy(template("lmdb").sound);
    CompletableFuture<MemberException> fatal = new CompletableFuture<>();
    try (MooringMember member = member(data, "lmdb").onFatal(fatal::complete).start();
        MooringClient client = connect(member)) {
      // Otherwise a commit could reuse a free page while the test overwrites its old header.
      int port = member.clientUrls().getFirst().getPort();
      await().until(() -> MetricsPage.of(port).total("mooring_engine_backlog_entries") == 0);
      loseLastRows(data.resolve("member/engine-1/data.mdb"), wellFormed);
      CompletableFuture<List<Object>> events = events(client, COMPACTED + 1);
      assertThat(fatal)
          .succeedsWithin(PATIENCE)
          .asString()
          .contains(wellFormed ? "history continues" : "lost or misplaced rows");
      assertThat(events.isDone() && !events.isCompletedExceptionally()).isFalse();
    }
  }

  @Test
  @Covers("S24")
  void aDamagedStoreIsNotConverted() throws IOException {
    Path data = copy(template("lmdb").sound);
    loseLastRows(data.resolve("member/engine-1/data.mdb"), true);
    assertThatThrownBy(() -> member(data, "memory").start())
        .hasMessageContaining("rows instead of");
    assertThat(data.resolve("member/engine-2")).doesNotExist();
  }

  /**
   * Takes the last row from each leaf whose keys are revisions; the rows of these were appended.
   */
  private static void loseLastRows(Path file, boolean wellFormed) throws IOException {
    ByteBuffer all = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.nativeOrder());
    int pageBytes = all.getInt(40);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      for (int at = 0; at < all.limit(); at += pageBytes) {
        ByteBuffer page = all.slice(at, pageBytes).order(ByteOrder.nativeOrder());
        int lower = page.getChar(12);
        boolean leaf = page.getLong(0) == at / pageBytes && page.getChar(10) == 2 && lower > 30;
        if (leaf
            && page.getInt(page.getChar(16) + 8) == 0
            && page.getChar(lower - 2) == page.getChar(14)) {
          page.putChar(12, (char) (lower - 2));
          if (wellFormed) {
            IntStream nodes = IntStream.range(8, lower / 2 - 1).map(i -> page.getChar(2 * i));
            page.putChar(14, (char) nodes.min().orElseThrow());
          }
          channel.write(page.limit(16), at);
        }
      }
    }
  }

  private Template template(String engine) throws IOException {
    Template known = templates.get(engine);
    if (known != null) {
      return known;
    }
    Template made =
        new Template(
            directory.resolve(engine), directory.resolve(engine + "-older"), new ArrayList<>());
    for (int round = 0; round < 4; round++) {
      if (round == 3) {
        FileDamage.copy(made.sound, made.older);
      }
      try (MooringMember member = member(made.sound, engine).start();
          MooringClient client = connect(member)) {
        long revision = write(client, round);
        if (revision <= COMPACTED) {
          client.blocking().compact(revision);
        } else if (round == 3) {
          made.answers.addAll(answers(client));
        }
      }
    }
    templates.put(engine, made);
    return made;
  }

  /**
   * Writes most keys, some with a lease or a large value, and deletes a few. Returns the revision.
   */
  private static long write(MooringClient client, int round) {
    long lease = client.leases().grant(Duration.ofDays(1)).join().id();
    Random random = new Random(round);
    for (int first = 0; first < KEYS; first += TXN_KEYS) {
      List<Put> puts = new ArrayList<>();
      for (int i = first; i < first + TXN_KEYS; i++) {
        Put put =
            Put.of(key(i), Long.toHexString(random.nextLong()).repeat(i % 199 == 0 ? 400 : 5));
        if (round == 0 || random.nextBoolean()) {
          puts.add(i % 10 == 0 ? put.withLease(lease) : put);
        }
      }
      client.blocking().execute(Txn.of(puts.toArray(Put[]::new)));
    }
    return client.blocking().execute(Txn.of(Delete.prefix("/jobs/20" + round))).revision();
  }

  /** Lists and gets, now and in the past, all events, and the keys of all leases. */
  private static List<Object> answers(MooringClient client) {
    List<Object> answers = new ArrayList<>();
    long newest = client.blocking().execute(Get.key("none")).revision();
    for (long revision : new long[] {COMPACTED, newest}) {
      answers.add(client.blocking().execute(Get.prefix("/").atRevision(revision)).keyValues());
      for (int first = 0; first < KEYS; first += TXN_KEYS) {
        Get[] gets =
            IntStream.range(first, first + TXN_KEYS)
                .mapToObj(i -> Get.key(key(i)).atRevision(revision))
                .toArray(Get[]::new);
        TxnResult found = client.blocking().execute(Txn.of(gets));
        Stream.of(gets).forEach(get -> answers.add(found.result(get).keyValues()));
      }
    }
    answers.add(events(client, newest).orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join());
    for (long lease : client.leases().list().join().stream().sorted().toList()) {
      answers.add(client.leases().getWithKeys(lease).join().orElseThrow().keys());
    }
    return answers;
  }

  private static CompletableFuture<List<Object>> events(MooringClient client, long lastRevision) {
    CompletableFuture<List<Object>> all = new CompletableFuture<>();
    List<Object> events = new ArrayList<>();
    client.watch(
        Watch.prefix("/").fromRevision(COMPACTED + 1).withPrevious(),
        update -> {
          update
              .events()
              .forEach(it -> events.add(List.of(it.type(), it.keyValue(), it.previous())));
          if (update.revision() >= lastRevision) {
            all.complete(List.copyOf(events));
          }
        });
    return all;
  }

  private static String key(int number) {
    return "/jobs/" + number + (number % 500 == 7 ? "/long".repeat(250) : "");
  }

  private static Path copy(Path template) throws IOException {
    Path data = directory.resolve("trial");
    if (Files.exists(data)) {
      FileOps.deleteTree(data);
    }
    FileDamage.copy(template, data);
    return data;
  }

  private static MemberBuilder member(Path data, String engine) {
    return MooringMember.builder()
        .dataDir(data)
        .engine(engine)
        .clientUrls("http://127.0.0.1:0")
        .peerUrls("http://127.0.0.1:0")
        .flag("unsafe-no-fsync", "true");
  }

  private static MooringClient connect(MooringMember member) {
    return MooringClient.connect(member.clientUrls().get(0).toString());
  }
}
