package io.mooring.it.client;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.Bytes;
import io.mooring.client.Codec;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Put;
import io.mooring.client.internal.Internals;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** What is cancelled before it has reached a member has no effect, and holds nothing. */
@Tag("gate")
@Execution(ExecutionMode.SAME_THREAD)
class ClientCancellationIT {

  @RegisterExtension
  static final MooringExtension MOORING = MooringExtension.of(MooringCluster.builder());

  private static final Duration LONG = Duration.ofMinutes(10);

  private final ClusterMember member = MOORING.cluster().member(0);
  private final MooringClient client =
      Clients.builder(member).timeout(LONG).sessionTtl(LONG).build();

  @AfterEach
  void close() {
    client.close();
  }

  private long pendingCalls() {
    return Internals.transport(client).stats.pendingCalls.get();
  }

  /** Stops the member, and waits until the client has no connection. */
  private void disconnect() {
    member.kill();
    assertFails(client.execute(Get.key("/any"), Duration.ofMillis(100)), Reason.UNAVAILABLE);
  }

  @Test
  void cancelledCallsAreNeverSentAndNoLongerPending() {
    Hold hold = client.blocking().acquire(client.lock("/lock"));
    long lease = await(client.leases().grant(LONG)).id();
    long revision = client.blocking().put("/k", "before").revision();
    disconnect();

    Put put = Put.of("/k", "after");
    List<CompletableFuture<?>> cancelled =
        List.of(
            client.execute(put),
            client.executeOnce(put),
            hold.execute(put),
            client.leases().grant(LONG),
            client.leases().revoke(lease),
            client.history(Bytes.of("/k"), 10),
            client.get("/k", Codec.STRING),
            client.registry().services(),
            client.registry().instances("pay"),
            client.election("/election").leader());
    var _ = client.execute(put).orTimeout(50, TimeUnit.MILLISECONDS);
    assertFails(client.execute(Get.key("/any"), Duration.ofMillis(100)), Reason.UNAVAILABLE);
    cancelled.forEach(call -> call.cancel(false));

    until(() -> pendingCalls() == 0);
    member.restart();
    assertThat(client.blocking().execute(Get.key("/k")).revision()).isEqualTo(revision);
    assertThat(await(client.leases().list()))
        .containsExactlyInAnyOrder(lease, await(client.session()).leaseId());
  }

  @Test
  void aCancelledRequestForALockNeverJoinsTheQueue() {
    await(client.session());
    long revision = client.blocking().put("/k", "").revision();
    disconnect();

    CompletableFuture<Hold> request = client.lock("/lock").acquire();
    assertFails(client.execute(Get.key("/any"), Duration.ofMillis(100)), Reason.UNAVAILABLE);
    request.cancel(false);
    assertFails(client.execute(Get.key("/any"), Duration.ofMillis(100)), Reason.UNAVAILABLE);

    member.restart();
    until(() -> pendingCalls() == 0);
    assertThat(client.blocking().execute(Get.key("/k")).revision()).isEqualTo(revision);
  }

  @Test
  void aCancelledDownloadLeavesTheFileAsItWas(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("backup"), "older");
    disconnect();

    client.cluster().saveSnapshot(file, LONG).cancel(false);

    member.restart();
    for (int i = 0; i < 3; i++) {
      await(client.cluster().saveSnapshot(directory.resolve("later"), LONG));
    }
    assertThat(file).hasSize("older".length());
    assertThat(directory).isDirectoryNotContaining("glob:**.part");
  }

  @Test
  void anInterruptedScanLosesNoPage() {
    client.blocking().put("/k", "");
    Iterator<KeyValue> keys = client.blocking().scan(Get.prefix("/k")).iterator();
    member.pause();

    Thread.currentThread().interrupt();
    assertThatThrownBy(keys::hasNext).isInstanceOf(MooringException.class);
    assertThat(Thread.interrupted()).isTrue();

    member.resume();
    until(() -> pendingCalls() == 0);
    assertThat(keys).toIterable().hasSize(1);
  }
}
