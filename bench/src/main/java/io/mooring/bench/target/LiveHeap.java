package io.mooring.bench.target;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures the heap of another JVM with the JDK's {@code jcmd}. */
public final class LiveHeap {

  private static final Pattern TOTAL = Pattern.compile("(?m)^Total +[0-9]+ +([0-9]+)$");

  private LiveHeap() {}

  /**
   * Returns the total size of the objects that survive a full GC.
   *
   * @param warnings receives the cause if {@code jcmd} fails or is missing, as in a JRE; the result
   *     is then NaN
   */
  public static double bytes(long pid, Set<String> warnings) {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    String output;
    try {
      Process process =
          new ProcessBuilder(jcmd.toString(), Long.toString(pid), "GC.class_histogram")
              .redirectErrorStream(true)
              .start();
      output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      output = String.valueOf(e.getMessage());
    }
    Matcher total = TOTAL.matcher(output);
    if (total.find()) {
      return Double.parseDouble(total.group(1));
    }
    warnings.add(
        "Could not measure the heap: " + String.join(" ", output.lines().limit(2).toList()));
    return Double.NaN;
  }
}
