package io.mooring.it.registry.table;

/** What a caller learns from a call, whatever its protocol. */
record Answer(Outcome outcome, String text) {

  enum Outcome {
    /** The call has had its effect. */
    DONE,
    /** Its condition does not hold, or its subject does not exist. */
    DECLINED,
    /** Any other error. */
    FAILED
  }

  boolean isDone() {
    return outcome == Outcome.DONE;
  }

  boolean isFailed() {
    return outcome == Outcome.FAILED;
  }

  @Override
  public String toString() {
    return outcome + " " + text.substring(0, Math.min(200, text.length())).strip();
  }
}
