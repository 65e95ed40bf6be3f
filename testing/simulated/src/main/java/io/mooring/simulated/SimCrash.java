package io.mooring.simulated;

/** Signals that the simulated process crashed in this call. Only the test harness catches it. */
public final class SimCrash extends Error {

  private static final long serialVersionUID = 1L;

  /** Creates the error without a stack trace, since a run throws thousands of them. */
  public SimCrash() {
    super("simulated crash", null, false, false);
  }
}
