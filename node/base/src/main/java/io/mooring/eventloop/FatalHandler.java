package io.mooring.eventloop;

/**
 * Ends the member after a defect or a storage fault. In production it logs the fault and stops the
 * process; in tests it records the fault, and the member stays down. Any thread may call it; only
 * the first call has an effect.
 */
@FunctionalInterface
public interface FatalHandler {

  /**
   * Ends the member.
   *
   * @param where name of the thread or component, for the log
   * @param cause the fault
   */
  void fatal(String where, Throwable cause);
}
