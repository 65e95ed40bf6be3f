package io.mooring.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.mooring.api.error.EtcdException;
import io.mooring.api.testing.Seed;
import java.lang.management.ManagementFactory;
import java.util.Random;

/** Compares what a parser allocates with a bound. That includes garbage, so it keeps less. */
public final class Allocation {
  /** For buffers and exceptions, whatever the input. */
  private static final int FIXED_BYTES = 64 << 10;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private Allocation() {}

  /** Runs a parser, which may refuse its input, and must not fail in another way. */
  public static void assertAtMost(long maxBytes, String input, Runnable parser) {
    long bytes = Long.MAX_VALUE;
    // A run may also load classes.
    for (int run = 0; run < 3 && bytes > maxBytes + FIXED_BYTES; run++) {
      long before = THREADS.getCurrentThreadAllocatedBytes();
      try {
        parser.run();
      } catch (EtcdException refusal) {
        assertThat(refusal.error().text()).isNotBlank();
      }
      bytes = THREADS.getCurrentThreadAllocatedBytes() - before;
    }
    assertThat(bytes).as("allocated for %.200s", input).isLessThanOrEqualTo(maxBytes + FIXED_BYTES);
  }

  /** Returns the seeded source of the inputs. */
  public static Random random() {
    return new Random(Seed.of("allocation.seed"));
  }

  /** Repeats a part to 32 to 64 KiB. Each # in it becomes another name. */
  public static String repeat(String part) {
    Random random = random();
    int length = random.nextInt(32 << 10, 64 << 10);
    StringBuilder text = new StringBuilder();
    while (text.length() < length) {
      text.append(part.replace("#", "n" + Integer.toString(random.nextInt(1 << 20), 36)));
    }
    return text.toString();
  }
}
