package io.mooring.machine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Peek;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.mooring.machine.mvcc.DeleteTarget;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.RangeTombstoneEngine;
import io.mooring.machine.mvcc.RequestValidation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A preview over a {@link RangeTombstoneEngine} cannot be told from a machine that has deleted the
 * keys one by one, however far the base engine has followed it.
 */
@Covers({"O10", "P25", "L1"})
class LargeDeletePreviewTest {

  private static final int COMMANDS = Volume.of(600, 2_500);
  private static final byte[] FIRST_KEY = {0};

  @TempDir Path directory;

  static Stream<Arguments> enginesAndSeeds() {
    return ServiceLoader.load(EngineProvider.class).stream()
        .map(ServiceLoader.Provider::get)
        .flatMap(engine ->
            LongStream.range(0, Volume.of(1, 3))
                .mapToObj(n -> Arguments.of(engine.name(), n, engine)));
  }

  @ParameterizedTest(name = "{0}, seed {1}")
  @MethodSource("enginesAndSeeds")
  void outcomesAndReadsAreThoseOfTheRealDelete(String name, long seed, EngineProvider provider)
      throws IOException {
    RandomCommands commands = new RandomCommands(seed);
    int previews = 0;
    try (MachineFixture plain = new MachineFixture(Files.createDirectory(directory.resolve("a")));
        MachineFixture real =
            new MachineFixture(Files.createDirectory(directory.resolve("b")), provider)) {
      while (plain.machine.appliedIndex() < COMMANDS) {
        Command command = next(commands, plain);
        if (large(command, real.machine, real.engine).isEmpty()) {
          plain.apply(command);
          real.apply(command);
        } else {
          previews++;
          preview(commands, command, plain, real);
        }
        assertThat(real.machine.stateHash()).isEqualTo(plain.machine.stateHash());
      }
    }
    assertThat(previews).isGreaterThan(Volume.of(2, 10));
  }

  private static List<DeleteTarget> large(Command command, Machine machine, MvccEngine engine) {
    try (Snapshot newest = engine.snapshot()) {
      return machine.largeDeletes(command, newest, 1);
    }
  }

  /** Goes on with a preview, which the real machine follows at random until it has caught up. */
  private static void preview(
      RandomCommands commands, Command delete, MachineFixture plain, MachineFixture real) {
    RangeTombstoneEngine engine = new RangeTombstoneEngine(real.engine);
    Machine preview = real.machine.preview(engine);
    hide(delete, preview, engine, plain);
    ArrayDeque<Command> behind = new ArrayDeque<>(List.of(delete));
    SplittableRandom random = commands.random();
    for (int batches = random.nextInt(20); batches > 0; batches--) {
      compareReads(commands, engine, plain.engine);
      for (int i = random.nextInt(3); i > 0; i--) {
        Command command = next(commands, plain);
        hide(command, preview, engine, plain);
        behind.add(command);
      }
      WriteBatch batch = engine.begin();
      for (int i = random.nextInt(4); i >= 0; i--) {
        Command command = next(commands, plain);
        long index = preview.appliedIndex() + 1;
        Outcome outcome =
            preview.apply(batch, index, 1, command, Effects.NONE, InlineReadBudget.unlimited());
        assertThat(outcome).as("entry %d: %s", index, command).isEqualTo(plain.apply(command));
        behind.add(command);
      }
      preview.commit(batch);
      while (!behind.isEmpty() && random.nextInt(5) < 3) {
        real.apply(behind.remove());
        real.engine.maintain();
      }
    }
    while (!behind.isEmpty()) {
      compareReads(commands, engine, plain.engine);
      real.apply(behind.remove());
    }
    compareReads(commands, engine, plain.engine);
    assertThat(engine.stats().openSnapshots()).isZero();
  }

  /** Applies a command with a range tombstone for each of its ranges and leases. */
  private static void hide(
      Command command, Machine preview, RangeTombstoneEngine engine, MachineFixture plain) {
    long revision = preview.revision();
    RangeTombstoneEngine.Batch batch = engine.begin(large(command, preview, engine));
    long index = preview.appliedIndex() + 1;
    Outcome outcome =
        preview.apply(batch, index, 1, command, Effects.NONE, InlineReadBudget.unlimited());
    preview.commit(batch);
    Outcome expected = plain.apply(command);
    assertThat(outcome.revision())
        .as("entry %d: %s", index, command)
        .isEqualTo(expected.revision());
    assertThat(outcome.rejection()).isEqualTo(expected.rejection());
    KeyRange unlisted = batch.changedRange();
    if (unlisted == null || command.hasLeaseRevoke()) {
      assertThat(outcome).isEqualTo(expected);
    }
    if (unlisted != null) {
      try (Snapshot after = plain.engine.snapshot();
          ChangeCursor changes = after.changes(revision + 1, expected.revision())) {
        while (changes.next()) {
          assertThat(unlisted.contains(ByteString.copyFrom(changes.key()).toByteArray())).isTrue();
        }
      }
    }
  }

  private static Command next(RandomCommands commands, MachineFixture plain) {
    commands.seen(plain.machine.revision());
    while (true) {
      Command command = commands.command(plain.term);
      if ((!command.hasPut() || RequestValidation.put(command.getPut()) == null)
          && (!command.hasTxn() || RequestValidation.txn(command.getTxn(), 128) == null)) {
        return command;
      }
    }
  }

  private static void compareReads(RandomCommands commands, MvccEngine preview, MvccEngine plain) {
    try (Snapshot actual = preview.snapshot();
        Snapshot expected = plain.snapshot()) {
      long newest = expected.state().revision();
      long oldest = Math.max(newest - 15, Math.max(1, expected.state().compactRevision()));
      assertThat(preview.state().revision()).isEqualTo(newest);
      assertThat(tables(actual)).isEqualTo(tables(expected));
      for (long at = oldest; at <= newest; at++) {
        var request = commands.range();
        KeyRange keys = KeyRange.of(request.getKey(), request.getRangeEnd());
        Revision from = new Revision(at, commands.random().nextInt(3));
        long toMain = commands.random().nextLong(at, newest + 2);
        assertThat(reads(actual, keys, from, toMain))
            .as("at %d of %d", at, newest)
            .isEqualTo(reads(expected, keys, from, toMain));
        Peek peek = preview.peek(keys.from(), at);
        if (peek.known()) {
          assertThat(text(peek.version())).isEqualTo(text(expected.get(keys.from(), at, true)));
        }
      }
    }
  }

  private static List<String> reads(Snapshot snapshot, KeyRange keys, Revision from, long toMain) {
    long at = from.main();
    List<String> lines = new ArrayList<>();
    lines.add(text(snapshot.get(keys.from(), at, true)));
    for (KeyRange range : List.of(keys, new KeyRange(FIRST_KEY, null, false))) {
      lines.add("count " + snapshot.count(range.from(), range.to(), at));
      try (VersionCursor versions = snapshot.range(range.from(), range.to(), at)) {
        while (versions.next()) {
          lines.add(place(versions) + " " + hex(versions.payload()));
        }
      }
    }
    try (ChangeCursor changes = snapshot.changes(from, toMain)) {
      while (changes.next()) {
        lines.add(place(changes) + (changes.tombstone() ? " deleted" : hex(changes.payload())));
      }
    }
    return lines;
  }

  private static List<String> tables(Snapshot snapshot) {
    List<String> lines = new ArrayList<>();
    for (Table table : List.of(Table.LEASE, Table.LEASE_KEY)) {
      try (TableCursor rows = snapshot.tableScan(table, new byte[0], null)) {
        while (rows.next()) {
          assertThat(snapshot.tableGet(table, rows.key())).isEqualTo(rows.value());
          lines.add(table + hex(ByteBuffer.wrap(rows.key())) + hex(ByteBuffer.wrap(rows.value())));
        }
      }
    }
    return lines;
  }

  private static String place(VersionCursor at) {
    return at.modRevision() + "." + at.modSub() + " " + hex(at.key());
  }

  private static String text(@Nullable Version version) {
    return version == null
        ? "absent"
        : hex(ByteBuffer.wrap(Objects.requireNonNull(version.payload())));
  }

  private static String hex(ByteBuffer bytes) {
    return HexFormat.of().formatHex(ByteString.copyFrom(bytes).toByteArray());
  }
}
