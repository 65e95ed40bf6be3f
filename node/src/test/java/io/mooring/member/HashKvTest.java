package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.testing.Covers;
import io.mooring.testing.RandomHistory;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares hashes of fixed histories with those that etcd 3.7.1 has computed for them. {@code
 * HashKvIT} compares etcd itself with the same numbers.
 */
@Tag("gate")
public class HashKvTest {

  private static final int SEEDS = 3;
  private static final int STEPS = 8;
  private static final int WRITES_PER_STEP = 60;

  @TempDir Path temp;

  static java.util.stream.Stream<String> engines() {
    return TestNode.engines();
  }

  @ParameterizedTest
  @MethodSource("engines")
  void fixedHistoriesHaveTheHashesOfEtcd(String engine) throws IOException {
    List<String> ours = new ArrayList<>();
    for (int seed = 1; seed <= SEEDS; seed++) {
      try (TestNode mooring = TestNode.start(temp.resolve("seed" + seed), engine);
          RawClient client = new RawClient(mooring.clientPort())) {
        ours.addAll(hashes(client, seed));
      }
    }
    assertThat(ours).isEqualTo(recorded());
  }

  @Test
  @Covers("B60")
  void onlyReadableRevisionsHaveAHash() {
    try (TestNode mooring = TestNode.start(temp, "memory");
        RawClient client = new RawClient(mooring.clientPort())) {
      RandomHistory history = new RandomHistory(client, 1);
      history.write(WRITES_PER_STEP);
      history.compactAll();
      assertThat(hash(client, history.compacted().last() - 1))
          .isEqualTo("OUT_OF_RANGE etcdserver: mvcc: required revision has been compacted");
      assertThat(hash(client, history.revision() + 1))
          .isEqualTo("OUT_OF_RANGE etcdserver: mvcc: required revision is a future revision");
    }
  }

  /** Returns the recorded hashes of all seeds. */
  public static List<String> recorded() throws IOException {
    try (InputStream in = HashKvTest.class.getResourceAsStream("hashkv.txt")) {
      String text = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      return text.lines().filter(line -> !line.startsWith("#")).toList();
    }
  }

  /** Writes a history into an empty store, and returns a line for each hash on the way. */
  public static List<String> hashes(RawClient client, int seed) {
    RandomHistory history = new RandomHistory(client, seed);
    List<String> lines = new ArrayList<>();
    for (int step = 1; step <= STEPS; step++) {
      history.write(WRITES_PER_STEP);
      if (step == STEPS / 2) {
        history.clear();
        history.compactAll();
      }
      long newest = history.revision();
      long older = newest - 10;
      lines.add("seed %s at %s: %s".formatted(seed, newest, hash(client, 0)));
      if (history.compacted().isEmpty() || history.compacted().last() < older) {
        lines.add("seed %s at %s: %s".formatted(seed, older, hash(client, older)));
      }
    }
    return lines;
  }

  /** Returns the hash and the compact revision, or the error. */
  public static String hash(RawClient client, long revision) {
    Reply<HashKVResponse> reply =
        client.call(
            "etcdserverpb.Maintenance/HashKV",
            HashKVRequest.newBuilder().setRevision(revision).build(),
            HashKVResponse.getDefaultInstance());
    return reply.ok()
        ? String.format(
            Locale.ROOT,
            "%08x compacted at %d",
            reply.value().getHash(),
            reply.value().getCompactRevision())
        : reply.status().getCode() + " " + reply.status().getDescription();
  }
}
