package io.mooring.cli.importing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.base.StartException;
import io.mooring.cli.importing.RevisionWatch.Revision;
import io.mooring.net.client.MemberConnection;
import io.mooring.net.client.MemberException;
import io.mooring.net.http.MemberFixture;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RevisionWatchTest {

  private final RevisionWatch watch = new RevisionWatch();

  private static WatchResponse message(boolean continued, long... revisions) {
    WatchResponse.Builder message = WatchResponse.newBuilder().setFragment(continued);
    LongStream.of(revisions)
        .mapToObj(revision -> KeyValue.newBuilder().setModRevision(revision))
        .forEach(change -> message.addEvents(Event.newBuilder().setKv(change)));
    return message.build();
  }

  private Revision next() {
    return Objects.requireNonNull(watch.next(0));
  }

  @Test
  void aRevisionInSeveralMessagesIsReturnedWhole() {
    watch.add(message(true, 5, 6));
    assertThat(next().number()).isEqualTo(5);
    assertThat(watch.next(0)).as("6 may continue").isNull();
    watch.add(message(true, 6));
    watch.add(message(false, 6, 7));
    assertThat(next().events()).hasSize(3);
    assertThat(next().number()).isEqualTo(7);
    assertThat(watch.next(0)).isNull();
  }

  /** An import that lags behind its source still asks it for leases and its newest revision. */
  @Test
  void anUnreadWatchHoldsUpNoOtherCall(@TempDir Path directory) throws Exception {
    try (MemberFixture member = new MemberFixture(directory);
        MemberConnection connection =
            MemberConnection.open(
                Map.of("endpoints", "127.0.0.1:" + member.wire.port()), Map.of())) {
      long first = connection.newestRevision() + 1;
      RevisionWatch unread = RevisionWatch.open(connection, first);
      for (int i = 0; i < 100; i++) {
        member.put("key", "v".repeat(30_000));
        assertThat(connection.newestRevision()).isEqualTo(first + i);
      }
      assertThat(Objects.requireNonNull(unread.next(20_000)).number()).isEqualTo(first);
    }
  }

  @Test
  void onlyACompactedWatchIsLostForGood() {
    WatchResponse compacted =
        WatchResponse.newBuilder().setCanceled(true).setCompactRevision(9).build();
    assertThatThrownBy(() -> watch.add(compacted))
        .isInstanceOf(StartException.class)
        .isNotInstanceOf(MemberException.class)
        .hasMessageContaining("compacted at revision 9")
        .hasMessageContaining("Begin again with a new backup");
    WatchResponse cancelled = WatchResponse.newBuilder().setCanceled(true).build();
    assertThatThrownBy(() -> watch.add(cancelled)).isInstanceOf(MemberException.class);
  }
}
