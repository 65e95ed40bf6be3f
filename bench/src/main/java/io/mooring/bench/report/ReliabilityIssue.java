package io.mooring.bench.report;

/**
 * A reason why a run's results may be unreliable; see {@link ReliabilityIssues}. Each comes with a
 * warning that gives the details.
 */
public enum ReliabilityIssue {
  ONE_ROUND("only one round was run"),
  WARMING_UP("engines were still warming up"),
  BUSY_MACHINE("the machine was busy"),
  SMALL_STORE("the store was too small"),
  QUICK_RUN("this was a quick run"),
  LOST_CANDIDATE("an engine could not be measured"),
  INTERRUPTED("the run was interrupted");

  final String cause;

  ReliabilityIssue(String cause) {
    this.cause = cause;
  }
}
