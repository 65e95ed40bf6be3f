package io.mooring.it.dialect;

import io.mooring.golden.GoldenFile;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The exact answers of Eureka's routes, and the values that they store. Clients parse the former,
 * and members of other versions read the latter.
 *
 * <pre>
 *   json|xml|plain METHOD PATH [BODY]   a request that sends and accepts this format
 *   peer METHOD PATH [BODY]             a request in JSON from an Eureka server
 *   put KEY VALUE                       writes a key
 *   stored                              prints all keys, their values and the TTLs of their leases
 *   advance SECONDS                     lets time pass
 * </pre>
 */
@Tag("gate")
class EurekaWireIT {

  private static final Path TRANSCRIPT =
      Path.of("src/test/resources/io/mooring/it/dialect/eureka-wire.txt");

  private static final String JSON = "application/json";
  private static final String XML = "application/xml";

  @Test
  void answersAndStoredValuesAreThoseOfTheTranscript() {
    try (MooringCluster cluster = MooringCluster.builder().eureka().start()) {
      GoldenFile.check(TRANSCRIPT, line -> withoutClock(play(cluster, line)));
    }
  }

  private static String withoutClock(String output) {
    return output.replaceAll("\\b[0-9]{13}\\b", "NOW");
  }

  private static String play(MooringCluster cluster, String line) {
    JsonClient eureka = new JsonClient(cluster.member(0).eurekaUrl().getPort());
    JsonClient store = new JsonClient(cluster.member(0).clientUrl().getPort());
    String[] words = line.split(" ", 4);
    return switch (words[0]) {
      case "json" -> request(eureka, words, "Accept", JSON, "Content-Type", JSON);
      case "xml" -> request(eureka, words, "Accept", XML, "Content-Type", XML);
      case "plain" -> request(eureka, words);
      case "peer" -> {
        JsonClient peer = eureka.with("x-netflix-discovery-replication", "true");
        yield request(peer, words, "Accept", JSON, "Content-Type", JSON);
      }
      case "put" -> {
        store.put(words[1], words[2], 0);
        yield "";
      }
      case "stored" -> stored(store);
      case "advance" -> {
        cluster.advance(Duration.ofSeconds(Long.parseLong(words[1])));
        yield "";
      }
      default -> throw new IllegalArgumentException(line);
    };
  }

  private static String request(JsonClient client, String[] words, String... headers) {
    String body = words.length > 3 ? words[3] : "";
    HttpResponse<String> reply = client.send(words[1] + " " + words[2], body, headers);
    List<String> parts = new ArrayList<>(List.of(Integer.toString(reply.statusCode())));
    reply.headers().firstValue("Content-Type").ifPresent(parts::add);
    if (!reply.body().isEmpty()) {
      parts.add(reply.body().replace("\n", "\\n"));
    }
    return String.join(" ", parts) + "\n";
  }

  private static String stored(JsonClient store) {
    JsonObject range = JsonClient.key("/").put("range_end", JsonClient.base64("0"));
    StringBuilder out = new StringBuilder();
    for (Object element : store.rpc("kv/range", range).getJsonArray("kvs", new JsonArray())) {
      JsonObject entry = (JsonObject) element;
      out.append(JsonClient.text(entry.getString("key")));
      if (entry.containsKey("lease")) {
        JsonObject lease = JsonObject.of("ID", entry.getString("lease"));
        out.append(" ttl=").append(store.rpc("lease/timetolive", lease).getString("grantedTTL"));
      }
      out.append(' ').append(JsonClient.text(entry.getString("value"))).append('\n');
    }
    return out.toString();
  }
}
