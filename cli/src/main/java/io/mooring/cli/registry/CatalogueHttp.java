package io.mooring.cli.registry;

import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.base.StartException;
import io.mooring.cli.command.SafeText;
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
import org.jspecify.annotations.Nullable;

/** Calls the JSON API of a member's catalogue, for what etcd's API cannot do. */
final class CatalogueHttp {

  private static final int MAX_BYTES = 1 << 20;
  private static final int TIMEOUT_MS = 3_000;

  /** A member answers a write within 15 s, if only with an error. */
  private static final int WRITE_TIMEOUT_MS = 20_000;

  private record Answer(int status, JsonObject body) {}

  private CatalogueHttp() {}

  /**
   * Returns the {@code catalogue-prefixes} of the first endpoint that answers. A server without a
   * catalogue has none.
   *
   * @return empty if they cannot be known, as over a Unix socket or for the user of a certificate
   */
  static Optional<List<String>> prefixes(RemoteCluster cluster) {
    try {
      Answer answer = call(cluster, "prefixes", null);
      if (answer.body.getValue("prefixes") instanceof JsonArray entries) {
        return Optional.of(entries.stream().map(String::valueOf).toList());
      }
      return answer.status == HttpURLConnection.HTTP_NOT_FOUND
          ? Optional.of(List.of())
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty(); // the calls that follow report a cluster that does not answer
    }
  }

  /**
   * Sends a request that may be repeated to the first endpoint that answers.
   *
   * @throws StartException with the member's reason if it refuses, or if none answers
   */
  static JsonObject post(RemoteCluster cluster, String route, JsonObject body) {
    try {
      Answer answer = call(cluster, route, body);
      if (answer.status == HttpURLConnection.HTTP_OK) {
        return answer.body;
      }
      String reason =
          answer.status != HttpURLConnection.HTTP_NOT_FOUND
                  && answer.body.getValue("message") instanceof String text
              ? text.replaceFirst("^(mooring|etcdserver): ", "")
              : "the server is etcd, an older Mooring, or has no catalogue";
      throw new StartException(route + ": " + SafeText.message(reason));
    } catch (IOException e) {
      throw new StartException(
          route
              + ": no member answers at "
              + String.join(", ", cluster.endpoints())
              + ": "
              + e.getMessage());
    }
  }

  private static Answer call(RemoteCluster cluster, String route, @Nullable JsonObject body)
      throws IOException {
    IOException failure = new IOException("the catalogue's API is not called over a Unix socket");
    for (String url : cluster.endpoints()) {
      try {
        if (Endpoint.parse(url, false).socketPath() == null) {
          String address = url + "/catalogue/v1/" + route;
          Answer answer = send(open(cluster, address), body);
          AuthenticateRequest login = cluster.login();
          if (answer.status != HttpURLConnection.HTTP_UNAUTHORIZED || login == null) {
            return answer;
          }
          HttpURLConnection again = open(cluster, address);
          again.setRequestProperty(
              "Authorization", cluster.call(Rpc.AUTHENTICATE, login).getToken());
          return send(again, body);
        }
      } catch (IOException e) {
        failure = e;
      }
    }
    throw failure;
  }

  private static Answer send(HttpURLConnection request, @Nullable JsonObject body)
      throws IOException {
    if (body != null) {
      request.setReadTimeout(WRITE_TIMEOUT_MS);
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

  private static HttpURLConnection open(RemoteCluster cluster, String url) throws IOException {
    HttpURLConnection request = (HttpURLConnection) new URL(url).openConnection(Proxy.NO_PROXY);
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
