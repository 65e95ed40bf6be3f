package io.mooring.cli.importing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.Event.EventType;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.cli.importing.RevisionWatch.Revision;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The changes of a pipeline are made in their order, and once. */
@Tag("gate")
class WritePipelineTest {

  @TempDir Path directory;
  private TestNode node;
  private RemoteCluster target;

  @BeforeEach
  void start() {
    node = TestNode.start(directory, "memory");
    target =
        new RemoteCluster(
            Map.of("endpoints", "127.0.0.1:" + node.clientPort()), Duration.ofSeconds(30));
  }

  @AfterEach
  void stop() {
    target.close();
    node.close();
  }

  private static Event change(EventType type, String key, long revision) {
    KeyValue change =
        KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setModRevision(revision).build();
    return Event.newBuilder().setType(type).setKv(change).build();
  }

  private boolean make(TxnRequest request) {
    return target.call(Rpc.TXN, request).getSucceeded();
  }

  @Test
  void aRequestThatComesTooEarlyOrTwiceChangesNothing() {
    Event first = change(EventType.PUT, "a", 2);
    Event second = change(EventType.PUT, "b", 3);
    assertThat(make(WritePipeline.request(second, first))).isFalse();
    assertThat(make(WritePipeline.request(first, null))).isTrue();
    assertThat(make(WritePipeline.request(second, first))).isTrue();
    assertThat(make(WritePipeline.request(second, first))).isFalse();
    assertThat(StoreReplicator.currentRevision(target)).isEqualTo(3);
  }

  @Test
  void everyRevisionGetsItsNumber() {
    WritePipeline pipeline = new WritePipeline(target);
    long confirmed = 1;
    for (long revision = 2; revision < 1_000; revision++) {
      while (pipeline.mustWait()) {
        assertThat(pipeline.confirmOldest()).isEqualTo(++confirmed);
      }
      // Each seventh change deletes the key of the one before.
      boolean delete = revision % 7 == 0;
      String key = "k" + (delete ? revision - 1 : revision) % 50;
      Event change = change(delete ? EventType.DELETE : EventType.PUT, key, revision);
      pipeline.send(new Revision(revision, List.of(change)));
    }
    while (!pipeline.isEmpty()) {
      assertThat(pipeline.confirmOldest()).isEqualTo(++confirmed);
    }
    assertThat(confirmed).isEqualTo(999).isEqualTo(StoreReplicator.currentRevision(target));
  }
}
