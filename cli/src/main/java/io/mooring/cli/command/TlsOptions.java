package io.mooring.cli.command;

import io.mooring.net.tls.ClientTls;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A picocli mixin with etcdctl's TLS options and their environment variables. */
public class TlsOptions {

  private static final String DIRECTORY_VARIABLE = "ETCDCTL_CERTS_DIR";

  @Option(
      names = "--certs-dir",
      order = 109,
      paramLabel = "DIRECTORY",
      description =
          "Directory created by mooring cert, such as certs/clients/ann; replaces --cacert,"
              + " --cert and --key")
  private @Nullable String directory;

  @Option(
      names = "--cacert",
      order = 110,
      paramLabel = "FILE",
      description = "CA bundle for verifying the server certificate")
  private @Nullable String cacert;

  @Option(
      names = "--cert",
      order = 111,
      paramLabel = "FILE",
      description = "Client certificate file")
  private @Nullable String cert;

  @Option(
      names = "--key",
      order = 112,
      paramLabel = "FILE",
      description = "Client private key file")
  private @Nullable String key;

  @Option(
      names = "--" + ClientTls.SKIP_VERIFY,
      order = 113,
      description = "Skip server certificate verification (insecure), such as for --auto-tls")
  private @Nullable Boolean skipVerify;

  /** Returns the values, keyed by option name. A flag overrides its environment variable. */
  public Map<String, String> values(Map<String, String> environment) {
    Map<String, String> values = new HashMap<>();
    // The --certs-dir flag also overrides the environment variables for the individual files.
    Map<String, String> variables = directory == null ? environment : Map.of();
    putDirectory(
        values, directory == null ? variables.getOrDefault(DIRECTORY_VARIABLE, "") : directory);
    put(values, "cacert", cacert, variables);
    put(values, "cert", cert, variables);
    put(values, "key", key, variables);
    put(values, ClientTls.SKIP_VERIFY, skipVerify, environment);
    values.computeIfPresent(
        ClientTls.SKIP_VERIFY,
        (name, text) -> String.valueOf(OptionValues.parseBoolean(name, text)));
    return values;
  }

  /**
   * Reports the TLS flags that have no effect on a connection. Environment variables are not
   * reported, because they apply to all commands.
   *
   * @param tls the connection's TLS settings, or null if it does not use TLS
   */
  public final void noteIgnoredTls(Invocation invocation, @Nullable ClientTls tls) {
    Map<String, String> flags = new HashMap<>();
    put(flags, "cacert", cacert, Map.of());
    put(flags, "cert", cert, Map.of());
    put(flags, "key", key, Map.of());
    put(flags, ClientTls.SKIP_VERIFY, skipVerify, Map.of());
    noteIgnoredTls(invocation, tls, flags, "--");

    Map<String, String> directoryFiles = new HashMap<>();
    putDirectory(directoryFiles, directory == null ? "" : directory);
    if (!directoryFiles.isEmpty() && flags.keySet().containsAll(directoryFiles.keySet())) {
      invocation.noteIgnored("--certs-dir", "other options override all of its files");
    }
  }

  /**
   * Reports which of the given flags have no effect on a connection.
   *
   * @param prefix what precedes the flag names on the command line, such as {@code --to-}
   */
  public static void noteIgnoredTls(
      Invocation invocation, @Nullable ClientTls tls, Map<String, String> flags, String prefix) {
    if (tls == null) {
      String reason = "TLS is disabled without an https:// endpoint or " + prefix + "cacert";
      Stream.of("cert", "key")
          .filter(name -> !flags.getOrDefault(name, "").isEmpty())
          .forEach(name -> invocation.noteIgnored(prefix + name, reason));
      if ("true".equals(flags.get(ClientTls.SKIP_VERIFY))) {
        invocation.noteIgnored(prefix + ClientTls.SKIP_VERIFY, reason);
      }
    } else if (!tls.verifiesServer() && flags.containsKey("cacert")) {
      // Only the CA is ignored. The option still enables TLS.
      invocation.noteIgnored(
          "the CA in " + prefix + "cacert", ClientTls.SKIP_VERIFY + " accepts any certificate");
    }
  }

  /**
   * Adds the files in a certificate directory. A directory without a client certificate, such as a
   * member's, supplies only the CA.
   */
  private static void putDirectory(Map<String, String> values, String directory) {
    if (directory.isEmpty()) {
      return;
    }
    Path ca = Path.of(directory, "client-ca.crt");
    if (!Files.isReadable(ca)) {
      throw UsageException.invalidFile(
          "certs-dir",
          directory,
          "has no readable client-ca.crt; expected a directory such as certs/clients/NAME");
    }
    values.put("cacert", ca.toString());
    if (Files.exists(ca.resolveSibling("client.crt"))) {
      values.put("cert", ca.resolveSibling("client.crt").toString());
      values.put("key", ca.resolveSibling("client.key").toString());
    }
  }

  /**
   * Adds an option's value from its flag or, if the flag is unset, from its environment variable.
   */
  public static void put(
      Map<String, String> values,
      String name,
      @Nullable Object flag,
      Map<String, String> environment) {
    String variable = "ETCDCTL_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
    String variableValue = environment.getOrDefault(variable, "");
    if (flag != null || !variableValue.isEmpty()) {
      values.put(name, flag == null ? variableValue : flag.toString());
    }
  }
}
