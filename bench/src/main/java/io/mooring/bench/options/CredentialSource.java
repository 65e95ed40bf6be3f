package io.mooring.bench.options;

import io.mooring.loadclient.GrpcConnector.Credentials;
import java.util.List;

/**
 * The TLS and authentication options and environment variables for connecting to an external
 * server, which all {@code mooring} commands share.
 */
@FunctionalInterface
public interface CredentialSource {
  List<String> USER_OPTIONS = List.of("--user", "--password");
  List<String> TLS_OPTIONS =
      List.of("--certs-dir", "--cacert", "--cert", "--key", "--insecure-skip-tls-verify");

  /**
   * Returns the configured credentials. If {@code withUser} is set, this may prompt for a password
   * on the terminal.
   */
  Credentials credentials(boolean withUser);
}
