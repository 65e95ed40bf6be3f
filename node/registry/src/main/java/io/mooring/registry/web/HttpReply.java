package io.mooring.registry.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.net.grpc.StatusMapper;
import io.vertx.core.Future;
import io.vertx.core.json.Json;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response. Without {@code pages}, it is immutable and can be shared between requests.
 *
 * @param body the parts of the body, which are never concatenated
 * @param pages the rest of a body that is too large to keep in memory, or null
 */
public record HttpReply(
    int status, Map<String, String> headers, List<byte[]> body, @Nullable Pages pages) {

  public static final String JSON = "application/json";

  /** Returned by a route that writes the response itself; see {@link Exchange#routing}. */
  public static final HttpReply WRITTEN_BY_ROUTE = empty(0);

  /** The source of a streamed body for one request. It must not own resources that need closing. */
  @FunctionalInterface
  public interface Pages {
    /**
     * Returns the next page, of at most about 1 MiB. It is called on the request's event loop once
     * the client has read the previous page, and never after the client has disconnected.
     *
     * @return null after the last page. A failure resets the connection, so that the client cannot
     *     mistake a partial body for a complete one.
     */
    Future<byte @Nullable []> next();
  }

  /** Creates a response whose whole body is in memory. */
  public HttpReply(int status, Map<String, String> headers, List<byte[]> body) {
    this(status, headers, body, null);
  }

  public static HttpReply empty(int status) {
    return new HttpReply(status, Map.of(), List.of());
  }

  public static HttpReply of(int status, String type, List<byte[]> body) {
    return new HttpReply(status, Map.of("Content-Type", type), body);
  }

  public static HttpReply text(int status, String text) {
    return of(status, "text/plain; charset=utf-8", List.of(text.getBytes(UTF_8)))
        .with("X-Content-Type-Options", "nosniff");
  }

  /** Returns a JSON response for any value that {@link Json#encode} supports. */
  public static HttpReply json(int status, @Nullable Object value) {
    return of(status, JSON, List.of(Json.encode(value).getBytes(UTF_8)));
  }

  /** Returns a copy with an additional header. */
  public HttpReply with(String name, String value) {
    Map<String, String> more = new HashMap<>(headers);
    more.put(name, value);
    return new HttpReply(status, more, body, pages);
  }

  /**
   * Returns a copy with a header that may contain arbitrary text. Everything except printable ASCII
   * is percent-encoded.
   */
  public HttpReply withText(String name, String text) {
    return with(name, StatusMapper.percentEncode(text));
  }

  /** Returns a copy whose body continues with the given pages. */
  public HttpReply followedBy(Pages more) {
    return new HttpReply(status, headers, body, more);
  }

  /** Returns the size of the body, excluding any pages. */
  public long sizeBytes() {
    long bytes = 0;
    for (byte[] part : body) {
      bytes += part.length;
    }
    return bytes;
  }

  /**
   * Returns whether another response has the same status and body parts. Always false if either has
   * pages.
   */
  public boolean hasContentOf(HttpReply other) {
    return status == other.status
        && pages == null
        && other.pages == null
        && body.size() == other.body.size()
        && IntStream.range(0, body.size())
            .allMatch(i -> Arrays.equals(body.get(i), other.body.get(i)));
  }
}
