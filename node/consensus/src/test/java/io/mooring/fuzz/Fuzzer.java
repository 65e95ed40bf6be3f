package io.mooring.fuzz;

import io.mooring.api.testing.Seed;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.TestReporter;

/**
 * Gives a decoder one damaged input after another. A build runs a fixed number of rounds from a
 * fixed seed, so that a commit passes or fails by itself; {@code -Dfuzz.factor} multiplies that
 * number. By hand it can run for a time instead, which is that of each decoder:
 *
 * <pre>
 *   mvn -pl node -am -Dtest='*FuzzTest' -Dfuzz.seconds=600 -Dseeds=new test
 * </pre>
 *
 * <p>Each round has its own seed, one above the last. A failure names the first seed of the rounds
 * that may have caused it, and {@code -Dfuzz.seed=} begins there again.
 */
public final class Fuzzer {

  private static final long FACTOR = Long.getLong("fuzz.factor", 1);
  private static final long DURATION_NS = TimeUnit.SECONDS.toNanos(Long.getLong("fuzz.seconds", 0));

  /** Rounds between two checks. */
  private static final int BATCH = 100;

  private Fuzzer() {}

  /** Makes one damaged input and passes it to the decoder; throws if that reveals a defect. */
  @FunctionalInterface
  public interface Round {
    void run(Mutator mutator) throws Exception;
  }

  /** Checks that earlier rounds did no harm. */
  @FunctionalInterface
  public interface Check {
    void run() throws Exception;
  }

  /** Runs rounds for a decoder whose defects all show at once. */
  public static void run(TestReporter reporter, String decoder, int rounds, Round round) {
    run(reporter, decoder, rounds, round, () -> {});
  }

  /**
   * Runs rounds.
   *
   * @param decoder what gets the input, for reports
   * @param rounds as many as take about 0.3 s
   * @param check runs after each batch of rounds
   */
  public static void run(
      TestReporter reporter, String decoder, int rounds, Round round, Check check) {
    long begin = Seed.of("fuzz.seed");
    // A repetition must reach the last round of the batch that failed.
    long minRounds = Math.max(rounds * FACTOR, Long.getLong("fuzz.seed") == null ? 1 : BATCH);
    long endNs = System.nanoTime() + DURATION_NS;
    long seed = begin;
    while (seed - begin < minRounds || endNs - System.nanoTime() > 0) {
      long first = seed;
      long batch = DURATION_NS > 0 ? BATCH : Math.min(BATCH, minRounds - (seed - begin));
      try {
        while (seed - first < batch) {
          round.run(new Mutator(seed++));
        }
        check.run();
      } catch (Exception | AssertionError | StackOverflowError defect) {
        throw new AssertionError(
            "%s: repeat with -Dfuzz.seed=%s, up to %s: %s"
                .formatted(decoder, first, seed - 1, defect),
            defect);
      }
    }
    reporter.publishEntry("fuzzed " + decoder, (seed - begin) + " rounds from seed " + begin);
  }
}
