package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DiskWatchdogTest {

  private static final long TICK_NS = 100_000_000;

  private final List<String> warnings = new ArrayList<>();
  private final DiskWatchdog watchdog = new DiskWatchdog(TICK_NS, warnings::add);

  private List<String> write(int ticks, long transferee) {
    warnings.clear();
    for (int i = 1; i <= ticks; i++) {
      watchdog.tick(i, i >= 20 ? transferee : 0);
    }
    watchdog.tick(0, 0);
    return List.copyOf(warnings);
  }

  @Test
  void doesNotWarnOfOrdinaryWrites() {
    assertThat(write(9, 0)).isEmpty();
  }

  @Test
  void warnsWhileADiskHangs() {
    assertThat(write(250, 0xab))
        .containsExactly(
            "disk stalled: a Raft log write has been pending for 1000 ms",
            "disk stalled: a Raft log write has been pending for 2000 ms; transferring leadership"
                + " to member ab",
            "disk stalled: a Raft log write has been pending for 11000 ms",
            "disk stalled: a Raft log write has been pending for 21000 ms",
            "slow disk: a Raft log write took 25000 ms; 1 took longer than 1000 ms since the last"
                + " warning");
  }

  @Test
  void summarizesSlowWritesInsteadOfWarningOfEach() {
    int lines = 0;
    for (int i = 0; i < 100; i++) { // two minutes
      lines += write(12, 0).size();
    }
    assertThat(lines).isBetween(20, 26);
  }
}
