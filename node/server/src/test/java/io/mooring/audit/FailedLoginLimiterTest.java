package io.mooring.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailedLoginLimiterTest {

  @Test
  void eachMinuteHasABoundedNumberOfLinesAndCountsTheRest(@TempDir Path directory)
      throws IOException {
    Path log = directory.resolve("audit.log");
    SimScheduler sim = new SimScheduler(1);
    SimScheduler.SimLoop loop = sim.loop("client");
    try (AuditFile file = AuditFile.open(log, new MemoryAccount(1 << 20), () -> 0, "audit")) {
      FailedLoginLimiter logins = new FailedLoginLimiter(file);
      for (int beyond : new int[] {500, 0, 7}) {
        IntStream failures = IntStream.range(0, Limits.AUDIT_FAILED_LOGINS + beyond);
        assertThat(failures.filter(any -> logins.admit(loop)).count())
            .isEqualTo(Limits.AUDIT_FAILED_LOGINS);
        sim.advance(2 * FailedLoginLimiter.WINDOW_NS);
      }
    }
    assertThat(Files.readAllLines(log))
        .extracting(line -> new JsonObject(line).getInteger("omitted"))
        .containsExactly(500, 7);
  }
}
