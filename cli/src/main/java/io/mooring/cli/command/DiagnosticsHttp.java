package io.mooring.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.base.StartupException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.util.function.Consumer;

/** Calls the diagnostics routes of the first endpoint that responds. Blocks. */
public final class DiagnosticsHttp {

  private static final String UNSUPPORTED =
      "this endpoint does not serve diagnostics: it may be etcd, an older Mooring release, or a"
          + " port for gRPC or metrics only; if the member has --listen-client-http-urls, use those"
          + " URLs";

  private DiagnosticsHttp() {}

  /**
   * Returns a route's result. The response has one JSON object per line: any number of {@code
   * progress} reports, followed by the result or an {@code error}.
   *
   * @throws StartupException if the request fails
   */
  public static JsonObject call(
      RemoteCluster cluster,
      Invocation invocation,
      String route,
      JsonObject arguments,
      Consumer<JsonObject> onProgress) {
    HttpURLConnection response;
    try {
      response =
          MemberHttp.sendWithFailover(
              cluster,
              "/diagnostics/" + route,
              arguments,
              cluster.transport().timeout(),
              url -> invocation.printError(url + " did not respond"));
      if (response.getResponseCode() != HttpURLConnection.HTTP_OK) {
        MemberHttp.Response error = MemberHttp.read(response);
        throw new StartupException(reason(error, cluster) + error.deniedNamespace(arguments));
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
      throw new StartupException(UNSUPPORTED);
    } catch (IOException e) {
      throw new StartupException(
          response.getURL().getAuthority() + " stopped responding: " + e.getMessage());
    }
  }

  private static String reason(MemberHttp.Response error, RemoteCluster cluster) {
    String message = error.body().getValue("message") instanceof String text ? text : "";
    if (error.status() == HttpURLConnection.HTTP_UNAUTHORIZED
        && cluster.authenticateRequest() == null) {
      return "this command requires --user and a password; it does not accept client certificates"
          + " as credentials";
    }
    return message.isEmpty() ? UNSUPPORTED : cleanMessage(message);
  }

  private static String cleanMessage(String text) {
    return SafeText.message(text.replaceFirst("^(mooring|etcdserver): ", ""));
  }
}
