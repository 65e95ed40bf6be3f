package io.mooring.health;

import io.mooring.catalogue.HealthCheck;

/**
 * The result of a probe. The reason never contains text from the probed server. Reasons are stored
 * and sent to other members, so the reasons that {@link #isUnresponsive} recognizes must not
 * change.
 */
record ProbeResult(HealthCheck.State state, String reason) {

  static final ProbeResult PASSING = new ProbeResult(HealthCheck.State.PASSING, "");
  static final ProbeResult UNRESOLVED = critical("its host name does not resolve");
  static final ProbeResult UNREACHABLE = critical("its host does not answer");

  private static final String TIMED_OUT = "no answer within ";

  static ProbeResult critical(String reason) {
    return new ProbeResult(HealthCheck.State.CRITICAL, reason);
  }

  static ProbeResult timedOut(long timeoutMs) {
    return critical(TIMED_OUT + timeoutMs + " ms");
  }

  boolean isCritical() {
    return state == HealthCheck.State.CRITICAL;
  }

  /**
   * Returns whether the instance did not respond at all. The probing member's own network could
   * cause a missing response, but not a refused connection or a 503.
   */
  boolean isUnresponsive() {
    return equals(UNRESOLVED) || equals(UNREACHABLE) || reason.startsWith(TIMED_OUT);
  }
}
