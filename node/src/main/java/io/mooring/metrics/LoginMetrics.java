package io.mooring.metrics;

import io.mooring.auth.Logins;
import io.mooring.service.call.CredentialCache;

/** Password authentication metrics. */
public final class LoginMetrics {

  private LoginMetrics() {}

  public static void register(MetricsRegistrar metrics, Logins logins, CredentialCache passwords) {
    metrics.gauge(
        "mooring_logins_waiting",
        "Number of authentication requests waiting for password hashing.",
        logins::waiting);
    metrics.counter(
        "mooring_login_hashes_total",
        "Total number of password hashes computed for authentication attempts, successful or not.",
        logins.passwords()::checks);
    metrics.gauge(
        "mooring_login_known_passwords",
        "Number of users whose verified password is cached, so that authentication needs no"
            + " hashing.",
        passwords::size);
  }
}
