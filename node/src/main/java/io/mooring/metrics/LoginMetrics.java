package io.mooring.metrics;

import io.mooring.auth.Logins;
import io.mooring.service.call.PasswordLogins;

/** The metrics of logins with a password. */
public final class LoginMetrics {

  private LoginMetrics() {}

  /** Registers the metrics of a member. */
  public static void register(Registrar metrics, Logins logins, PasswordLogins passwords) {
    metrics.gauge("mooring_logins_waiting", "Logins that wait for a computation.", logins::waiting);
    metrics.counter(
        "mooring_login_hashes_total",
        "Hashes computed to check a password, right or wrong.",
        logins.passwords()::checks);
    metrics.gauge(
        "mooring_login_known_passwords", "Users who can log in without a hash.", passwords::size);
  }
}
