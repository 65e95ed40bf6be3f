package io.mooring.eventloop;

/**
 * Stops the member after a bug or a storage failure. In production, it logs the failure and exits
 * the process. In tests, it records the failure and the member stays down. Thread-safe; only the
 * first call has any effect.
 */
@FunctionalInterface
public interface FatalHandler {

  /**
   * Stops the member.
   *
   * @param where the name of the thread or component, for the server log
   * @param cause the failure
   */
  void fatal(String where, Throwable cause);
}
