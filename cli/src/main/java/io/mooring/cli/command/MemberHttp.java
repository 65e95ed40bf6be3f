package io.mooring.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.base.StartupException;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.net.tls.ClientTls;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URL;
import java.time.Duration;
import java.util.Base64;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/**
 * Sends the command line's HTTP requests. {@link #call} uses a JSON API of the cluster, and {@link
 * #get} reads a page of one member. All methods block.
 */
public final class MemberHttp {

  private static final int MAX_RESPONSE_BYTES = 64 << 20;

  private static final Pattern SERVER_PREFIX = Pattern.compile("^(mooring|etcdserver): ");

  /** The longest wait for a connection before the next endpoint is tried. */
  private static final int FAILOVER_TIMEOUT_MS = 3_000;

  /** An HTTP response and its whole body. */
  public record Response(int status, String text) {

    public boolean isOk() {
      return status == HttpURLConnection.HTTP_OK;
    }

    /** Returns the body, or an empty object if the body is not a JSON object. */
    public JsonObject json() {
      try {
        return new JsonObject(text);
      } catch (DecodeException e) {
        return new JsonObject();
      }
    }
  }

  private MemberHttp() {}

  /**
   * Calls a JSON route on the first endpoint that responds, and returns its result. The response
   * has one JSON object per line: any number of {@code progress} reports, followed by the result or
   * an {@code error}. The request must be safe to retry.
   *
   * @param body null for a GET
   * @param unsupported the error message for an endpoint that does not serve this API
   * @param onSkip called with each failed endpoint, before the next one is tried
   * @throws StartupException if no member responds, or with the member's reason if it rejects the
   *     request
   */
  public static JsonObject call(
      RemoteCluster cluster,
      String path,
      @Nullable JsonObject body,
      Duration timeout,
      String unsupported,
      Consumer<String> onSkip,
      Consumer<JsonObject> onProgress) {
    HttpURLConnection response;
    try {
      response = sendWithFailover(cluster, path, body, timeout, onSkip);
      if (response.getResponseCode() != HttpURLConnection.HTTP_OK) {
        throw new StartupException(reason(read(response), cluster, body, unsupported));
      }
    } catch (IOException e) {
      String endpoints = String.join(", ", cluster.endpoints());
      throw new StartupException("no member is reachable at " + endpoints + ": " + e.getMessage());
    }
    try (BufferedReader lines =
        new BufferedReader(new InputStreamReader(response.getInputStream(), UTF_8))) {
      for (String line; (line = lines.readLine()) != null; ) {
        JsonObject object = new JsonObject(line);
        if (object.getValue("progress") instanceof JsonObject progress) {
          onProgress.accept(progress);
        } else if (object.getValue("error") instanceof JsonObject error) {
          throw new StartupException(cleanMessage(error.getString("message")));
        } else {
          return object;
        }
      }
      throw new IOException("the response ended early");
    } catch (DecodeException e) {
      throw new StartupException(unsupported);
    } catch (IOException e) {
      throw new StartupException(
          response.getURL().getAuthority() + " stopped responding: " + e.getMessage());
    }
  }

  /** Sends a GET like {@link #call}, but returns the response whatever its status. */
  public static Response get(RemoteCluster cluster, String path, Duration timeout)
      throws IOException {
    return read(sendWithFailover(cluster, path, null, timeout, skipped -> {}));
  }

  /** Sends a GET to one URL, without a user name or password. */
  public static Response get(String url, @Nullable ClientTls tls, Duration timeout)
      throws IOException {
    return read(open(url, tls, timeout));
  }

  private static String reason(
      Response rejection, RemoteCluster cluster, @Nullable JsonObject request, String unsupported) {
    if (rejection.status == HttpURLConnection.HTTP_UNAUTHORIZED
        && cluster.authenticateRequest() == null) {
      return "this command requires --user and a password; it does not accept client certificates"
          + " as credentials";
    }
    String message = rejection.json().getValue("message") instanceof String text ? text : "";
    boolean unknownRoute =
        rejection.status == HttpURLConnection.HTTP_NOT_FOUND
            && !SERVER_PREFIX.matcher(message).find();
    if (message.isEmpty() || unknownRoute) {
      return unsupported;
    }
    if (rejection.status == HttpURLConnection.HTTP_FORBIDDEN
        && request != null
        && request.getValue("namespace") instanceof String namespace) {
      message += " in namespace " + namespace;
    }
    return cleanMessage(message);
  }

  private static String cleanMessage(String text) {
    return SafeText.message(SERVER_PREFIX.matcher(text).replaceFirst(""));
  }

  /** Adds the command's credentials if they are needed. Returns once the headers have arrived. */
  private static HttpURLConnection sendWithFailover(
      RemoteCluster cluster,
      String path,
      @Nullable JsonObject body,
      Duration timeout,
      Consumer<String> onSkip)
      throws IOException {
    IOException failure = new IOException("this API is not available over a Unix socket");
    String failedUrl = null;
    for (String url : cluster.httpEndpoints()) {
      if (failedUrl != null) {
        onSkip.accept(failedUrl);
      }
      try {
        HttpURLConnection request = open(url + path, cluster.tls(), timeout);
        AuthenticateRequest authRequest = cluster.authenticateRequest();
        if (send(request, body) == HttpURLConnection.HTTP_UNAUTHORIZED && authRequest != null) {
          var _ = read(request); // frees the connection for the retry
          request = open(url + path, cluster.tls(), timeout);
          request.setRequestProperty("Authorization", authorization(cluster, authRequest));
          var _ = send(request, body);
        }
        cluster.preferHttpEndpoint(url);
        return request;
      } catch (IOException e) {
        failure = e;
        failedUrl = url;
      }
    }
    throw failure;
  }

  /** Prefers Basic authentication, because a member issues tokens only while it has a leader. */
  private static String authorization(RemoteCluster cluster, AuthenticateRequest authRequest) {
    // Basic authentication cannot express a user name that contains a colon.
    if (authRequest.getName().contains(":")) {
      return cluster.call(Rpc.AUTHENTICATE, authRequest).getToken();
    }
    String credentials = authRequest.getName() + ":" + authRequest.getPassword();
    return "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8));
  }

  @SuppressWarnings("deprecation") // URI would reject characters that users may type in a path
  private static HttpURLConnection open(String url, @Nullable ClientTls tls, Duration timeout)
      throws IOException {
    // The JDK treats 0 as an infinite timeout.
    int timeoutMs = Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE);
    HttpURLConnection request = (HttpURLConnection) new URL(url).openConnection(Proxy.NO_PROXY);
    request.setInstanceFollowRedirects(false);
    request.setConnectTimeout(timeoutMs);
    request.setReadTimeout(timeoutMs);
    if (tls != null && request instanceof HttpsURLConnection secure) {
      secure.setSSLSocketFactory(tls.socketFactory());
      if (!tls.verifiesServer()) {
        secure.setHostnameVerifier((host, session) -> !tls.verifiesServer());
      }
    }
    return request;
  }

  /** Sends one endpoint's request, as a POST if there is a body, and returns the status. */
  private static int send(HttpURLConnection request, @Nullable JsonObject body) throws IOException {
    request.setConnectTimeout(Math.min(FAILOVER_TIMEOUT_MS, request.getConnectTimeout()));
    if (body != null) {
      request.setDoOutput(true);
      request.setRequestProperty("Content-Type", "application/json");
      request.getOutputStream().write(body.toBuffer().getBytes());
    }
    return request.getResponseCode();
  }

  private static Response read(HttpURLConnection request) throws IOException {
    int status = request.getResponseCode();
    if (status < 0) {
      throw new IOException("the response is not HTTP");
    }
    try (InputStream in =
        status < HttpURLConnection.HTTP_BAD_REQUEST
            ? request.getInputStream()
            : request.getErrorStream()) {
      return new Response(
          status, in == null ? "" : new String(in.readNBytes(MAX_RESPONSE_BYTES), UTF_8));
    }
  }
}
