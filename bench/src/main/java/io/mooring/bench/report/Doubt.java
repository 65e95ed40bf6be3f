package io.mooring.bench.report;

/**
 * What can void answers of a run; see {@link Doubts}. Each comes with a warning that has the
 * details.
 */
public enum Doubt {
  ONE_ROUND("it has only one round"),
  WARMING_UP("engines were still warming up"),
  BUSY_MACHINE("the machine was busy"),
  LOST_CANDIDATE("a candidate could not be measured"),
  INTERRUPTED("it was interrupted");

  final String cause;

  Doubt(String cause) {
    this.cause = cause;
  }
}
