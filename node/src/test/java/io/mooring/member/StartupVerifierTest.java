package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.testing.Covers;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.storage.memory.MemoryEngineProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a large store is verified before it serves. A start without a stop is a killed process. */
@Covers("S22")
class StartupVerifierTest {

  private static final long LARGE = StartupVerifier.SMALL_STORE_BYTES + 1;

  @TempDir private Path root;

  /** Ends a start as soon as it answers probes for a verification. */
  private static final class VerifyingException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  @Test
  void killsAreNoReasonUntilTheyKeepEveryVerificationFromEnding() throws IOException {
    for (int run = 0; run < CrashDetector.MAX_UNVERIFIED_RUNS; run++) {
      assertThat(verifiesLargeStore()).isFalse();
    }
    assertThat(verifiesLargeStore()).isTrue();
    new CrashDetector(root).recordVerified();
    assertThat(verifiesLargeStore()).isFalse();
  }

  @Test
  void cleanStopsAreNoReason() throws IOException {
    for (int run = 0; run <= CrashDetector.MAX_UNVERIFIED_RUNS; run++) {
      open(LARGE).recordCleanShutdown();
    }
    assertThat(verifiesLargeStore()).isFalse();
  }

  @Test
  void onlyACrashReportOfTheLastRunIsAReason() throws IOException {
    Files.writeString(root.resolve("RUNNING"), "0 0 " + root + "\n");
    Path report = Files.createFile(root.resolve("hs_err_pid0.log"));
    new StartupVerifier(root, () -> false).recordCleanShutdown(); // a start that has failed early
    assertThat(verifiesLargeStore()).isTrue();
    Files.setLastModifiedTime(report, FileTime.fromMillis(1_000));
    assertThat(verifiesLargeStore()).isFalse();
  }

  @Test
  void aRequestLastsUntilAVerificationHasEnded() throws IOException {
    StartupVerifier.requestVerification(root);
    assertThat(verifiesLargeStore()).isTrue();
    assertThat(verifiesLargeStore()).isTrue();
    open(0);
    assertThat(verifiesLargeStore()).isFalse();
  }

  private boolean verifiesLargeStore() throws IOException {
    try {
      open(LARGE);
      return false;
    } catch (VerifyingException expected) {
      return true;
    }
  }

  private StartupVerifier open(long fileBytes) throws IOException {
    Path files = Files.createDirectories(root.resolve("engine"));
    StartupVerifier start = new StartupVerifier(root, () -> false);
    start
        .open(
            new ConfiguredEngine(new MemoryEngineProvider(), Map.of(), false),
            EngineConfig.of(files, cause -> {}, new PinRegistry()),
            fileBytes,
            probes -> {
              throw new VerifyingException();
            })
        .close();
    return start;
  }
}
