package io.mooring.it.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.testing.RandomCalls.Call;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import io.mooring.testing.Sources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.zip.CRC32;
import org.awaitility.Awaitility;

/**
 * The answers of etcd 3.7 in one run of a test, so that the run can be repeated where that etcd is
 * absent. A line has the method, and either the code and text of a refusal or a checksum of the
 * reply's comparable fields. A line {@code Watch} has the number and a checksum of all that the
 * watches have got so far.
 */
final class RecordedAnswers {

  private static final Path DIRECTORY = Path.of("src/test/resources/io/mooring/it/compat");

  private final Path file;
  private final List<String> recorded;
  private final List<String> given = new ArrayList<>();

  RecordedAnswers(String name) {
    this.file = DIRECTORY.resolve(name);
    this.recorded = Files.exists(file) ? Sources.read(file).lines().toList() : List.of();
  }

  /** Fails unless a server is the etcd whose answers may be recorded. */
  static void assertIsTheOracle(RawClient etcd) {
    Reply<StatusResponse> status =
        etcd.call(
            "etcdserverpb.Maintenance/Status",
            StatusRequest.getDefaultInstance(),
            StatusResponse.getDefaultInstance());
    assertThat(status.value().getVersion()).as("the etcd on the path").startsWith("3.7.");
  }

  /** Adds an answer that etcd has confirmed. */
  void add(Call call, Reply<Message> reply) {
    given.add(line(call, reply));
  }

  /** Adds what the watches have got from etcd, an event in each line. */
  void addWatches(String events) {
    given.add(watchLine(events));
  }

  /** Replaces the record by the answers that were added. */
  void write() {
    try {
      Files.write(file, given);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Compares an answer with the next one of the record. */
  void assertNext(Call call, Reply<Message> reply, Supplier<String> about) {
    assertNextLine(line(call, reply), about);
  }

  /** Waits until the watches have got what the next line of the record says. */
  void awaitNextWatches(Supplier<String> events) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(2))
        .untilAsserted(() -> assertNextLine(watchLine(events.get()), events));
  }

  private void assertNextLine(String line, Supplier<String> about) {
    assertThat(given).as("answers in %s", file).hasSizeLessThan(recorded.size());
    assertThat(line).as(about).isEqualTo(recorded.get(given.size()));
    given.add(line);
  }

  void assertAllWereGiven() {
    assertThat(given).as("answers in %s", file).hasSameSizeAs(recorded);
  }

  private static String line(Call call, Reply<Message> reply) {
    String method = call.path().substring(call.path().indexOf('/') + 1);
    if (!reply.ok()) {
      return method + " " + reply.status().getCode() + " " + reply.status().getDescription();
    }
    if (reply.value() instanceof AuthenticateResponse) {
      return method + " OK"; // a token is random
    }
    return method + " OK " + checksum(DifferentialIT.text(reply.value()));
  }

  private static String watchLine(String events) {
    return "Watch " + events.lines().count() + " " + checksum(events);
  }

  private static String checksum(String text) {
    CRC32 checksum = new CRC32();
    checksum.update(text.getBytes(UTF_8));
    return String.format(Locale.ROOT, "%08x", checksum.getValue());
  }
}
