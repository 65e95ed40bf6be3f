package io.mooring.it.dialect.consul;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Consul or Mooring during one sequence of calls. Each server chooses its own session ids and
 * indexes. This class puts them into calls, and replaces them in answers with what they mean.
 */
final class Server {

  /** The state of the KV. The indexes of later answers are relative to its last reading. */
  static final Call ALL_KEYS = Call.get("kv/?recurse");

  // What stands for the value of X-Consul-Index.
  static final String RIGHT_INDEX = "right";
  static final String STUCK_INDEX = "has not risen with the change";

  private static final Pattern PLACEHOLDER = Pattern.compile("<(session|index|node) ?([^>]*)>");
  private static final Pattern NUMBER_IN_QUOTES = Pattern.compile("\"(<index [^>]*>)\"");
  private static final String UNKNOWN_SESSION = "00000000-0000-0000-0000-000000000001";
  private static final long STALE_INDEX = 1;
  private static final int TIMEOUT_MS = 60_000;

  private record Reply(int status, Map<String, List<String>> headers, String body) {

    String header(String name) {
      return headers.entrySet().stream()
          .filter(header -> name.equalsIgnoreCase(header.getKey()))
          .map(header -> header.getValue().get(0))
          .findAny()
          .orElse("");
    }

    long index() {
      String index = header("X-Consul-Index");
      return index.isEmpty() ? 0 : Long.parseLong(index);
    }
  }

  private final URI api;
  private final String node;
  private final List<String> sessions = new ArrayList<>();
  private Map<String, JsonObject> pairs = Map.of();
  private Map<String, JsonObject> pairsAsLastRead = Map.of();
  private final Map<Call, Reply> lastReplies = new HashMap<>();

  Server(URI url, String node) {
    this.api = url.resolve("/v1/");
    this.node = node;
  }

  /**
   * Returns the answer as an object with the fields {@code status}, {@code headers}, {@code body}.
   */
  JsonObject ask(Call call) {
    Reply reply = send(call);
    if (call.path().equals("session/create") && reply.status() == 200) {
      sessions.add(new JsonObject(reply.body()).getString("ID"));
    }
    if (call.equals(ALL_KEYS)) {
      pairsAsLastRead = pairsIn(reply);
    }
    String text = reply.body();
    for (int i = 0; i < sessions.size(); i++) {
      text = text.replace(sessions.get(i), "<session " + i + ">");
    }
    boolean isJson = reply.header("Content-Type").startsWith("application/json") && !text.isEmpty();
    return new JsonObject()
        .put("status", reply.status())
        .put("headers", headersOf(call, reply))
        .put("body", isJson ? withRelativeIndexes(Json.decodeValue(text)) : text);
  }

  /** Ends a step: both servers have agreed on their last reading of {@link #ALL_KEYS}. */
  void endStep() {
    pairs = pairsAsLastRead;
  }

  int sessionCount() {
    return sessions.size();
  }

  /** This client stays on the caller's thread, which makes the many calls much cheaper. */
  private Reply send(Call call) {
    try {
      String url = URI.create(api + filledIn(call.target())).toASCIIString();
      HttpURLConnection http = (HttpURLConnection) URI.create(url).toURL().openConnection();
      http.setRequestMethod(call.method());
      http.setRequestProperty("Accept", "*/*");
      http.setInstanceFollowRedirects(false);
      http.setReadTimeout(TIMEOUT_MS);
      if (call.method().equals("PUT")) {
        http.setDoOutput(true);
        http.getOutputStream().write(filledIn(call.body()).getBytes(UTF_8));
      }
      int status = http.getResponseCode();
      try (InputStream body = status < 400 ? http.getInputStream() : http.getErrorStream()) {
        String text = body == null ? "" : new String(body.readAllBytes(), UTF_8);
        return new Reply(status, http.getHeaderFields(), text);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(call.toString(), e);
    }
  }

  private String filledIn(String template) {
    return PLACEHOLDER
        .matcher(NUMBER_IN_QUOTES.matcher(template).replaceAll("$1"))
        .replaceAll(found ->
            switch (found.group(1)) {
              case "session" -> session(Integer.parseInt(found.group(2)));
              case "index" -> Long.toString(modifyIndex(found.group(2)));
              default -> node;
            });
  }

  private String session(int number) {
    return number < sessions.size() ? sessions.get(number) : UNKNOWN_SESSION;
  }

  private long modifyIndex(String key) {
    JsonObject pair = pairs.get(key);
    return pair == null ? STALE_INDEX : pair.getLong("ModifyIndex");
  }

  private static Map<String, JsonObject> pairsIn(Reply reply) {
    Map<String, JsonObject> found = new HashMap<>();
    if (reply.status() != 404) {
      assertThat(reply.status()).as(reply.body()).isEqualTo(200);
      for (Object pair : new JsonArray(reply.body())) {
        found.put(((JsonObject) pair).getString("Key"), (JsonObject) pair);
      }
    }
    return found;
  }

  /** Returns the headers that clients read. Errors other than 404 need none. */
  private JsonObject headersOf(Call call, Reply reply) {
    JsonObject headers = new JsonObject();
    if (!call.isRead() || (reply.status() != 200 && reply.status() != 404)) {
      return headers;
    }
    for (String name : List.of("X-Consul-KnownLeader", "X-Consul-LastContact")) {
      headers.put(name, reply.header(name));
    }
    if (reply.index() > 0) {
      // A blocking query would miss a change that leaves the index as it is.
      Reply earlier = lastReplies.put(call, reply);
      boolean missed =
          earlier != null
              && reply.index() <= earlier.index()
              && !earlier.body().equals(reply.body());
      headers.put("X-Consul-Index", missed ? STUCK_INDEX : RIGHT_INDEX);
    }
    return headers;
  }

  /** Only the indexes of keys are compared by their changes, since only they are conditions. */
  private @Nullable Object withRelativeIndexes(@Nullable Object json) {
    if (json instanceof JsonArray list) {
      list.forEach(this::withRelativeIndexes);
    } else if (json instanceof JsonObject object) {
      object.forEach(field -> withRelativeIndexes(field.getValue()));
      if (object.containsKey("ModifyIndex")) {
        long created = object.getLong("CreateIndex");
        long modified = object.getLong("ModifyIndex");
        if (object.containsKey("Key")) {
          JsonObject before = pairs.getOrDefault(object.getString("Key"), new JsonObject());
          object.put("CreateIndex", relative(created, before.getLong("CreateIndex", 0L)));
          object.put("ModifyIndex", relative(modified, before.getLong("ModifyIndex", 0L)));
        } else {
          object.put("CreateIndex", created > 0).put("ModifyIndex", modified > 0);
        }
      }
    }
    return json;
  }

  private static String relative(long index, long before) {
    if (index == before) {
      return "unchanged";
    }
    return index > before ? "raised" : "lowered";
  }
}
