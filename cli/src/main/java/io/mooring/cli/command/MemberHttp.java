package io.mooring.cli.command;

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
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/** Requests for the pages of a member. Its methods block. */
public final class MemberHttp {

  private static final int MAX_BYTES = 64 << 20;
  private static final int CONNECT_TIMEOUT_MS = 3_000;

  /** A response, whose body is empty unless it is a JSON object. */
  public record Answer(int status, JsonObject body) {}

  private MemberHttp() {}

  /** Sends a GET, or a POST if there is a body. */
  public static Answer send(HttpURLConnection request, @Nullable JsonObject body)
      throws IOException {
    if (body != null) {
      request.setDoOutput(true);
      request.setRequestProperty("Content-Type", "application/json");
      request.getOutputStream().write(body.toBuffer().getBytes());
    }
    int status = request.getResponseCode();
    try (InputStream in =
        status < HttpURLConnection.HTTP_BAD_REQUEST
            ? request.getInputStream()
            : request.getErrorStream()) {
      return new Answer(
          status,
          in == null ? new JsonObject() : new JsonObject(Buffer.buffer(in.readNBytes(MAX_BYTES))));
    } catch (DecodeException e) {
      return new Answer(status, new JsonObject());
    }
  }

  /** Sends a GET for a page of text, and fails unless that succeeds. */
  public static String text(HttpURLConnection request) throws IOException {
    try (InputStream in = request.getInputStream()) {
      return new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
    }
  }

  /** Prepares a request, with the TLS of the cluster's other calls. */
  public static HttpURLConnection open(RemoteCluster cluster, String url, int timeoutMs)
      throws IOException {
    HttpURLConnection request = (HttpURLConnection) new URL(url).openConnection(Proxy.NO_PROXY);
    request.setInstanceFollowRedirects(false);
    request.setConnectTimeout(Math.min(CONNECT_TIMEOUT_MS, timeoutMs));
    request.setReadTimeout(timeoutMs);
    ClientTls tls = cluster.tls();
    if (tls != null && request instanceof HttpsURLConnection secure) {
      secure.setSSLSocketFactory(tls.sockets());
      if (!tls.verifies()) {
        secure.setHostnameVerifier((host, session) -> !tls.verifies());
      }
    }
    return request;
  }
}
