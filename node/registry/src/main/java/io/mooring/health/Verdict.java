package io.mooring.health;

import io.mooring.catalogue.HealthCheck;

/** The result of a probe. The reason is in our own words. */
record Verdict(HealthCheck.State state, String reason) {

  static final Verdict PASSING = new Verdict(HealthCheck.State.PASSING, "");

  static Verdict critical(String reason) {
    return new Verdict(HealthCheck.State.CRITICAL, reason);
  }

  boolean isCritical() {
    return state == HealthCheck.State.CRITICAL;
  }
}
