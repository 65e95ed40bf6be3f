package io.mooring.it.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.testing.RandomCalls.Call;
import io.mooring.testing.RawClient.Reply;
import io.mooring.testing.Sources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.zip.CRC32;

/**
 * The answers on which etcd 3.7 and Mooring agreed in one run of a differential test, so that the
 * run can be repeated where that etcd is absent. A line has the method, and either the code and
 * text of a refusal or a checksum of the reply's comparable fields.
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

  /** Adds an answer that etcd has confirmed. */
  void add(Call call, Reply<Message> reply) {
    given.add(line(call, reply));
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
    assertThat(given).as("answers in %s", file).hasSizeLessThan(recorded.size());
    String line = line(call, reply);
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
    CRC32 checksum = new CRC32();
    checksum.update(DifferentialIT.text(reply.value()).getBytes(UTF_8));
    return String.format(Locale.ROOT, "%s OK %08x", method, checksum.getValue());
  }
}
