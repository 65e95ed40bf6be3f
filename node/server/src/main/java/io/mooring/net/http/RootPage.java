package io.mooring.net.http;

import io.mooring.base.MemberInfo;
import java.util.Locale;

/**
 * The page at the root of a client URL, for people who open it in a browser or with curl. It
 * identifies the member and lists the other endpoints. etcd has no such page.
 */
final class RootPage {

  static final String HTML = "text/html; charset=utf-8";

  private final String html;
  private final String text;

  /**
   * Creates a member's root page.
   *
   * @param console whether the console is enabled, in which case browsers get it instead of this
   *     page
   */
  RootPage(MemberInfo member, boolean console) {
    String product =
        "Mooring %s, a strongly consistent key-value store that implements the etcd v3 API (%s)."
            .formatted(member.ownVersion(), member.etcdVersion());
    String identity =
        String.format(
            Locale.ROOT,
            "This is member %x of cluster %x, using the %s storage engine.",
            member.memberId(),
            member.clusterId(),
            member.engine());
    text =
        """
        %s
        %s

        Read and write data over gRPC with any etcd client:
          etcdctl put greeting hello
        or as JSON (greeting in base64):
          curl localhost:2379/v3/kv/range -d '{"key": "Z3JlZXRpbmc="}'

        HTTP endpoints:
          /version            server and cluster versions
          /health             whether this member can serve requests
          /livez, /readyz     liveness and readiness probes; ?verbose shows each check
          /metrics            Prometheus metrics
        %s\
        """
            .formatted(product, identity, console ? "  /console/           web console\n" : "");
    html =
        """
        <!DOCTYPE html>
        <html lang="en">
        <head>
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width">
        <title>Mooring</title>
        </head>
        <body>
        <h1>Mooring</h1>
        <p>%s</p>
        <p>%s</p>
        <p>Read and write data over gRPC with any etcd client:</p>
        <pre>etcdctl put greeting hello</pre>
        <p>or as JSON (<code>greeting</code> in base64):</p>
        <pre>curl localhost:2379/v3/kv/range -d '{"key": "Z3JlZXRpbmc="}'</pre>
        <p>HTTP endpoints:</p>
        <ul>
        <li><a href="/version">/version</a>: server and cluster versions</li>
        <li><a href="/health">/health</a>: whether this member can serve requests</li>
        <li><a href="/livez?verbose">/livez</a>, <a href="/readyz?verbose">/readyz</a>: liveness and
        readiness probes</li>
        <li><a href="/metrics">/metrics</a>: Prometheus metrics</li>
        </ul>
        </body>
        </html>
        """
            .formatted(product, identity);
  }

  String html() {
    return html;
  }

  String text() {
    return text;
  }
}
