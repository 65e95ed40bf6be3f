package io.mooring.cli.inspect;

import io.mooring.api.error.Secrets;
import io.mooring.base.StartException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.TlsOptions;
import io.mooring.cli.command.UsageException;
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
import java.util.Map;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * The command {@code mooring health}, for container engines and scripts on machines without {@code
 * etcdctl} or {@code curl}. Without TLS it needs only the JDK, so it ends within half a second.
 */
@CommandLine.Command(
    name = "health",
    description = {
      "Check the health of a member.",
      "",
      "Prints the response. Exits with 0 if the member is healthy, and with 1 otherwise."
    },
    footer = "The TLS options match etcdctl's and can also be set with its environment variables.")
public final class HealthCommand implements Command {

  private static final String DEFAULT_ADDRESS = "127.0.0.1:2379";
  private static final String DEFAULT_PATH = "/health";

  /** A member answers after 7 seconds at the latest, when its cluster has no leader. */
  private static final int LIMIT_MS = 8_000;

  @Parameters(
      arity = "0..1",
      paramLabel = "URL",
      description =
          "Client or metrics URL, optionally with /health, /livez or /readyz (default:"
              + " http://127.0.0.1:2379/health, or https if a TLS option is set)")
  private @Nullable String address;

  @Mixin private TlsOptions options = new TlsOptions();

  @Override
  public int run(Invocation invocation) {
    boolean hasOptions = !options.values(Map.of()).isEmpty();
    URL url =
        url(address != null ? address : (hasOptions ? "https://" : "http://") + DEFAULT_ADDRESS);
    ClientTls tls = url.getProtocol().equals("https") ? tls(invocation.environment()) : null;
    if (tls == null && hasOptions) {
      throw UsageException.invalid(
          "health", url.toString(), "must use https when TLS options are set");
    }
    options.noteIgnoredTls(invocation, tls);
    try {
      return ask(url, tls, invocation.out()) ? 0 : 1;
    } catch (IOException | IllegalArgumentException e) {
      int port = url.getPort() < 0 ? url.getDefaultPort() : url.getPort();
      boolean reached = e instanceof IOException && !(e instanceof SocketTimeoutException);
      String cause = reached ? TlsDiagnosis.explain(url.getHost(), port, tls) : null;
      throw new StartException(
          "health: "
              + Secrets.plainPart(url.toString())
              + (cause == null ? " is unreachable: " + e.getMessage() : ": " + cause));
    }
  }

  private static URL url(String text) {
    try {
      if (text.matches("https?://[^/\\s]+(/\\S*)?")) {
        return new URL(text.matches("https?://[^/]+") ? text + DEFAULT_PATH : text);
      }
    } catch (MalformedURLException e) {
      // Refused below, like another scheme.
    }
    throw UsageException.invalid(
        "health", text, "must be http://HOST:PORT or https://HOST:PORT, with an optional path");
  }

  private ClientTls tls(Map<String, String> environment) {
    try {
      return ClientTls.read(options.values(environment), Instant::now);
    } catch (TlsException e) {
      throw UsageException.invalid(e.setting(), e.value(), e.rule());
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
        out.println(
            SafeText.message(new String(body.readAllBytes(), StandardCharsets.UTF_8).strip()));
      }
    }
    return healthy;
  }
}
