package io.mooring.net.http;

import io.mooring.base.MemberInfo;
import java.util.Locale;

/**
 * The page at the root of a client URL, for people who open it in a browser or with curl. It names
 * the member and lists the other pages. etcd has no such page.
 */
final class RootPage {

  static final String HTML = "text/html; charset=utf-8";

  private final String html;
  private final String text;

  /**
   * Creates the page of a member.
   *
   * @param console whether there is a console, which browsers then get in place of this page
   */
  RootPage(MemberInfo member, boolean console) {
    String product =
        "Mooring %s, a strongly consistent key-value store that speaks etcd's v3 API (%s)."
            .formatted(member.ownVersion(), member.etcdVersion());
    String identity =
        String.format(
            Locale.ROOT,
            "This is member %x of cluster %x, on the storage engine %s.",
            member.memberId(),
            member.clusterId(),
            member.engine());
    text =
        """
        %s
        %s

        Data is read and written by gRPC, with any client of etcd:
          etcdctl put greeting hello
        or as JSON (greeting in base64):
          curl localhost:2379/v3/kv/range -d '{"key": "Z3JlZXRpbmc="}'

        Over HTTP:
          /version            versions of server and cluster
          /health             whether this member can serve
          /livez, /readyz     the same as probes; ?verbose shows each check
          /metrics            figures for Prometheus
        %s"""
            .formatted(
                product,
                identity,
                console ? "  /console/           the console, for a browser\n" : "");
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
        <p>Data is read and written by gRPC, with any client of etcd:</p>
        <pre>etcdctl put greeting hello</pre>
        <p>or as JSON (<code>greeting</code> in base64):</p>
        <pre>curl localhost:2379/v3/kv/range -d '{"key": "Z3JlZXRpbmc="}'</pre>
        <p>Over HTTP:</p>
        <ul>
        <li><a href="/version">/version</a>: versions of server and cluster</li>
        <li><a href="/health">/health</a>: whether this member can serve</li>
        <li><a href="/livez?verbose">/livez</a>, <a href="/readyz?verbose">/readyz</a>: the same as
        probes, check by check</li>
        <li><a href="/metrics">/metrics</a>: figures for Prometheus</li>
        </ul>
        </body>
        </html>
        """
            .formatted(product, identity);
  }

  /** The page for a browser. */
  String html() {
    return html;
  }

  /** The page for a terminal. */
  String text() {
    return text;
  }
}
