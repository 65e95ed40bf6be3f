package io.mooring.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;

/**
 * Calls the JSON API of a member's catalogue, and writes keys through its gateway. JSON may have
 * single quotes.
 */
public record CatalogueClient(JsonClient http) {

  public CatalogueClient(int port) {
    this(new JsonClient(port).with("Content-Type", "application/json"));
  }

  public int port() {
    return http.url().getPort();
  }

  public CatalogueClient with(String header, String value) {
    return new CatalogueClient(http.with(header, value));
  }

  /** Sends a request such as {@code GET services}, and returns when the response has begun. */
  public HttpResponse<InputStream> open(String line, String body) {
    String[] words = line.split(" ", 2);
    String path = words[1].startsWith("/") ? words[1] : "/catalogue/v1/" + words[1];
    return http.send(words[0] + " " + path, body.replace('\'', '"'), BodyHandlers.ofInputStream());
  }

  /** Returns the status and the first line of a response. */
  public String outcome(String line, String body) {
    HttpResponse<InputStream> response = open(line, body);
    try (Lines lines = new Lines(response)) {
      return response.statusCode() + " " + lines.next().encode();
    }
  }

  /** Sends a request that must succeed. */
  public JsonObject call(String line, String body) {
    String outcome = outcome(line, body);
    assertThat(outcome).as(line).startsWith("200 ");
    return new JsonObject(outcome.substring(4));
  }

  public JsonObject get(String path) {
    return call("GET " + path, "");
  }

  /** Returns one field of each item of a list. */
  public List<Object> each(String path, String field) {
    return get(path).getJsonArray(path.split("\\?", 2)[0]).stream()
        .map(item -> ((JsonObject) item).getValue(field))
        .toList();
  }

  public Lines watch(String query) {
    return new Lines(open("GET watch?" + query, ""));
  }

  public JsonObject rpc(String path, String json) {
    return http.rpc(path, json);
  }

  public void put(String key, String value, long lease) {
    http.put(key, value.replace('\'', '"'), lease);
  }

  /** Registers an instance in the layout of Kratos. */
  public void register(String service, String id, String zone, long lease) {
    put(
        "/microservices/" + service + "/" + id,
        "{'metadata':{'zone':'%s'},'endpoints':['grpc://10.0.0.1:9000']}".formatted(zone),
        lease);
  }

  public void delete(String key) {
    http.rpc("kv/deleterange", JsonClient.key(key));
  }

  /** The lines of a response. */
  public static final class Lines implements AutoCloseable {

    private final BufferedReader text;

    public Lines(HttpResponse<InputStream> response) {
      text = new BufferedReader(new InputStreamReader(response.body(), UTF_8));
    }

    public JsonObject next() {
      try {
        String line = text.readLine();
        assertThat(line).as("a further line").isNotNull();
        return new JsonObject(line);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** Returns the type of the next line that is no progress, and the id of its instance. */
    public String nextChange() {
      for (int progress = 0; progress < 5; progress++) {
        JsonObject line = next();
        JsonObject instance = line.getJsonObject("instance");
        if (!line.getString("type").equals("progress")) {
          return line.getString("type") + (instance == null ? "" : " " + instance.getString("id"));
        }
      }
      throw new AssertionError("no change has come");
    }

    @Override
    public void close() {
      try {
        text.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
