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
 * A response. Without further pages it is immutable, so that many requests can share it.
 *
 * @param body its parts, which are never copied into one
 * @param pages the rest of a body that is too large to be in memory at once; null if there is none
 */
public record HttpReply(
    int status, Map<String, String> headers, List<byte[]> body, @Nullable Pages pages) {

  public static final String JSON = "application/json";

  /** What a route returns that writes the response itself; see {@link Exchange#routing}. */
  public static final HttpReply WRITTEN_BY_ROUTE = empty(0);

  /** The source of a streamed body, for one request. It must hold nothing that needs closing. */
  @FunctionalInterface
  public interface Pages {
    /**
     * Returns the next page, of about a MiB at most. Called on the request's loop when the caller
     * has read the page before, and not at all once it has disconnected.
     *
     * @return null after the last page. A failure resets the connection, so that the caller cannot
     *     take a part of the body for all of it
     */
    Future<byte @Nullable []> next();
  }

  /** Creates a reply whose body is complete. */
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

  /** Encodes what {@link Json#encode} can. */
  public static HttpReply json(int status, @Nullable Object value) {
    return of(status, JSON, List.of(Json.encode(value).getBytes(UTF_8)));
  }

  /** Returns it with one more header. */
  public HttpReply with(String name, String value) {
    Map<String, String> more = new HashMap<>(headers);
    more.put(name, value);
    return new HttpReply(status, more, body, pages);
  }

  /** Returns it with a header for any text: all but printable ASCII is percent-encoded. */
  public HttpReply withText(String name, String text) {
    return with(name, StatusMapper.percentEncode(text));
  }

  /** Returns it with a body that goes on in pages. */
  public HttpReply followedBy(Pages more) {
    return new HttpReply(status, headers, body, more);
  }

  /** Returns the size of the body, without further pages. */
  public long sizeBytes() {
    long bytes = 0;
    for (byte[] part : body) {
      bytes += part.length;
    }
    return bytes;
  }

  /** Returns whether another has the same status and the same parts. Pages are never the same. */
  public boolean hasContentOf(HttpReply other) {
    return status == other.status
        && pages == null
        && other.pages == null
        && body.size() == other.body.size()
        && IntStream.range(0, body.size())
            .allMatch(i -> Arrays.equals(body.get(i), other.body.get(i)));
  }
}
