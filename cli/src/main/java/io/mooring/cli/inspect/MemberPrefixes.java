package io.mooring.cli.inspect;

import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.client.internal.Endpoint;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.net.tls.ClientTls;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URL;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.HttpsURLConnection;

/** Asks a member for its {@code catalogue-prefixes}, which only the catalogue's API tells. */
final class MemberPrefixes {

  private static final int MAX_BYTES = 1 << 20;
  private static final int TIMEOUT_MS = 3_000;

  private MemberPrefixes() {}

  /**
   * Returns the entries of the first endpoint that answers. A server without a catalogue has none.
   *
   * @return empty if they cannot be known, as over a Unix socket or for the user of a certificate
   */
  static Optional<List<String>> ask(RemoteCluster cluster) {
    for (String url : cluster.endpoints()) {
      try {
        if (Endpoint.parse(url, false).socketPath() == null) {
          return Optional.of(ask(cluster, url));
        }
      } catch (IOException | DecodeException e) {
        // The next one may answer, and the calls that follow report a cluster that does not.
      }
    }
    return Optional.empty();
  }

  private static List<String> ask(RemoteCluster cluster, String url) throws IOException {
    HttpURLConnection request = get(cluster, url);
    AuthenticateRequest login = cluster.login();
    if (request.getResponseCode() == HttpURLConnection.HTTP_UNAUTHORIZED && login != null) {
      request = get(cluster, url);
      request.setRequestProperty("Authorization", cluster.call(Rpc.AUTHENTICATE, login).getToken());
    }
    if (request.getResponseCode() == HttpURLConnection.HTTP_NOT_FOUND) {
      return List.of();
    }
    try (InputStream body = request.getInputStream()) {
      JsonObject answer = new JsonObject(Buffer.buffer(body.readNBytes(MAX_BYTES)));
      if (answer.getValue("prefixes") instanceof JsonArray entries) {
        return entries.stream().map(String::valueOf).toList();
      }
      throw new IOException("the answer is not that of a catalogue");
    }
  }

  private static HttpURLConnection get(RemoteCluster cluster, String url) throws IOException {
    HttpURLConnection request =
        (HttpURLConnection) new URL(url + "/catalogue/v1/prefixes").openConnection(Proxy.NO_PROXY);
    request.setInstanceFollowRedirects(false);
    request.setConnectTimeout(TIMEOUT_MS);
    request.setReadTimeout(TIMEOUT_MS);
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
