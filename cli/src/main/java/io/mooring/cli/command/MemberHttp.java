package io.mooring.cli.command;

import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.net.tls.ClientTls;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.function.Consumer;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/** Sends HTTP requests to a member. All methods block. */
public final class MemberHttp {

  private static final int MAX_RESPONSE_BYTES = 64 << 20;
  private static final int CONNECT_TIMEOUT_MS = 3_000;

  /** An HTTP response. {@code body} is empty unless the response body is a JSON object. */
  public record Response(int status, JsonObject body) {

    /** Returns a suffix that names the request's namespace if access was denied, or else "". */
    public String deniedNamespace(@Nullable JsonObject request) {
      return status == HttpURLConnection.HTTP_FORBIDDEN
              && request != null
              && request.getValue("namespace") instanceof String namespace
          ? " in namespace " + namespace
          : "";
    }
  }

  private MemberHttp() {}

  /** Sends a GET, or a POST if there is a body. */
  public static Response send(HttpURLConnection request, @Nullable JsonObject body)
      throws IOException {
    return read(writeBody(request, body));
  }

  /**
   * Sends a request to the first endpoint that responds, with the command's credentials if needed.
   *
   * @param body null for a GET
   * @param onSkip called with each failed endpoint, before the next one is tried
   * @return the response, whose headers have arrived
   */
  public static HttpURLConnection sendWithFailover(
      RemoteCluster cluster,
      String path,
      @Nullable JsonObject body,
      Duration timeout,
      Consumer<String> onSkip)
      throws IOException {
    // The JDK treats 0 as an infinite timeout.
    int timeoutMs = Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE);
    IOException failure = new IOException("this API is not available over a Unix socket");
    String failedUrl = null;
    for (String url : cluster.httpEndpoints()) {
      if (failedUrl != null) {
        onSkip.accept(failedUrl);
      }
      try {
        HttpURLConnection response = writeBody(open(cluster, url + path, timeoutMs), body);
        AuthenticateRequest authRequest = cluster.authenticateRequest();
        if (response.getResponseCode() == HttpURLConnection.HTTP_UNAUTHORIZED
            && authRequest != null) {
          var _ = read(response); // frees the connection for the retry
          response = open(cluster, url + path, timeoutMs);
          response.setRequestProperty("Authorization", authorization(cluster, authRequest));
          writeBody(response, body).getResponseCode();
        }
        cluster.preferHttpEndpoint(url);
        return response;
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
    return "Basic "
        + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8));
  }

  private static HttpURLConnection writeBody(HttpURLConnection request, @Nullable JsonObject body)
      throws IOException {
    if (body != null) {
      request.setDoOutput(true);
      request.setRequestProperty("Content-Type", "application/json");
      request.getOutputStream().write(body.toBuffer().getBytes());
    }
    return request;
  }

  /** Reads the whole response to a request that has been sent. */
  public static Response read(HttpURLConnection request) throws IOException {
    int status = request.getResponseCode();
    try (InputStream in =
        status < HttpURLConnection.HTTP_BAD_REQUEST
            ? request.getInputStream()
            : request.getErrorStream()) {
      return new Response(
          status,
          in == null
              ? new JsonObject()
              : new JsonObject(Buffer.buffer(in.readNBytes(MAX_RESPONSE_BYTES))));
    } catch (DecodeException e) {
      return new Response(status, new JsonObject());
    }
  }

  /** Sends a GET and returns the body as text. Throws if the response has an error status. */
  public static String readText(HttpURLConnection request) throws IOException {
    try (InputStream in = request.getInputStream()) {
      return new String(in.readNBytes(MAX_RESPONSE_BYTES), StandardCharsets.UTF_8);
    }
  }

  /** Creates a request that uses the same TLS settings as the cluster's other calls. */
  @SuppressWarnings("deprecation") // URI would reject characters that users may type in a path
  public static HttpURLConnection open(RemoteCluster cluster, String url, int timeoutMs)
      throws IOException {
    HttpURLConnection request = (HttpURLConnection) new URL(url).openConnection(Proxy.NO_PROXY);
    request.setInstanceFollowRedirects(false);
    request.setConnectTimeout(Math.min(CONNECT_TIMEOUT_MS, timeoutMs));
    request.setReadTimeout(timeoutMs);
    ClientTls tls = cluster.tls();
    if (tls != null && request instanceof HttpsURLConnection secure) {
      secure.setSSLSocketFactory(tls.socketFactory());
      if (!tls.verifiesServer()) {
        secure.setHostnameVerifier((host, session) -> !tls.verifiesServer());
      }
    }
    return request;
  }
}
