package io.mooring.testkit;

import java.io.IOException;
import java.util.Arrays;
import java.util.Locale;

/**
 * Measures what the kit costs a test, and what stays behind after many clusters. It must be the
 * first user of the kit in its JVM. docs/guides/testkit.md has the command.
 */
public final class KitBenchmark {

  private static final int RESETS = 100;
  private static final int KEYS = 20;

  /** The footprint is compared with that after so many clusters, when the code is loaded. */
  private static final int WARM_UP = 10;

  private KitBenchmark() {}

  /**
   * Prints the figures.
   *
   * @param arguments the number of clusters; 500 by default
   */
  public static void main(String[] arguments) throws IOException {
    int clusters = arguments.length == 0 ? 500 : Integer.parseInt(arguments[0]);
    firstMember();
    long[] starts = new long[clusters];
    long[] closes = new long[clusters];
    Footprint warm = null;
    for (int i = 0; i < clusters; i++) {
      long beginNs = System.nanoTime();
      try (MooringCluster cluster = MooringCluster.start(3)) {
        starts[i] = System.nanoTime() - beginNs;
        Gateway.put(cluster.clientUrls().get(i % 3), "key", "value");
        beginNs = System.nanoTime();
      }
      closes[i] = System.nanoTime() - beginNs;
      if (i + 1 == Math.min(WARM_UP, clusters)) {
        warm = Footprint.whenIdle();
      }
    }
    print("start(3)", starts);
    print("close()", closes);
    System.out.printf("after %s clusters: %s%n", Math.min(WARM_UP, clusters), warm);
    System.out.printf("after %s clusters: %s%n", clusters, Footprint.whenIdle());
    resets();
  }

  private static void firstMember() throws IOException {
    long beginNs = System.nanoTime();
    try (MooringCluster cluster = MooringCluster.start(1)) {
      long startNs = System.nanoTime() - beginNs;
      Gateway.put(cluster.clientUrls().get(0), "key", "value");
      System.out.printf(
          Locale.ROOT,
          "first member: %.0f ms; with its first put %.0f ms%n",
          startNs / 1e6,
          (System.nanoTime() - beginNs) / 1e6);
    }
  }

  private static void resets() throws IOException {
    long[] resets = new long[RESETS];
    try (MooringCluster cluster = MooringCluster.start(3)) {
      for (int i = 0; i < RESETS; i++) {
        for (int key = 0; key < KEYS; key++) {
          Gateway.put(cluster.clientUrls().get(key % 3), "key-" + key, "value");
        }
        long beginNs = System.nanoTime();
        cluster.reset();
        resets[i] = System.nanoTime() - beginNs;
      }
      print("reset() of " + KEYS + " keys", resets);
      Footprint running = Footprint.now();
      System.out.printf(
          Locale.ROOT,
          "three members: %.1f MB of heap, %.1f MB of direct memory, %d threads%n",
          running.heap() / 1e6,
          running.direct() / 1e6,
          running.threads().size());
    }
  }

  private static void print(String what, long[] timesNs) {
    long[] sorted = timesNs.clone();
    Arrays.sort(sorted);
    System.out.printf(
        Locale.ROOT,
        "%s: first %.1f ms, median %.1f ms, 99th percentile %.1f ms, longest %.1f ms%n",
        what,
        timesNs[0] / 1e6,
        sorted[sorted.length / 2] / 1e6,
        sorted[(sorted.length - 1) * 99 / 100] / 1e6,
        sorted[sorted.length - 1] / 1e6);
  }
}
