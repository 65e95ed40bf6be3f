package io.mooring.testkit.internal.bridge;

import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * One event in the log of a cluster.
 *
 * @param source the name of a member, or {@link #KIT}
 * @param message includes the stack trace, if there is one
 */
public record LogLine(Instant time, String source, String level, String message) {

  /** The source of the lines that record what the test did to the cluster. */
  public static final String KIT = "kit";

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT);

  /** Returns the line as it is shown, with its line separator. */
  public String text() {
    String at = TIME.format(LocalTime.ofInstant(time, ZoneId.systemDefault()));
    return String.format("%s %-3s %-5s %s%n", at, source, level, message);
  }
}
