package io.mooring.dialect;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.json.Json;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A response. Immutable, so that many requests can share it.
 *
 * @param body its parts, which are never copied into one
 */
public record HttpReply(int status, Map<String, String> headers, List<byte[]> body) {

  public static final String JSON = "application/json";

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
    return new HttpReply(status, more, body);
  }

  /** Returns whether another has the same status, and the same parts. */
  public boolean hasContentOf(HttpReply other) {
    return status == other.status
        && body.size() == other.body.size()
        && IntStream.range(0, body.size())
            .allMatch(i -> Arrays.equals(body.get(i), other.body.get(i)));
  }
}
