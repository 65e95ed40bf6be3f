package io.mooring.fuzz;

import io.mooring.api.testing.Seed;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.TestReporter;

/**
 * Gives a decoder one damaged input after another. A build does this for a moment, and by hand it
 * can take any time:
 *
 * <pre>
 *   mvn -Dfast -pl node -am -Dtest='*FuzzTest' -Dfuzz.seconds=600 -Dseeds=new \
 *     -Dsurefire.failIfNoSpecifiedTests=false test
 * </pre>
 *
 * <p>Each round has its own seed, one above the last. A failure names the first seed of the rounds
 * that may have caused it, and {@code -Dfuzz.seed=} begins there again.
 */
public final class Fuzzer {

  private static final long DURATION_NS =
      Integer.getInteger("fuzz.seconds", 0) > 0
          ? TimeUnit.SECONDS.toNanos(Integer.getInteger("fuzz.seconds"))
          : TimeUnit.MILLISECONDS.toNanos(400);

  /** Rounds between two checks, unless that takes longer than {@link #BATCH_NS}. */
  private static final int BATCH = 100;

  /** Rounds between two checks on the slowest machine. */
  private static final int MIN_ROUNDS = 20;

  private static final long BATCH_NS = TimeUnit.SECONDS.toNanos(1);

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
  public static void run(TestReporter reporter, String decoder, Round round) {
    run(reporter, decoder, round, () -> {});
  }

  /**
   * Runs rounds until the time is over.
   *
   * @param decoder what gets the input, for reports
   * @param check runs after each batch of rounds
   */
  public static void run(TestReporter reporter, String decoder, Round round, Check check) {
    long begin = Seed.of("fuzz.seed");
    // A repetition must reach the last round of the batch that failed, however slow it is.
    int minRounds = Long.getLong("fuzz.seed") == null ? MIN_ROUNDS : BATCH;
    long endNs = System.nanoTime() + DURATION_NS;
    long seed = begin;
    while (seed - begin < minRounds || System.nanoTime() < endNs) {
      long first = seed;
      long checkNs = Math.min(endNs, System.nanoTime() + BATCH_NS);
      try {
        do {
          round.run(new Mutator(seed++));
        } while (seed - first < minRounds || seed - first < BATCH && System.nanoTime() < checkNs);
        check.run();
      } catch (Exception | AssertionError | StackOverflowError defect) {
        throw new AssertionError(
            "%s: repeat with -Dfuzz.seed=%d, up to %d: %s"
                .formatted(decoder, first, seed - 1, defect),
            defect);
      }
    }
    reporter.publishEntry("fuzzed " + decoder, (seed - begin) + " rounds from seed " + begin);
  }
}
