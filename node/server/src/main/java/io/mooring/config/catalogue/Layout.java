package io.mooring.config.catalogue;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The formats in which frameworks store an instance in a key. */
public enum Layout {
  MOORING,
  KRATOS,
  GO_MICRO,
  KITEX,
  HERTZ,
  DUBBO,
  SKYDNS,
  GO_ZERO,
  /** etcd's own gRPC resolver for Go, the package {@code naming/endpoints}. */
  GRPC;

  private final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');

  /** Returns the name used in settings and in the JSON API, such as {@code go-zero}. */
  public String text() {
    return text;
  }

  /** Returns the layout whose {@link #text} matches, or null. */
  public static @Nullable Layout named(String text) {
    for (Layout layout : values()) {
      if (layout.text.equals(text)) {
        return layout;
      }
    }
    return null;
  }
}
