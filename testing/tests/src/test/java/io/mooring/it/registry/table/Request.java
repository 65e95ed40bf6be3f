package io.mooring.it.registry.table;

import io.mooring.it.registry.table.Answer.Outcome;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonObject;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A request over HTTP. Its path and its body may have the variables of {@link Trial#expand}, and
 * the body single quotes.
 */
record Request(Api api, String method, String path, String body) implements Call {

  enum Api {
    JSON("/catalogue/v1/", ClusterMember::clientUrl),
    EUREKA("/eureka/", ClusterMember::eurekaUrl),
    CONSUL("/v1/", ClusterMember::consulUrl);

    private final String base;

    @SuppressWarnings("ImmutableEnumChecker") // a reference to a method has no state
    private final Function<ClusterMember, URI> url;

    Api(String base, Function<ClusterMember, URI> url) {
      this.base = base;
      this.url = url;
    }

    /** The line is as in {@code GET services}; a path without a leading slash is below the base. */
    Request request(String line, String body) {
      String[] words = line.split(" ", 2);
      return new Request(
          this, words[0], words[1].startsWith("/") ? words[1] : base + words[1], body);
    }

    Request request(String line) {
      return request(line, "");
    }

    /** Returns a client that sends the password of the user. */
    JsonClient client(ClusterMember member, String consulNamespace) {
      return new JsonClient(URI.create("http://" + url.apply(member).getAuthority()))
          .with("Authorization", "Basic " + JsonClient.base64(Site.USER + ":" + Site.PASSWORD))
          .with("Content-Type", "application/json")
          .with("Accept", "application/json")
          .with("X-Consul-Namespace", consulNamespace);
    }
  }

  @Override
  public Answer make(Trial trial, ClusterMember member, int number) {
    JsonClient http = api.client(member, trial.name);
    String line = method + " " + trial.expand(path, number);
    try {
      if (path.startsWith(Api.JSON.base + "watch")) {
        return firstLine(http.send(line, "", BodyHandlers.ofLines()));
      }
      HttpResponse<String> reply = http.send(line, trial.expand(body, number).replace('\'', '"'));
      if (path.endsWith("session/create") && reply.statusCode() == 200) {
        trial.keepSession(new JsonObject(reply.body()).getString("ID"));
      }
      String error = reply.headers().firstValue("X-Mooring-Error").orElse("");
      return answer(reply.statusCode(), reply.body() + error);
    } catch (UncheckedIOException e) {
      return new Answer(Outcome.FAILED, e.toString());
    }
  }

  private static Answer firstLine(HttpResponse<Stream<String>> stream) {
    try (Stream<String> lines = stream.body()) {
      return answer(stream.statusCode(), lines.findFirst().orElse(""));
    }
  }

  private static Answer answer(int status, String text) {
    boolean declined =
        status == 404
            || text.equals("false") // Consul's KV
            || text.contains("\"OpIndex\"") // its transactions
            || text.contains("\"statusCode\":4"); // an item of Eureka's batches
    if (declined) {
      return new Answer(Outcome.DECLINED, text);
    }
    return status / 100 == 2
        ? new Answer(Outcome.DONE, text)
        : new Answer(Outcome.FAILED, status + " " + text);
  }

  @Override
  public boolean varies() {
    return (path + body).contains("$n") || body.contains("$b");
  }

  @Override
  public String toString() {
    return (method + " " + path + " " + body.substring(0, Math.min(70, body.length()))).strip();
  }
}
