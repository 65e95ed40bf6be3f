package io.mooring.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.testing.Covers;
import io.mooring.machine.hash.StateHash;
import io.mooring.machine.mvcc.RequestValidation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The state hash is equal for equal histories, and different for all others. */
class StateHashTest {

  private static final List<String> ENGINES = List.of("memory", "lmdb", "rocksdb");

  /** Commands that change every kind of replicated state. */
  private static final List<String> HISTORY =
      List.of(
          "found 5=http://p5 6=http://p6",
          "publish 5 five http://c5",
          "grant 1 60",
          "grant 2 600",
          "put a 1 lease=1",
          "put a 2 lease=2",
          "put b 1",
          "put c 1",
          "delete c",
          "checkpoint 1 2=300",
          "add 7 http://p7 learner=1",
          "alarm activate nospace 6",
          "compact 4");

  @TempDir Path scratch;

  private final List<MachineFixture> opened = new ArrayList<>();

  @AfterEach
  void close() {
    opened.forEach(MachineFixture::close);
  }

  private MachineFixture open(String engine) {
    Path directory = scratch.resolve("engine-" + opened.size());
    try {
      Files.createDirectory(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    EngineProvider provider =
        ServiceLoader.load(EngineProvider.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(one -> one.name().equals(engine))
            .findFirst()
            .orElseThrow();
    MachineFixture fixture = new MachineFixture(directory, provider);
    fixture.effects.wantsPrevious = false;
    opened.add(fixture);
    return fixture;
  }

  private MachineFixture played(List<String> lines) {
    MachineFixture fixture = open("memory");
    lines.forEach(line -> fixture.apply(ScriptParser.command(line)));
    return fixture;
  }

  private long hashOf(List<String> lines) {
    return played(lines).machine.stateHash();
  }

  private static void assertSumsMatchContent(MachineFixture fixture, String what) {
    try (Snapshot snapshot = fixture.engine.snapshot()) {
      StateHash restored = StateHash.restore(snapshot);
      assertThat(restored.sums()).as(what).isEqualTo(StateHash.computeSums(snapshot));
    }
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2, 3, 4})
  @Covers({"P25", "M15", "S15"})
  void equalHistoriesHaveEqualHashesOnAllEngines(long seed) {
    RandomCommands commands = new RandomCommands(seed);
    SplittableRandom random = new SplittableRandom(~seed);
    List<MachineFixture> members = ENGINES.stream().map(this::open).toList();
    MachineFixture first = members.get(0);
    for (String line : HISTORY.subList(0, 4)) {
      members.forEach(member -> member.apply(ScriptParser.command(line)));
    }
    for (int i = 0; i < 300; i++) {
      commands.seen(first.machine.revision());
      Command command = commands.command(1);
      if ((command.hasPut() && RequestValidation.put(command.getPut()) != null)
          || (command.hasTxn() && RequestValidation.txn(command.getTxn(), 128) != null)) {
        continue;
      }
      for (MachineFixture member : members) {
        member.applyInOpenBatch(command);
        if (random.nextInt(15) == 0) {
          member.restart();
        }
        if (random.nextInt(30) == 0) {
          member.commit();
          while (member.engine.maintain()) {
            // Each member removes compacted revisions at another time.
          }
        }
        assertThat(member.machine.stateHash())
            .as("seed %d step %d %s %s", seed, i, member.engine.name(), command)
            .isEqualTo(first.machine.stateHash());
      }
    }
    for (MachineFixture member : members) {
      member.commit();
      assertSumsMatchContent(member, "seed " + seed + " " + member.engine.name());
    }
  }

  /** Every single difference in the history changes the hash. */
  @Test
  @Covers("M15")
  void everySingleDifferenceChangesTheHash() {
    long hash = hashOf(HISTORY);
    assertThat(hashOf(HISTORY)).isEqualTo(hash);
    List<List<String>> others = new ArrayList<>();
    for (int i = 1; i < HISTORY.size(); i++) {
      List<String> without = new ArrayList<>(HISTORY);
      without.remove(i);
      others.add(without);
    }
    String[][] changes = {
      {"put b 1", "put b 2"},
      {"put b 1", "put bb 1"},
      {"put a 2 lease=2", "put a 2 lease=1"},
      {"put a 2 lease=2", "put a 2"},
      {"grant 1 60", "grant 1 61"},
      {"grant 1 60", "grant 3 60"},
      {"checkpoint 1 2=300", "checkpoint 1 2=299"},
      {"found 5=http://p5 6=http://p6", "found 5=http://p5 6=http://q6"},
      {"publish 5 five http://c5", "publish 5 five http://d5"},
      {"publish 5 five http://c5", "publish 6 five http://c5"},
      {"add 7 http://p7 learner=1", "add 7 http://p7"},
      {"add 7 http://p7 learner=1", "add 8 http://p7 learner=1"},
      {"alarm activate nospace 6", "alarm activate nospace 5"},
      {"compact 4", "compact 3"},
    };
    for (String[] change : changes) {
      List<String> changed = new ArrayList<>(HISTORY);
      changed.replaceAll(line -> line.equals(change[0]) ? change[1] : line);
      others.add(changed);
    }
    List<Long> hashes = new ArrayList<>(List.of(hash));
    for (List<String> other : others) {
      long its = hashOf(other);
      assertThat(hashes).as("%s", other).doesNotContain(its);
      hashes.add(its);
    }
  }

  /** The hash still shows a value that was overwritten, and the id of a removed member. */
  @Test
  void pastDifferencesRemainVisible() {
    List<String> one = List.of("put a 1", "put a 3", "delete a", "compact 4");
    List<String> other = List.of("put a 2", "put a 3", "delete a", "compact 4");
    assertThat(hashOf(one)).isNotEqualTo(hashOf(other));
    List<String> removed = List.of("found 1=u 2=v 3=w", "remove 3");
    List<String> never = List.of("found 1=u 2=v");
    assertThat(hashOf(removed)).isNotEqualTo(hashOf(never));
  }

  /**
   * Members with different versions compare hashes, so a change of the function needs a new version
   * number.
   */
  @Test
  void theHashFunctionIsPinned() {
    assertThat(StateHash.HASH_VERSION).isEqualTo(2);
    assertThat(Long.toHexString(hashOf(HISTORY))).isEqualTo("99376cad53ed507b");
  }

  @Test
  void refusedCommandsAndMaintenanceDoNotChangeTheHash() {
    MachineFixture fixture = played(HISTORY);
    long hash = fixture.machine.stateHash();
    for (String line :
        List.of(
            "put a 1 lease=9", "delete zz", "compact 2", "grant 1 60", "remove 9", "revoke 8")) {
      fixture.apply(ScriptParser.command(line));
    }
    fixture.restart();
    while (fixture.engine.maintain()) {
      // Removing compacted revisions does not change the hash.
    }
    assertThat(fixture.machine.stateHash()).isEqualTo(hash);
    assertSumsMatchContent(fixture, "after upkeep");
  }

  private static void applyUpToNextCheckpoint(MachineFixture fixture) {
    do {
      fixture.applyInOpenBatch(ScriptParser.command("put k v"));
    } while (fixture.machine.appliedIndex() % StateHash.CHECKPOINT_INTERVAL_ENTRIES != 0);
    fixture.commit();
  }

  private static Command check(StateHash.Checkpoint checkpoint) {
    return ScriptParser.command(
        "check " + checkpoint.index() + " " + Long.toHexString(checkpoint.hash()));
  }

  @Test
  @Covers("P24")
  void checkpointsShowADivergenceAlsoAfterARestart() {
    MachineFixture leader = open("memory");
    MachineFixture good = open("lmdb");
    MachineFixture bad = open("rocksdb");
    for (MachineFixture member : List.of(leader, good, bad)) {
      member.apply(ScriptParser.command(member == bad ? "put a 2" : "put a 1"));
      applyUpToNextCheckpoint(member);
    }
    StateHash.Checkpoint checkpoint = leader.view().hashCheckpoint();
    assertThat(checkpoint.index()).isEqualTo(StateHash.CHECKPOINT_INTERVAL_ENTRIES);
    good.restart();
    bad.restart();
    assertThat(good.view().hashCheckpoint()).isEqualTo(checkpoint);
    assertThat(bad.view().hashCheckpoint().index()).isEqualTo(checkpoint.index());
    assertThat(bad.view().hashCheckpoint()).isNotEqualTo(checkpoint);

    long before = good.machine.stateHash();
    assertThat(good.apply(check(bad.view().hashCheckpoint())).rejection()).isNull();
    assertThat(good.machine.stateHash()).isEqualTo(before);
  }

  @Test
  void moreCheckpointsAreRememberedThanStored() {
    MachineFixture fixture = open("memory");
    assertThat(fixture.view().hashCheckpoint()).isEqualTo(StateHash.Checkpoint.NONE);
    for (int i = 0; i < 18; i++) {
      applyUpToNextCheckpoint(fixture);
    }
    List<StateHash.Checkpoint> remembered = fixture.view().checkpoints();
    assertThat(remembered).hasSize(18);

    fixture.restart();

    assertThat(fixture.view().checkpoints()).isEqualTo(remembered.subList(2, 18));
  }
}
