package io.mooring.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.EtcdError;
import io.mooring.api.util.Digests;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Serves the console's static files from the class path. Each file is loaded on first request and
 * then cached; together they take about 400 KB. They contain no user data, so they are served
 * without authentication. Thread-safe.
 *
 * <p>The vertx-web {@code StaticHandler} is not used because it would unpack the files into a
 * directory, and would prefer files of the same name in the working directory.
 */
public final class Assets {

  private static final String INDEX = "index.html";
  private static final String CONSOLE_RESOURCES = "/io/mooring/console/web/";
  private static final String WEBJARS = "/META-INF/resources/webjars/";

  /**
   * Maps each directory under {@code vendor/} to its WebJar path. The versions must match the POMs.
   */
  private static final Map<String, String> LIBRARIES =
      Map.of(
          "lit", "lit/3.3.2/",
          "lit-html", "lit-html/3.3.2/",
          "lit-element", "lit-element/4.2.2/",
          "reactive-element", "lit__reactive-element/2.1.2/",
          "uplot", "uplot/1.6.30/dist/");

  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "svg", "image/svg+xml");

  /** Valid asset paths. Directory names cannot contain a dot, which prevents path traversal. */
  private static final String ASSET_PATH =
      "(?:vendor/([a-z-]{1,20})/)?((?:[a-z-]{1,30}/){0,3}[\\w-][\\w.-]{0,60}\\.(html|js|css|svg))";

  /**
   * The Content Security Policy. The only inline script is the import map, which is allowed by its
   * hash.
   */
  @SuppressWarnings("InlineFormatString") // the policy is documented here
  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self' 'sha256-%s'; style-src 'self'; img-src 'self';"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'; trusted-types lit-html";

  private record Asset(Buffer content, String type, String etag, String policy) {}

  private final Pattern assetPathPattern = Pattern.compile(ASSET_PATH);
  private final Map<String, Asset> loaded = new ConcurrentHashMap<>();
  private final ReaderPool readers;

  /**
   * Creates the asset cache of a member.
   *
   * @param readers the threads that load files, since that may block on disk I/O
   */
  public Assets(ReaderPool readers) {
    this.readers = readers;
  }

  /**
   * Serves a file, or passes the request to the next handler if the file does not exist.
   *
   * @param path relative to {@code /console/}; empty for the index page
   */
  void serve(RoutingContext context, Loop loop, String path) {
    HttpMethod method = context.request().method();
    if (!method.equals(HttpMethod.GET) && !method.equals(HttpMethod.HEAD)) {
      context.response().setStatusCode(405).putHeader(HttpHeaders.ALLOW, "GET, HEAD").end();
      return;
    }
    String name = path.isEmpty() ? INDEX : path;
    Asset cached = loaded.get(name);
    Future<@Nullable Asset> found =
        cached != null
            ? Future.succeededFuture(cached)
            : readers.submit(loop, () -> load(name), EtcdError.TOO_MANY_REQUESTS);
    found
        .onFailure(busy -> context.response().setStatusCode(503).end())
        .onSuccess(asset -> {
          if (asset == null) {
            context.next();
          } else if (!context.response().closed()) {
            send(context, asset);
          }
        });
  }

  /** Makes browsers revalidate on every use, so that they never mix files from two releases. */
  private static void send(RoutingContext context, Asset asset) {
    HttpServerResponse response =
        context
            .response()
            .putHeader(HttpHeaders.CACHE_CONTROL, "no-cache")
            .putHeader(HttpHeaders.ETAG, asset.etag())
            .putHeader("Content-Security-Policy", asset.policy())
            .putHeader("Referrer-Policy", "same-origin");
    if (asset.etag().equals(context.request().getHeader(HttpHeaders.IF_NONE_MATCH))) {
      response.setStatusCode(304).end();
    } else {
      // Over HTTP/2, Vert.x would send a body even for a HEAD request.
      boolean head = context.request().method().equals(HttpMethod.HEAD);
      response
          .putHeader(HttpHeaders.CONTENT_TYPE, asset.type())
          .end(head ? Buffer.buffer() : asset.content());
    }
  }

  private @Nullable Asset load(String name) {
    Matcher matcher = assetPathPattern.matcher(name);
    if (!matcher.matches()) {
      return null;
    }
    String library = matcher.group(1);
    if (library != null && !LIBRARIES.containsKey(library)) {
      return null;
    }
    String directory = library == null ? CONSOLE_RESOURCES : WEBJARS + LIBRARIES.get(library);
    try (InputStream file = Assets.class.getResourceAsStream(directory + matcher.group(2))) {
      if (file == null) {
        return null;
      }
      byte[] content = file.readAllBytes();
      Asset asset =
          new Asset(
              Buffer.buffer(content),
              Check.present(CONTENT_TYPES.get(matcher.group(3)), "unknown file type"),
              '"' + sha256(content) + '"',
              name.equals(INDEX)
                  ? CONTENT_SECURITY_POLICY.formatted(sha256(importMap(content)))
                  : "default-src 'none'");
      loaded.put(name, asset);
      return asset;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Extracts the import map with line endings normalized to LF, as browsers do before hashing it.
   */
  private static byte[] importMap(byte[] page) {
    String html = new String(page, UTF_8).replace("\r\n", "\n");
    String opening = "<script type=\"importmap\">";
    int start = html.indexOf(opening) + opening.length();
    return html.substring(start, html.indexOf("</script>", start)).getBytes(UTF_8);
  }

  private static String sha256(byte[] bytes) {
    return Base64.getEncoder().encodeToString(Digests.sha256().digest(bytes));
  }
}
