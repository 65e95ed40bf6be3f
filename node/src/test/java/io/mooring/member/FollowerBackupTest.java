package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.backup.BackupStatus;
import io.mooring.client.MooringClient;
import io.mooring.member.control.ControlledMember;
import io.mooring.testing.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a plain call of Maintenance.Snapshot gets from a follower that lags. */
@Tag("gate")
class FollowerBackupTest {

  private static final Duration LIMIT = Duration.ofMinutes(1);

  private static MooringClient connect(ControlledMember member) {
    return MooringClient.builder()
        .endpoints(member.clientUrls().get(0).toString())
        .discoverMembers(false)
        .build();
  }

  @Test
  void aBackupWaitsForAcknowledgedWritesAndIsStillMadeIfTheyDoNotCome(@TempDir Path directory)
      throws Exception {
    Path file = directory.resolve("backup.db");
    try (TestCluster cluster = TestCluster.of(3, Map.of("election-timeout", "50000"))) {
      ControlledMember leader = cluster.leader();
      ControlledMember follower = cluster.besides(leader).get(0);
      try (MooringClient writer = connect(leader);
          MooringClient reader = connect(follower)) {
        long first = reader.blocking().put("k", "1").revision();
        leader.partitionFrom(Set.of(follower.memberId()));
        long second = writer.blocking().put("k", "2").revision();

        reader.cluster().saveSnapshot(file, LIMIT).join();
        assertThat(BackupStatus.read(file).revision()).isEqualTo(first);

        CompletableFuture<Long> saved = reader.cluster().saveSnapshot(file, LIMIT);
        assertThatThrownBy(() -> saved.get(200, TimeUnit.MILLISECONDS))
            .isInstanceOf(TimeoutException.class);
        leader.partitionFrom(Set.of());
        saved.join();
        assertThat(BackupStatus.read(file).revision()).isEqualTo(second);
      }
    }
  }
}
