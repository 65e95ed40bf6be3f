package io.mooring.it.registry.model;

import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;

/** One HTTP API of one member. A request without a response is a reply, too. */
record Http(URI base) {

  static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * A response.
   *
   * @param status 0 if none came
   * @param text the body, and the reason of an error
   * @param index Consul's; 0 if there is none
   */
  record Reply(int status, String text, long index) {

    private static final Pattern TRANSIENT =
        Pattern.compile("leader|timed out|in time|stopped|too many requests");

    static Reply of(HttpResponse<String> response) {
      return new Reply(
          response.statusCode(),
          response.body() + response.headers().firstValue("X-Mooring-Error").orElse(""),
          response.headers().firstValueAsLong("X-Consul-Index").orElse(0));
    }

    static Reply none(Throwable cause) {
      return new Reply(0, cause.toString(), 0);
    }

    boolean isSuccess() {
      return status / 100 == 2;
    }

    /** Whether the request may or may not have had its effect, as during an election. */
    boolean isUndecided() {
      return status == 0 || (!isSuccess() && TRANSIENT.matcher(text).find());
    }

    JsonObject object() {
      return new JsonObject(text);
    }

    List<JsonObject> objects() {
      return Http.objects(new JsonArray(text));
    }

    @Override
    public String toString() {
      return status + " " + text.strip();
    }
  }

  static Http api(ClusterMember member) {
    return new Http(member.clientUrl().resolve("/catalogue/v1/"));
  }

  static Http gateway(ClusterMember member) {
    return new Http(member.clientUrl().resolve("/v3/"));
  }

  static Http eureka(ClusterMember member) {
    return new Http(member.eurekaUrl());
  }

  static Http consul(ClusterMember member) {
    return new Http(member.consulUrl().resolve("/v1/"));
  }

  static List<JsonObject> objects(JsonArray array) {
    return array.stream().map(JsonObject.class::cast).toList();
  }

  /**
   * Returns a request.
   *
   * @param line such as {@code GET services}
   */
  HttpRequest.Builder request(String line, Object body) {
    String[] words = line.split(" ", 2);
    return HttpRequest.newBuilder(URI.create(base + words[1]))
        .header("Content-Type", "application/json")
        .header("Accept", "application/json")
        .method(words[0], HttpRequest.BodyPublishers.ofString(body.toString()));
  }

  /** Sends a request once. */
  Reply send(String line, Object body) {
    try {
      return Reply.of(
          CLIENT.send(request(line, body).timeout(TIMEOUT).build(), BodyHandlers.ofString()));
    } catch (IOException e) {
      return Reply.none(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  Reply send(String line) {
    return send(line, "");
  }

  /** Repeats a request until it has succeeded or is refused. The member must have a majority. */
  Reply decide(String line, Object body) {
    AtomicReference<Reply> last = new AtomicReference<>();
    Breach.eventually(() -> {
      last.set(send(line, body));
      if (last.get().isUndecided()) {
        throw Breach.ifLasting("G1", "%s at %s gets %s", line, base, last.get());
      }
    });
    return last.get();
  }

  Reply decide(String line) {
    return decide(line, "");
  }

  /** Like {@link #decide}, for a request that there is no reason to refuse. */
  Reply require(String line, Object body) {
    Reply reply = decide(line, body);
    if (!reply.isSuccess()) {
      throw Breach.of("G1", "%s %s at %s is refused: %s", line, body, base, reply);
    }
    return reply;
  }

  Reply require(String line) {
    return require(line, "");
  }

  /** Sends a query that may wait for minutes. */
  CompletableFuture<Reply> block(String path) {
    return CLIENT
        .sendAsync(request("GET " + path, "").build(), BodyHandlers.ofString())
        .handle((response, cause) -> cause == null ? Reply.of(response) : Reply.none(cause));
  }
}
