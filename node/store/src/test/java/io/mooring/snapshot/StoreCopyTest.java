package io.mooring.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.tck.Seeds;
import io.mooring.api.storage.transfer.TransferSource;
import io.mooring.machine.Commands;
import io.mooring.machine.Effects;
import io.mooring.machine.Machine;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.storage.lmdb.LmdbEngineProvider;
import io.mooring.verify.StoreVerifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A store is copied while it changes and is compacted. */
@Tag("gate")
class StoreCopyTest {

  @TempDir Path directory;

  private final PinRegistry pins = new PinRegistry();

  private MvccEngine open(String layout) throws IOException {
    Path files = Files.createTempDirectory(directory, layout);
    return new LmdbEngineProvider()
        .open(
            EngineConfig.of(files, fault -> {}, pins).withOptions(Map.of("value-layout", layout)));
  }

  private StoreCopy copy(MvccEngine from, MvccEngine to) {
    StandbySpace ample = new StandbySpace(() -> 1L << 40, () -> 0, () -> 0);
    return new StoreCopy(from, to, directory, ample, pins, () -> 0);
  }

  private static void apply(MvccEngine engine, List<Command> commands) {
    Machine machine = Machine.restore(engine);
    WriteBatch batch = engine.begin();
    for (Command command : commands) {
      machine.apply(
          batch, machine.appliedIndex() + 1, 1, command, Effects.NONE, InlineReadBudget.of(false));
    }
    machine.commit(batch);
  }

  private static List<Command> changes(Random random, int count, MvccEngine of) {
    return Stream.generate(() -> change(random, of.state().revision())).limit(count).toList();
  }

  private static Command change(Random random, long revision) {
    long lease = 1 + random.nextInt(20);
    String key = "k" + random.nextInt(1_000);
    return switch (random.nextInt(30)) {
      case 0 -> Commands.compact(revision - random.nextInt(300));
      case 1 -> Commands.deletePrefix("k" + random.nextInt(10, 100));
      case 2 ->
          Command.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease)).build();
      case 3, 4 -> Commands.grant(lease, 60);
      case 5, 6 -> Commands.delete(key);
      case 7, 8, 9 -> Commands.put(key, new byte[10], lease);
      default -> Commands.put(key, new byte[random.nextInt(20_000)], 0);
    };
  }

  private static void assertEqual(MvccEngine copy, MvccEngine original) throws IOException {
    StoreVerifier.verify(copy);
    assertThat(TransferSource.of(copy, 1 << 18).read(chunk -> {}))
        .isEqualTo(TransferSource.of(original, 1 << 18).read(chunk -> {}));
  }

  private static void compactAll(MvccEngine engine) {
    apply(
        engine, List.of(Commands.put("last", ""), Commands.compact(engine.state().revision() + 1)));
    engine.defragment();
    while (engine.maintain()) {}
  }

  @ParameterizedTest
  @CsvSource({"inline,inline", "separate,separate", "separate,inline", "inline,separate"})
  void theCopyEqualsTheStoreAndGoesOnLikeIt(String fromLayout, String toLayout) {
    Seeds.run(
        20,
        random -> {
          try (MvccEngine from = open(fromLayout);
              MvccEngine to = open(toLayout)) {
            for (int batches = 1 + random.nextInt(4); batches > 0; batches--) {
              apply(from, changes(random, 500, from));
            }
            from.sync();
            try (StoreCopy copy = copy(from, to)) {
              do {
                apply(from, changes(random, random.nextInt(40), from));
              } while (copy.step());
              apply(from, changes(random, random.nextInt(40), from));
              copy.finish();
            }
            assertThat(pins.count()).isZero();
            assertEqual(to, from);

            List<Command> later = changes(random, 300, from);
            for (MvccEngine engine : List.of(from, to)) {
              apply(engine, later);
              compactAll(engine);
            }
            assertEqual(to, from);
            assertThat(to.state()).as("with the size for the quota").isEqualTo(from.state());
          }
        });
  }

  private static void writeAllKeys(MvccEngine engine) {
    apply(
        engine,
        IntStream.range(0, 5_000)
            .mapToObj(i -> Commands.put("k" + i * 7_919 % 5_000, new byte[850], 0))
            .toList());
    compactAll(engine);
  }

  @Test
  void theCopyDoesNotOutgrowTheStoreUnderTheSameWrites() throws IOException {
    try (MvccEngine from = open("separate");
        MvccEngine to = open("separate")) {
      writeAllKeys(from);
      writeAllKeys(from);
      try (StoreCopy copy = copy(from, to)) {
        while (copy.step()) {}
        copy.finish();
      }
      assertThat(to.stats().diskBytes()).isLessThan(from.stats().diskBytes() * 6 / 10);
      writeAllKeys(to);
      assertThat(to.stats().diskBytes()).isLessThan(from.stats().diskBytes() * 11 / 10);
    }
  }

  private static void putSmallKeys(MvccEngine engine, int count) {
    for (int first = 0; first < count; first += 10_000) {
      apply(
          engine,
          IntStream.range(first, first + 10_000)
              .mapToObj(i -> Commands.put("k" + i, new byte[8], 0))
              .toList());
    }
  }

  @Test
  void aCopyNeedsLittleMoreSpaceThanItsFinalSize() throws IOException {
    try (MvccEngine from = open("auto");
        MvccEngine to = open("auto")) {
      putSmallKeys(from, 100_000);
      compactAll(from);
      long diskBytes = from.stats().diskBytesInUse() * 3 / 2;
      StandbySpace space =
          new StandbySpace(() -> diskBytes - to.stats().diskBytes(), () -> 0, () -> 0);
      try (StoreCopy copy = new StoreCopy(from, to, directory, space, pins, () -> 0)) {
        while (copy.step()) {}
        copy.finish();
      }
      assertEqual(to, from);
    }
  }

  @Test
  void aCopyWhosePinIsBrokenEnds() throws IOException {
    try (MvccEngine from = open("auto");
        MvccEngine to = open("auto");
        StoreCopy copy = copy(from, to)) {
      pins.breakBelow(Long.MAX_VALUE);
      assertThatThrownBy(copy::step).hasMessageContaining("new writes needed the space");
    }
  }
}
