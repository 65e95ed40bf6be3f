package io.mooring.cli;

import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
import io.mooring.net.tls.ClientTls;
import io.mooring.net.tls.TlsDiagnosis;
import io.mooring.net.tls.TlsException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.HttpURLConnection;
import java.net.MalformedURLException;
import java.net.SocketTimeoutException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/**
 * The command {@code mooring health}, for container engines and scripts on machines without {@code
 * etcdctl} or {@code curl}. Without TLS it needs only the JDK, so it ends within half a second.
 */
public final class HealthCommand {

  /** The text of {@code mooring health --help}. */
  public static final String HELP =
      """
      Usage: mooring health [URL] [options]

      Asks a member whether it is healthy, and prints its answer. The exit code is 0 if it is
      healthy, and 1 otherwise.

        URL        an address of --listen-client-urls or --listen-metrics-urls, with /health,
                   /livez or /readyz [http://127.0.0.1:2379/health; https with any option]

      Options for https, which are those of etcdctl, with its environment variables:
        --cacert FILE                 CA of the server's certificate
        --cert FILE                   certificate of this client
        --key FILE                    its key
        --insecure-skip-tls-verify    accepts any certificate, such as that of --auto-tls
      """;

  private static final Set<String> FILES = Set.of("cacert", "cert", "key");
  private static final String DEFAULT_ADDRESS = "127.0.0.1:2379";
  private static final String DEFAULT_PATH = "/health";

  /** A member answers after 7 seconds at the latest, when its cluster has no leader. */
  private static final int LIMIT_MS = 8_000;

  private HealthCommand() {}

  /**
   * Runs the command.
   *
   * @param words the arguments after {@code health}
   * @return the exit code
   * @throws StartException if the member does not answer
   */
  public static int run(List<String> words, PrintStream out) {
    return run(words, System.getenv(), out);
  }

  /** Runs the command in another environment, for tests. */
  static int run(List<String> words, Map<String, String> environment, PrintStream out) {
    CommandWords given = CommandWords.parse("health", words, FILES, Set.of(ClientTls.SKIP_VERIFY));
    URL url = url(given);
    ClientTls tls = url.getProtocol().equals("https") ? tls(given, environment) : null;
    if (tls == null && !given.flags().isEmpty()) {
      throw ConfigException.rule("health", url.toString(), "must be https for the options of TLS");
    }
    try {
      return ask(url, tls, out) ? 0 : 1;
    } catch (IOException | IllegalArgumentException e) {
      int port = url.getPort() < 0 ? url.getDefaultPort() : url.getPort();
      boolean reached = e instanceof IOException && !(e instanceof SocketTimeoutException);
      String cause = reached ? TlsDiagnosis.explain(url.getHost(), port, tls) : null;
      throw new StartException(
          "health: "
              + url
              + (cause == null ? " does not answer: " + e.getMessage() : ": " + cause));
    }
  }

  private static URL url(CommandWords given) {
    if (given.arguments().size() > 1) {
      throw ConfigException.usage("health: give one URL (see mooring health --help)");
    }
    String text =
        given.arguments().isEmpty()
            ? (given.flags().isEmpty() ? "http://" : "https://") + DEFAULT_ADDRESS
            : given.arguments().get(0);
    try {
      if (text.matches("https?://[^/\\s]+(/\\S*)?")) {
        return new URL(text.matches("https?://[^/]+") ? text + DEFAULT_PATH : text);
      }
    } catch (MalformedURLException e) {
      // Refused below, like another scheme.
    }
    throw ConfigException.rule("health", text, "must be http://HOST:PORT or https, and a path");
  }

  private static ClientTls tls(CommandWords given, Map<String, String> environment) {
    Map<String, String> options = new HashMap<>();
    for (String name : List.of("cacert", "cert", "key", ClientTls.SKIP_VERIFY)) {
      String variable = "ETCDCTL_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
      options.put(name, environment.getOrDefault(variable, ""));
    }
    options.putAll(given.flags());
    try {
      return ClientTls.read(options, Instant::now);
    } catch (TlsException e) {
      throw ConfigException.rule(e.setting(), e.value(), e.rule());
    }
  }

  /** Prints the answer, and returns whether the member is healthy. */
  private static boolean ask(URL url, @Nullable ClientTls tls, PrintStream out) throws IOException {
    HttpURLConnection connection = (HttpURLConnection) url.openConnection();
    if (tls != null) {
      ((HttpsURLConnection) connection).setSSLSocketFactory(tls.sockets());
    }
    connection.setConnectTimeout(LIMIT_MS);
    connection.setReadTimeout(LIMIT_MS);
    int status = connection.getResponseCode();
    if (status < 0) {
      throw new IOException("the response is not HTTP");
    }
    boolean healthy = status == HttpURLConnection.HTTP_OK;
    try (InputStream body = healthy ? connection.getInputStream() : connection.getErrorStream()) {
      if (body != null) {
        out.println(new String(body.readAllBytes(), StandardCharsets.UTF_8).strip());
      }
    }
    return healthy;
  }
}
