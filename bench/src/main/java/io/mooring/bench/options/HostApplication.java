package io.mooring.bench.options;

import io.mooring.api.mvccpb.KeyValue;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector.Credentials;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The facilities that the benchmark needs from the enclosing application, whose modules it does not
 * depend on.
 */
public interface HostApplication {

  /** The value of {@link #commit} for a build that was not made from a Git checkout. */
  String UNKNOWN_COMMIT = "unknown";

  /** Returns the version of Mooring. */
  String version();

  /** Returns the commit that Mooring was built from, or {@link #UNKNOWN_COMMIT}. */
  String commit();

  /** Returns the command that starts a member, without flags. */
  List<String> command();

  /** Returns the names of the storage engines. */
  List<String> engines();

  /**
   * Validates {@code --engine-option} values as a member does, and throws the same exception for an
   * invalid one.
   *
   * @return the options that apply to the engine, by name
   */
  Map<String, String> engineSettings(String engine, List<String> options);

  /** Parses a duration such as {@code 1m30s} as a member does; returns null if it is invalid. */
  @Nullable Duration parseDuration(String text);

  /**
   * Passes each key that exists at a backup's latest revision to {@code each}, in key order.
   *
   * @throws IOException if the file cannot be used; the message says why
   */
  void readBackup(Path file, Consumer<KeyValue> each) throws IOException;

  /**
   * Creates certificates for a member on loopback, and returns their location under {@code
   * directory}.
   */
  Path makeCertificates(Path directory);

  /**
   * Returns an HTTP page of a running server, such as {@code /metrics}.
   *
   * @throws IOException unless the server responds with status 200
   */
  String readPage(Endpoint server, String path, Credentials credentials) throws IOException;
}
