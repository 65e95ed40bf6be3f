package io.mooring.member;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.member.Machines.Machine;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A bit flips in a value of the engine {@code memory}. It spreads nowhere, and a restart ends it.
 */
@Tag("gate")
class FlippedValueTest {

  private static final String KEY = "key";

  @TempDir Path directory;
  private Machines machines;
  private Machine a;
  private byte[] right;

  @BeforeEach
  void prepare() {
    machines = new Machines(directory, "http");
    machines.flag("storage-engine", "memory");
    a = machines.add("a");
  }

  @AfterEach
  void stop() {
    machines.close();
  }

  @Test
  void theDailyPassFindsIt() {
    flipAfterFounding(a);

    a.core().store().scrubber().verifySoon();

    assertEndsAndStartsWithTheRightValue();
  }

  @Test
  void noCheckpointTakesIt() {
    flipAfterFounding(a);

    assertThatThrownBy(a.core().apply().view().engine()::sync)
        .hasMessageContaining("corrupted in memory");

    assertEndsAndStartsWithTheRightValue();
  }

  @Test
  void noRepairTakesIt() throws Exception {
    Machine b = machines.add("b");
    b.flags.put("storage-engine", "lmdb");
    flipAfterFounding(a, b);
    b.damageStore();

    b.start();

    assertEndsAndStartsWithTheRightValue();
    b.awaitServing();
    assertThat(value(b)).isEqualTo(right);
  }

  private void flipAfterFounding(Machine... founders) {
    machines.list(founders);
    Machines.serve(founders);
    a.put(KEY, 100);
    right = value(a).clone();
    value(a)[0] ^= 1;
  }

  private void assertEndsAndStartsWithTheRightValue() {
    assertThat(a.awaitEnd()).contains("corrupted in memory");
    assertThat(a.dataDir.resolve("member/FORMAT")).content().doesNotContain("damage");
    Machines.serve(a);
    assertThat(a.keys()).contains(KEY);
    assertThat(value(a)).isEqualTo(right);
  }

  /** The engine {@code memory} returns its own array. */
  private static byte[] value(Machine machine) {
    try (Snapshot snapshot = machine.core().apply().view().engine().snapshot()) {
      Version version = snapshot.get(KEY.getBytes(UTF_8), Long.MAX_VALUE, true);
      return Objects.requireNonNull(Objects.requireNonNull(version).payload());
    }
  }
}
