package io.mooring.health;

import io.mooring.catalogue.HealthCheck;

/**
 * The result of a probe. The reason is in our own words. It is stored and sent to other members, so
 * the reasons of {@linkplain #isSilence silence} must not change.
 */
record Verdict(HealthCheck.State state, String reason) {

  static final Verdict PASSING = new Verdict(HealthCheck.State.PASSING, "");
  static final Verdict UNRESOLVED = critical("its host name does not resolve");
  static final Verdict UNREACHABLE = critical("its host does not answer");

  private static final String TIMED_OUT = "no answer within ";

  static Verdict critical(String reason) {
    return new Verdict(HealthCheck.State.CRITICAL, reason);
  }

  static Verdict timedOut(long timeoutMs) {
    return critical(TIMED_OUT + timeoutMs + " ms");
  }

  boolean isCritical() {
    return state == HealthCheck.State.CRITICAL;
  }

  /**
   * Returns whether nothing came back from the instance. The prober's own network may be the cause
   * then, which it is not of an answer such as a refused connection or a 503.
   */
  boolean isSilence() {
    return equals(UNRESOLVED) || equals(UNREACHABLE) || reason.startsWith(TIMED_OUT);
  }
}
