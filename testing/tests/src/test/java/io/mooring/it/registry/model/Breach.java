package io.mooring.it.registry.model;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/** A guarantee of the registry is broken. The message begins with its id. */
@SuppressWarnings("AnnotateFormatMethod") // the project does not depend on that annotation
final class Breach extends AssertionError {

  /** Shorter than any TTL of the model. */
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  /** A run with a planted bug names the breach that it expects, and waits less for that one. */
  private static final Pattern EXPECTED =
      Pattern.compile(System.getProperty("registry.expected", "^$"));

  private static final Duration PATIENCE_IF_EXPECTED = Duration.ofSeconds(4);
  private static final long POLL_NS = Duration.ofMillis(25).toNanos();

  private final boolean mayPass;

  private Breach(boolean mayPass, String message) {
    super(message);
    this.mayPass = mayPass;
  }

  /** Returns a breach that no waiting can undo. */
  static Breach of(String guarantee, String format, Object... arguments) {
    return new Breach(false, guarantee + ": " + format.formatted(arguments));
  }

  /** Returns a breach that only counts if it lasts; see {@link #eventually}. */
  static Breach ifLasting(String guarantee, String format, Object... arguments) {
    return new Breach(true, guarantee + ": " + format.formatted(arguments));
  }

  /** Repeats a check until it passes, or its breach has lasted. */
  static void eventually(Runnable check) {
    long beginNs = System.nanoTime();
    while (true) {
      try {
        check.run();
        return;
      } catch (Breach breach) {
        long waitedNs = System.nanoTime() - beginNs;
        boolean expected = EXPECTED.matcher(breach.getMessage()).find();
        if (!breach.mayPass || waitedNs > (expected ? PATIENCE_IF_EXPECTED : PATIENCE).toNanos()) {
          throw breach;
        }
        LockSupport.parkNanos(POLL_NS + waitedNs / 10);
      }
    }
  }
}
