package io.mooring.bench.support;

import java.util.Locale;

/** Formats numbers alike on every machine. */
public final class Text {

  private Text() {}

  @SuppressWarnings("AnnotateFormatMethod") // the annotation is no dependency of this module
  public static String format(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
