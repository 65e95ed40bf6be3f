package io.mooring.it.dialect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Replays {@code consul-formats.txt}, which pins Consul's answers and the stored keys byte by byte.
 * Members of earlier releases read and write these keys, too.
 *
 * <pre>
 *   &gt; METHOD PATH [BODY]   a request, followed by its status, its index and its body
 *   &gt; keys PREFIX          followed by each key with its value
 *   &gt; etcd KEY VALUE       a put through etcd's API
 *   &gt; mask indexes         from here on, indexes stand as N
 * </pre>
 *
 * Ids of sessions and leases and the leader's port are random, and stand as {@code SESSION1},
 * {@code LEASE} and {@code LEADER}.
 */
@Tag("gate")
class ConsulFormatsIT {

  private final Map<String, String> sessionsByName = new HashMap<>();
  private boolean masksIndexes;

  @Test
  void answersAndStoredKeysStayAsTheyAre() throws IOException {
    List<String> expected;
    try (InputStream file = getClass().getResourceAsStream("consul-formats.txt")) {
      expected = new String(Objects.requireNonNull(file).readAllBytes(), UTF_8).lines().toList();
    }
    List<String> actual = new ArrayList<>();
    try (MooringCluster cluster = MooringCluster.builder().consul().healthChecks().start();
        MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      ConsulClient consul = ConsulClient.of(cluster.member(0));
      for (String line : expected) {
        if (line.startsWith("> ")) {
          actual.add(line);
          run(consul, client, line.substring(2)).forEach(result -> actual.add(masked(result)));
        } else if (line.isEmpty() || line.startsWith("#")) {
          actual.add(line);
        }
      }
    }
    for (int i = 0; i < Math.min(actual.size(), expected.size()); i++) {
      assertThat(actual.get(i)).as("line %d", i + 1).isEqualTo(expected.get(i));
    }
    assertThat(actual).hasSameSizeAs(expected);
  }

  private List<String> run(ConsulClient consul, MooringClient client, String command) {
    for (Map.Entry<String, String> session : sessionsByName.entrySet()) {
      command = command.replace(session.getKey(), session.getValue());
    }
    String[] words = command.split(" ", 3);
    String verb = words[0];
    String path = words[1];
    String body = words.length > 2 ? words[2] : "";
    if (verb.equals("keys")) {
      return client.blocking().execute(Get.prefix(path)).keyValues().stream()
          .map(key -> key.key() + (key.lease() == 0 ? "" : " (leased)") + " =" + key.value())
          .toList();
    }
    if (verb.equals("mask")) {
      masksIndexes = true;
      return List.of();
    }
    if (verb.equals("etcd")) {
      client.blocking().put(path, body);
      return List.of();
    }
    HttpResponse<String> reply = consul.send(verb + " " + path, body);
    if (path.startsWith("session/create") && reply.statusCode() == 200) {
      sessionsByName.put(
          "SESSION" + (sessionsByName.size() + 1), new JsonObject(reply.body()).getString("ID"));
    }
    String index = reply.headers().firstValue("X-Consul-Index").map(" @"::concat).orElse("");
    return List.of((reply.statusCode() + index + " " + reply.body()).strip());
  }

  private String masked(String result) {
    for (Map.Entry<String, String> session : sessionsByName.entrySet()) {
      result = result.replace(session.getValue(), session.getKey());
    }
    if (masksIndexes) {
      result = result.replaceAll("(^[0-9]+ @|(?:Create|Modify)Index\":)[0-9]+", "$1N");
    }
    result = result.replaceAll("(\"leader_addr\":\")[^\"]+", "$1LEADER");
    return result.replaceAll("(\"lease\":\"|/lease/)[0-9a-f]+", "$1LEASE");
  }
}
