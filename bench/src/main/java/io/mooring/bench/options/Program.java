package io.mooring.bench.options;

import io.mooring.api.mvccpb.KeyValue;
import io.mooring.bench.client.Connector.Credentials;
import io.mooring.bench.client.Endpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What the benchmark borrows from the program around it, on whose modules it does not depend. */
public interface Program {

  /** The commit of a program that was not built from a Git checkout. */
  String UNKNOWN_COMMIT = "unknown";

  /** Returns the version of Mooring. */
  String version();

  /** Returns the commit that the program was built from, or {@link #UNKNOWN_COMMIT}. */
  String commit();

  /** Returns the command that starts a member, without flags. */
  List<String> command();

  /** Returns the names of the storage engines. */
  List<String> engines();

  /**
   * Checks values of {@code --engine-option} as a member does, and throws its exception for a wrong
   * one.
   *
   * @return those that apply to the engine, by their names
   */
  Map<String, String> engineSettings(String engine, List<String> options);

  /** Reads a duration as a member does, such as {@code 1m30s}; null if the text is none. */
  @Nullable Duration duration(String text);

  /**
   * Passes on the keys that exist at the end of a backup, in order.
   *
   * @throws IOException says why the file cannot be used
   */
  void readBackup(Path file, Consumer<KeyValue> each) throws IOException;

  /** Makes certificates for a member on loopback, and returns their place in the directory. */
  Path makeCertificates(Path directory);

  /** Returns the page {@code /metrics} of a running server. */
  String readMetrics(Endpoint server, Credentials credentials) throws IOException;
}
