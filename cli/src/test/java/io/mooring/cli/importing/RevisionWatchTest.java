package io.mooring.cli.importing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.StartupException;
import io.mooring.cli.importing.RevisionWatch.Revision;
import io.mooring.client.Delete;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.net.http.MemberFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RevisionWatchTest {

  private MemberFixture member;
  private RemoteCluster source;
  private long first;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    member = new MemberFixture(directory);
    source =
        new RemoteCluster(
            Map.of("endpoints", "127.0.0.1:" + member.wire.port()), Duration.ofSeconds(30));
    first = StoreReplicator.currentRevision(source) + 1;
  }

  @AfterEach
  void stop() throws Exception {
    source.close();
    member.close();
  }

  private static Revision next(RevisionWatch watch) {
    return Objects.requireNonNull(watch.next(60_000));
  }

  /** An import that lags behind its source still asks it for leases and its newest revision. */
  @Test
  void anUnreadWatchHoldsUpNoOtherCallAndMissesNothing() throws Exception {
    try (RevisionWatch unread = new RevisionWatch(source, first)) {
      for (int i = 0; i < 100; i++) {
        member.put("key" + i, "v".repeat(30_000));
        assertThat(StoreReplicator.currentRevision(source)).isEqualTo(first + i);
      }
      source.client().blocking().execute(Delete.prefix("key"));
      for (int i = 0; i < 100; i++) {
        assertThat(next(unread).number()).isEqualTo(first + i);
      }
      assertThat(next(unread).events()).as("one revision").hasSize(100);
      assertThat(unread.next(0)).isNull();
    }
  }

  @Test
  void aCompactedWatchIsLostForGood() throws Exception {
    member.put("key", "1");
    member.put("key", "2");
    source.await(source.client().compact(first + 1));
    try (RevisionWatch watch = new RevisionWatch(source, first)) {
      assertThatThrownBy(() -> next(watch))
          .isExactlyInstanceOf(StartupException.class)
          .hasMessageContainingAll("compacted", "" + (first + 1), "Start over with a new backup");
    }
  }
}
