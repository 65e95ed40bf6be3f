package io.mooring.cli.command;

import io.mooring.base.StartupException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.util.function.Consumer;

/** Calls the diagnostics routes of the first endpoint that responds. Blocks. */
public final class DiagnosticsHttp {

  private static final String UNSUPPORTED =
      "this endpoint does not serve diagnostics: it may be etcd, an older Mooring release, or a"
          + " port for gRPC or metrics only; if the member has --listen-client-http-urls, use those"
          + " URLs";

  private DiagnosticsHttp() {}

  /**
   * Returns a route's result.
   *
   * @throws StartupException if the request fails
   */
  public static JsonObject call(
      RemoteCluster cluster,
      Invocation invocation,
      String route,
      JsonObject arguments,
      Consumer<JsonObject> onProgress) {
    return MemberHttp.call(
        cluster,
        "/diagnostics/" + route,
        arguments,
        cluster.transport().timeout(),
        UNSUPPORTED,
        url -> invocation.printError(url + " did not respond"),
        onProgress);
  }
}
