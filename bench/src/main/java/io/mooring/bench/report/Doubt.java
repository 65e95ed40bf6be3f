package io.mooring.bench.report;

/**
 * What can void answers of a run; see {@link Doubts}. Each comes with a warning that has the
 * details.
 */
public enum Doubt {
  ONE_ROUND("only one round was run"),
  WARMING_UP("engines were still warming up"),
  BUSY_MACHINE("the machine was busy"),
  SMALL_STORE("the store was too small"),
  QUICK_RUN("this was a quick run"),
  LOST_CANDIDATE("an engine could not be measured"),
  INTERRUPTED("the run was interrupted");

  final String cause;

  Doubt(String cause) {
    this.cause = cause;
  }
}
