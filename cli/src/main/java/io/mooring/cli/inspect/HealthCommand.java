package io.mooring.cli.inspect;

import io.mooring.api.error.Secrets;
import io.mooring.base.StartupException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.MemberHttp;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.TlsOptions;
import io.mooring.cli.command.UsageException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.net.tls.ClientTls;
import io.mooring.net.tls.TlsDiagnosis;
import io.mooring.net.tls.TlsException;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.SocketTimeoutException;
import java.net.URL;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code mooring health} command, for container engines and scripts on machines without {@code
 * etcdctl} or {@code curl}. Without TLS it uses only the JDK, so it finishes within half a second.
 */
@CommandLine.Command(
    name = "health",
    description = {
      "Check the health of one or more members.",
      "",
      "Prints each response. Exits with 0 if all are healthy, and with 1 otherwise."
    },
    footer =
        "The options match etcdctl's and can also be set with its environment variables, such as"
            + " ETCDCTL_ENDPOINTS.")
public final class HealthCommand implements Command {

  private static final String DEFAULT_ADDRESS = "127.0.0.1:2379";
  private static final String DEFAULT_PATH = "/health";

  /** Long enough for a member without a leader, which takes up to 7 seconds to respond. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  @Parameters(
      arity = "0..1",
      paramLabel = "URL",
      description =
          "Client or metrics URL, optionally with /health, /livez or /readyz (default:"
              + " /health on each endpoint)")
  private @Nullable String address;

  @Option(
      names = "--endpoints",
      order = 100,
      paramLabel = "URL,...",
      description = "Members to check if no URL is given (default: 127.0.0.1:2379)")
  private @Nullable String endpoints;

  @Mixin private TlsOptions options = new TlsOptions();

  @Override
  public int run(Invocation invocation) {
    List<URL> urls = urls(invocation);
    boolean secure = urls.get(0).getProtocol().equals("https");
    if (!secure && hasTlsFlags()) {
      throw UsageException.invalid(
          "health", urls.get(0).toString(), "must use https when TLS options are set");
    }
    ClientTls tls = secure ? tls(invocation.environment()) : null;
    options.noteIgnoredTls(invocation, tls);
    if (urls.size() == 1) {
      return check(urls.get(0), tls, invocation.out()::println) ? 0 : 1;
    }
    boolean healthy = true;
    for (URL url : urls) {
      try {
        healthy &= check(url, tls, body -> invocation.out().println(url + ": " + body));
      } catch (StartupException e) {
        invocation.printError(String.valueOf(e.getMessage()));
        healthy = false;
      }
    }
    return healthy ? 0 : 1;
  }

  private boolean hasTlsFlags() {
    return !options.values(Map.of()).isEmpty();
  }

  /** Returns at least one URL. All have the same scheme. */
  private List<URL> urls(Invocation invocation) {
    if (address != null) {
      if (endpoints != null) {
        invocation.noteIgnored("--endpoints", "a URL is given");
      }
      return List.of(parseUrl(address));
    }
    Map<String, String> values = new HashMap<>();
    TlsOptions.put(values, "endpoints", endpoints, invocation.environment());
    if (values.isEmpty()) {
      return List.of(parseUrl((hasTlsFlags() ? "https://" : "http://") + DEFAULT_ADDRESS));
    }
    values.putAll(options.values(invocation.environment()));
    return RemoteCluster.parseEndpoints(values).stream()
        .map(it -> parseUrl(it.toString()))
        .toList();
  }

  /** Prints the response body, and returns whether the member is healthy. */
  private static boolean check(URL url, @Nullable ClientTls tls, Consumer<String> out) {
    try {
      MemberHttp.Response response = MemberHttp.get(url.toString(), tls, TIMEOUT);
      if (!response.text().isEmpty()) {
        out.accept(SafeText.message(response.text().strip()));
      }
      return response.isOk();
    } catch (IOException | IllegalArgumentException e) {
      int port = url.getPort() < 0 ? url.getDefaultPort() : url.getPort();
      boolean shouldDiagnoseTls =
          e instanceof IOException && !(e instanceof SocketTimeoutException);
      String cause = shouldDiagnoseTls ? TlsDiagnosis.explain(url.getHost(), port, tls) : null;
      throw new StartupException(
          "health: "
              + Secrets.safePrefix(url.toString())
              + (cause == null ? " is unreachable: " + e.getMessage() : ": " + cause));
    }
  }

  @SuppressWarnings("deprecation") // URI would reject characters that users may type in a path
  private static URL parseUrl(String text) {
    try {
      if (text.matches("https?://[^/\\s]+(/\\S*)?")) {
        return new URL(text.matches("https?://[^/]+") ? text + DEFAULT_PATH : text);
      }
    } catch (MalformedURLException e) {
      // Rejected below, like an unsupported scheme.
    }
    throw UsageException.invalid(
        "health", text, "must be http://HOST:PORT or https://HOST:PORT, with an optional path");
  }

  private ClientTls tls(Map<String, String> environment) {
    try {
      return ClientTls.read(options.values(environment), Instant::now);
    } catch (TlsException e) {
      throw UsageException.invalidFile(e.setting(), e.value(), e.problem());
    }
  }
}
