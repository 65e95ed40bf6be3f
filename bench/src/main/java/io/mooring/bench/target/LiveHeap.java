package io.mooring.bench.target;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures the heap of another JVM with the JDK's {@code jcmd}. */
public final class LiveHeap {

  private static final Pattern TOTAL = Pattern.compile("(?m)^Total +[0-9]+ +([0-9]+)$");

  private LiveHeap() {}

  /**
   * Returns the bytes of all objects that are left after a full collection.
   *
   * @throws IOException if there is no {@code jcmd}, as in a JRE, or it fails
   */
  public static long bytes(long pid) throws IOException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Process process =
        new ProcessBuilder(jcmd.toString(), Long.toString(pid), "GC.class_histogram")
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    Matcher total = TOTAL.matcher(output);
    if (!total.find()) {
      throw new IOException("jcmd: " + String.join(" ", output.lines().limit(2).toList()));
    }
    return Long.parseLong(total.group(1));
  }
}
