package io.mooring.testkit.internal.bridge;

import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * One event in a cluster's log.
 *
 * @param source a member's name, or {@link #KIT}
 * @param message the message, including any stack trace
 */
public record LogLine(Instant time, String source, String level, String message) {

  /** The source of the lines that record what the test did to the cluster. */
  public static final String KIT = "kit";

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT);

  /** Formats the line for display, including the line separator. */
  public String text() {
    String at = TIME.format(LocalTime.ofInstant(time, ZoneId.systemDefault()));
    return String.format("%s %-3s %-5s %s%n", at, source, level, message);
  }
}
