package io.mooring.it.day;

import static io.mooring.it.day.Condition.LEARNER;
import static io.mooring.it.day.Condition.LOW_FILE_LIMIT;
import static io.mooring.it.day.Condition.MUTUAL_TLS;
import static io.mooring.it.day.Condition.NO_HTTP_API;
import static io.mooring.it.day.Condition.NO_NEW_CONNECTIONS;
import static io.mooring.it.day.Condition.OUTBOUND_FIREWALL;
import static io.mooring.it.day.Condition.READ_REPLICA;
import static io.mooring.it.day.Condition.REMOTE_REGION;
import static io.mooring.it.day.Condition.SLOW_LINK;
import static io.mooring.it.day.Condition.SMALL_HEAP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.mooring.api.testing.Volume;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs every {@link Step} under the supported {@link Condition}s. The gate combines conditions into
 * two runs, and the long run adds one for each condition. To choose the runs, pass, for example,
 * {@code -Dconditions=SLOW_LINK+MUTUAL_TLS,LEARNER}.
 *
 * <p>Each step checks its own results. This class then checks the traffic between the members, and
 * that nothing waited for a timeout. Neither check depends on the machine's speed: the clients'
 * timeouts are longer than {@link Day#STEP_LIMIT}, so waiting for one fails the step, and the
 * members' timeouts leave a trace that {@link Timeouts} finds.
 */
@Tag("gate")
@Tag("conditions")
@EnabledOnOs(value = OS.LINUX, disabledReason = "finds the owner of a socket in /proc")
class OrdinaryDayIT {

  private static final List<List<Condition>> COMBINED =
      List.of(
          List.of(
              SLOW_LINK,
              OUTBOUND_FIREWALL,
              MUTUAL_TLS,
              LEARNER,
              READ_REPLICA,
              REMOTE_REGION,
              LOW_FILE_LIMIT),
          List.of(NO_NEW_CONNECTIONS, NO_HTTP_API, SMALL_HEAP));

  /** The second of the gate's runs, with a read replica. */
  private static final List<Condition> RESTRICTED_REPLICA =
      List.of(NO_NEW_CONNECTIONS, NO_HTTP_API, SMALL_HEAP, READ_REPLICA);

  /** Covers a step's small requests and its handshakes. */
  private static final long STEP_BYTES = 100_000;

  /** Covers the heartbeats and pings of one follower or learner, with the overhead of TLS. */
  private static final long IDLE_BYTES_PER_SECOND = 4_000;

  static Stream<List<Condition>> conditions() {
    String chosen = System.getProperty("conditions");
    if (chosen != null) {
      return Stream.of(chosen.split(",", -1))
          .map(run -> Stream.of(run.split("\\+", -1)).map(Condition::valueOf).toList());
    }
    return Volume.isShort()
        ? COMBINED.stream()
        : Stream.of(
                COMBINED.stream(),
                Stream.of(RESTRICTED_REPLICA),
                Stream.of(Condition.values()).map(List::of))
            .flatMap(runs -> runs);
  }

  @ParameterizedTest
  @MethodSource("conditions")
  void everyStepWorks(List<Condition> conditions, @TempDir Path temp, TestReporter reporter) {
    try (Day day = new Day(temp, conditions)) {
      day.start();
      assertAll(
          conditions.toString(),
          Stream.of(Step.values()).map(step -> () -> check(day, step, reporter)));
    }
  }

  private static void check(Day day, Step step, TestReporter reporter) {
    long startNs = System.nanoTime();
    long bytesBefore = day.net().passedBytes();
    long expectedBefore = day.expectedBytes();
    Timeouts timeouts = new Timeouts(day);
    assertAll(
        step.name(),
        () -> assertTimeoutPreemptively(Day.STEP_LIMIT, () -> step.run(day)),
        () -> {
          long elapsedMs = Duration.ofNanos(System.nanoTime() - startNs).toMillis();
          long bytes = day.net().passedBytes() - bytesBefore;
          long payload = day.expectedBytes() - expectedBefore;
          long idle = (day.processes().size() - 1) * IDLE_BYTES_PER_SECOND * elapsedMs / 1_000;
          long budget = payload * 11 / 10 + STEP_BYTES + idle;
          reporter.publishEntry(
              step.name(), "%s ms, %s of %s bytes".formatted(elapsedMs, bytes, budget));
          assertThat(bytes).as("bytes between members").isLessThanOrEqualTo(budget);
        },
        () -> {
          if (!step.causesTimeouts(day)) {
            assertThat(timeouts.traces()).as("timeouts").isEmpty();
          }
        });
  }
}
