package io.mooring.bench.options;

import io.mooring.bench.client.Connector.Credentials;
import java.util.List;

/** The options and variables for running servers, which all commands of the program share. */
@FunctionalInterface
public interface Login {
  List<String> USER_OPTIONS = List.of("--user", "--password");
  List<String> TLS_OPTIONS =
      List.of("--certs-dir", "--cacert", "--cert", "--key", "--insecure-skip-tls-verify");

  /** Returns what they say. With the user, a terminal may ask for a password. */
  Credentials credentials(boolean withUser);
}
