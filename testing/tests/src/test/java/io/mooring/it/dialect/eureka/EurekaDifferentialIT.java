package io.mooring.it.dialect.eureka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Seed;
import io.mooring.it.dialect.KnownDifferences;
import io.mooring.it.dialect.eureka.Call.Kind;
import io.mooring.it.dialect.eureka.Call.Name;
import io.mooring.it.dialect.eureka.Call.Via;
import io.mooring.it.dialect.eureka.Comparison.Read;
import io.mooring.it.dialect.eureka.Comparison.Write;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends random sequences of calls to Mooring and to a real Eureka server. Their answers must agree,
 * and so must the instance after each write, except as {@link EurekaDifference} says. Once an
 * instance differs, it is cancelled on both servers, and the sequence goes on.
 */
@Tag("gate")
class EurekaDifferentialIT {

  private static final long SEED_OF_CI = 1;
  private static final int SEQUENCES = 10;
  private static final int WRITES_IN_SEQUENCE = 150;

  private final KnownDifferences<EurekaDifference> known =
      new KnownDifferences<>(EurekaDifference.class);

  /** The first example of each kind of failure, so that one run shows all kinds. */
  private final Map<String, String> failures = new LinkedHashMap<>();

  private final Map<Name, Answer> agreed = new HashMap<>();
  private final Set<Name> ofPeer = new HashSet<>();
  private int comparedHashCodesOfDeltas;

  private JsonClient eureka;
  private JsonClient mooring;
  private RandomCalls calls;

  @Test
  void answersAndInstancesAgree(@TempDir Path folder) throws IOException {
    long seed = Seed.of("differential.seed");
    try (RealEureka server = RealEureka.start(folder.resolve("eureka.log"));
        MooringCluster cluster = MooringCluster.builder().eureka().start()) {
      eureka = new JsonClient(server.url());
      mooring = new JsonClient(cluster.member(0).eurekaUrl());
      // Otherwise only the last sequence would compare hash codes, and a periodic resync, which
      // depends on the time of day, could cover all of it.
      cluster.advance(Duration.ofSeconds(100));
      for (int sequence = 0; sequence < SEQUENCES; sequence++) {
        calls = new RandomCalls(seed * 1_000_003 + sequence * 7_919L, sequence);
        runSequence();
        cluster.advance(Duration.ofSeconds(50)); // a member's first deltas have no hash code
      }
    }
    assertThat(failures.values()).as("differences with -Ddifferential.seed=%d", seed).isEmpty();
    assertThat(comparedHashCodesOfDeltas).isPositive();
    if (seed == SEED_OF_CI) {
      known.assertAllOccurred(); // another seed may miss a rare one
    }
  }

  private void runSequence() throws IOException {
    for (int i = 0; i < WRITES_IN_SEQUENCE; i++) {
      write(calls.nextWrite());
      if (calls.oneIn(4)) {
        read(calls.nextRead(), calls.oneIn(2), calls.oneIn(2));
      }
    }
    calls.names().forEach(this::cancelOnBoth);
  }

  // Writes.

  private void write(List<Call> sent) {
    List<Answer> theirs = send(eureka, sent);
    List<Answer> ours = send(mooring, sent);
    for (int i = 0; i < sent.size(); i++) {
      Call call = sent.get(i);
      Name name = call.name();
      Answer before = agreed.getOrDefault(name, new Answer(Map.of()));
      Write write =
          new Write(
              call,
              before,
              ofPeer.contains(name),
              withInstance(theirs.get(i), eureka, name),
              withInstance(ours.get(i), mooring, name));
      if (compare(write, call.kind() + " " + call.via())) {
        agreed.put(name, write.mooring());
        trackOwner(write);
      } else {
        cancelOnBoth(name);
      }
    }
  }

  private static List<Answer> send(JsonClient server, List<Call> sent) {
    if (sent.get(0).via() != Via.BATCH) {
      return List.of(sent.get(0).sendTo(server));
    }
    JsonObject batch =
        JsonObject.of("replicationList", new JsonArray(sent.stream().map(Call::toItem).toList()));
    HttpResponse<String> response =
        server.send(
            "POST peerreplication/batch/",
            batch.encode(),
            "Content-Type",
            Answer.JSON,
            "Accept",
            Answer.JSON);
    assertThat(response.statusCode()).as("%s: %s", server.url(), batch).isEqualTo(200);
    List<Answer> results = new ArrayList<>();
    for (Object element : new JsonObject(response.body()).getJsonArray("responseList")) {
      JsonObject result = (JsonObject) element;
      results.add(Answer.of((Integer) result.remove("statusCode"), result));
    }
    assertThat(results).hasSameSizeAs(sent);
    return List.copyOf(results);
  }

  private static Answer withInstance(Answer answer, JsonClient server, Name name) {
    Map<String, String> fields = new TreeMap<>(answer.fields());
    Answer instance = Answer.of(server.send("GET " + name.path(), "", "Accept", Answer.JSON));
    instance.fields().forEach((path, value) -> fields.put("/after" + path, value));
    fields.remove("/after" + Answer.CODE);
    return new Answer(fields);
  }

  private void trackOwner(Write write) {
    Call call = write.call();
    boolean succeeded = write.mooring().get(Answer.CODE).startsWith("2");
    boolean replaced =
        write.is(Kind.REGISTER)
            && write.sentTimestamp().equals(write.mooring().get(Write.TIMESTAMP));
    boolean gone = write.mooring().get(Write.STATUS).isEmpty();
    if (succeeded && replaced && call.isFromPeer()) {
      ofPeer.add(call.name());
    } else if (gone
        || (succeeded && !call.isFromPeer() && (replaced || write.is(Kind.HEARTBEAT)))) {
      ofPeer.remove(call.name());
    }
  }

  /** It registers the instance first, so that both deltas have the same deleted document. */
  private void cancelOnBoth(Name name) {
    Call cancel = new Call(Kind.CANCEL, Via.CLIENT_JSON, name, Map.of(), new JsonObject());
    Call register =
        new Call(Kind.REGISTER, Via.CLIENT_JSON, name, Map.of(), calls.plainDocument(name));
    for (JsonClient server : List.of(eureka, mooring)) {
      cancel.sendTo(server);
      assertThat(register.sendTo(server).get(Answer.CODE)).isEqualTo("204");
      assertThat(cancel.sendTo(server).get(Answer.CODE)).isEqualTo("200");
    }
    agreed.remove(name);
    ofPeer.remove(name);
  }

  // Reads.

  private void read(String path, boolean xml, boolean gzip) throws IOException {
    Read read = new Read(path, xml, get(eureka, path, xml, gzip), get(mooring, path, xml, gzip));
    compare(read, "GET " + path.replaceAll("[0-9]+", "") + (xml ? " XML" : ""));
    if (path.equals("apps/delta")
        && read.mooring().get("/applications/apps__hashcode").contains("_")) {
      comparedHashCodesOfDeltas++;
    }
  }

  private Answer get(JsonClient server, String path, boolean xml, boolean gzip) throws IOException {
    HttpResponse<byte[]> response =
        server.send(
            "GET " + path,
            "",
            BodyHandlers.ofByteArray(),
            "Accept",
            xml ? Answer.XML : Answer.JSON,
            "Accept-Encoding",
            gzip ? "gzip" : "identity");
    String coding = response.headers().firstValue("Content-Encoding").orElse("");
    InputStream body = new ByteArrayInputStream(response.body());
    String text =
        new String((coding.isEmpty() ? body : new GZIPInputStream(body)).readAllBytes(), UTF_8);
    JsonObject json = Answer.bodyOf(response, text).put("coding", coding);
    if (path.equals("apps/delta")) {
      dropEarlierSequences(
          json.getJsonObject("applications").getJsonArray("application", new JsonArray()));
    }
    return Answer.of(response.statusCode(), json);
  }

  /** How much of them a delta still has depends on the clock. */
  private void dropEarlierSequences(JsonArray applications) {
    List<String> current = calls.names().stream().map(Name::app).toList();
    for (int i = applications.size() - 1; i >= 0; i--) {
      if (!current.contains(applications.getJsonObject(i).getString("name"))) {
        applications.remove(i);
      }
    }
  }

  // Comparing.

  /** Records the differences, and returns whether the servers are still in the same state. */
  private boolean compare(Comparison both, String kindOfRequest) {
    boolean sameState = true;
    for (String path : both.eureka().pathsThatDiffer(both.mooring())) {
      Optional<EurekaDifference> explanation =
          Stream.of(EurekaDifference.values())
              .filter(one -> one.explainsForm(both, path))
              .findFirst();
      if (explanation.isEmpty() && both instanceof Write write) {
        sameState = false;
        explanation =
            Stream.of(EurekaDifference.values())
                .filter(one -> one.explainsState(write, path))
                .findFirst();
      }
      if (explanation.isEmpty()) {
        String kind = kindOfRequest + " " + path.replaceAll("\\[.*?]", "");
        failures.putIfAbsent(kind, describe(both, kind, path));
        return false;
      }
      known.occurred(explanation.get());
    }
    return sameState;
  }

  private static String describe(Comparison both, String kind, String path) {
    String text =
        "%n%s: Eureka %s, Mooring %s"
            .formatted(kind, both.eureka().fields().get(path), both.mooring().fields().get(path));
    if (!(both instanceof Write write)) {
      return text + ", at " + path;
    }
    return "%s%n  before: %s%n  Eureka: %s%n  Mooring: %s%n  ofPeer=%s %.700s"
        .formatted(
            text,
            statusesOf(write.before()),
            statusesOf(write.eureka()),
            statusesOf(write.mooring()),
            write.ofPeer(),
            write.call());
  }

  private static List<String> statusesOf(Answer answer) {
    return Stream.of(Answer.CODE, Write.STATUS, Write.OVERRIDE, Write.TIMESTAMP)
        .map(answer::get)
        .toList();
  }
}
