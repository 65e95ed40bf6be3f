package io.mooring.it.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Seed;
import io.mooring.it.ServerProcess;
import io.mooring.member.HashKvTest;
import io.mooring.testing.RandomHistory;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Writes the same random history to real etcd and to Mooring on each engine, and compares their
 * hashes on the way. {@code -Ddifferential.calls=…} sets the number of writes, and {@code
 * -Ddifferential.seed=…} repeats a run.
 */
class HashKvIT {

  private static final int CALLS = Integer.getInteger("differential.calls", 1_000);
  private static final int CALLS_PER_HASH = 25;

  @TempDir Path temp;

  static java.util.stream.Stream<String> engines() {
    return TestNode.engines();
  }

  @ParameterizedTest
  @MethodSource("engines")
  @Tag("gate")
  void hashesAreThoseOfEtcd(String engine) {
    long seed = Seed.of("differential.seed");
    try (ServerProcess etcd = ServerProcess.etcd(temp.resolve("etcd"));
        TestNode mooring = TestNode.start(temp.resolve("mooring"), engine);
        RawClient theirs = new RawClient(etcd.clientPort());
        RawClient ours = new RawClient(mooring.clientPort())) {
      RandomHistory theirHistory = new RandomHistory(theirs, seed);
      RandomHistory ourHistory = new RandomHistory(ours, seed);
      Random random = new Random(seed);
      for (int written = 0; written < CALLS; written += CALLS_PER_HASH) {
        theirHistory.write(CALLS_PER_HASH);
        ourHistory.write(CALLS_PER_HASH);
        if (random.nextInt(30) == 0) {
          theirHistory.clear();
          ourHistory.clear();
        }
        if (random.nextInt(30) == 0) {
          theirHistory.compactAll();
          ourHistory.compactAll();
        }
        long newest = ourHistory.revision();
        for (long at : List.of(0L, newest, newest + 2 - random.nextInt(60))) {
          // etcd remembers the hashes that its last compactions have computed on the way.
          if (!ourHistory.compacted().contains(at)) {
            assertThat(HashKvTest.hash(ours, at))
                .as("-Ddifferential.seed=%d, %d calls, revision %d", seed, written, at)
                .isEqualTo(HashKvTest.hash(theirs, at));
          }
        }
      }
    }
  }

  @Test
  @Tag("full")
  void etcdConfirmsTheRecordedHashes() throws IOException {
    try (ServerProcess etcd = ServerProcess.etcd(temp.resolve("etcd"));
        RawClient client = new RawClient(etcd.clientPort())) {
      List<String> theirs = HashKvTest.hashes(client, 1);
      assertThat(HashKvTest.recorded()).containsAll(theirs);
    }
  }
}
