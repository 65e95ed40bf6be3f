package io.mooring.api.storage.ordered;

import io.mooring.api.os.OperatingSystem;
import io.mooring.api.storage.EngineException;

/** Explains to an operator why a store's native library failed to load. */
public final class NativeLoadFailure {

  private NativeLoadFailure() {}

  /**
   * Returns the exception to throw, which has a one-line message.
   *
   * @param engine the engine's name
   * @param thrown the exception thrown by the library's Java binding
   */
  public static EngineException of(String engine, Throwable thrown) {
    Throwable root = thrown;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String message =
        ("storage engine %s cannot load its native library on %s/%s (%s). It requires Linux or"
                + " macOS on x86-64 or AArch64, or Windows on x86-64; musl-based systems also need"
                + " libstdc++. It also requires a writable directory that is not mounted noexec:"
                + " set one with the JVM option -Djava.io.tmpdir=DIR (in MOORING_JAVA_OPTS for the"
                + " launcher). The memory engine has none of these requirements")
            .formatted(
                engine,
                OperatingSystem.NAME,
                System.getProperty("os.arch"),
                root.toString().lines().findFirst().orElse(""));
    return new EngineException(EngineException.Kind.IO, message, thrown);
  }
}
