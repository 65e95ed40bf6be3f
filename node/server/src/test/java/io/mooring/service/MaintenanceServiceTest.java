package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.mooring.api.etcdserverpb.DowngradeRequest;
import io.mooring.api.etcdserverpb.DowngradeRequest.DowngradeAction;
import io.mooring.api.etcdserverpb.DowngradeResponse;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.HashRequest;
import io.mooring.api.etcdserverpb.HashResponse;
import io.mooring.api.testing.Covers;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.WireFixture;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MaintenanceServiceTest {

  @TempDir Path directory;
  private MemberFixture member;

  @BeforeEach
  void start() throws Exception {
    member = new MemberFixture(directory);
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  @Test
  @Covers("B62")
  void noVersionCanBeDowngradedTo() {
    assertThatThrownBy(() -> downgrade(DowngradeAction.ENABLE, "3.6"))
        .hasMessageContaining("etcdserver: invalid downgrade target version");
    assertThatThrownBy(() -> downgrade(DowngradeAction.VALIDATE, "latest"))
        .hasMessageContaining("etcdserver: wrong downgrade target version format");
    assertThat(downgrade(DowngradeAction.CANCEL, "").getVersion()).isEqualTo("3.7");
  }

  private DowngradeResponse downgrade(DowngradeAction action, String version) {
    return member.call(
        "Maintenance/Downgrade",
        DowngradeRequest.newBuilder().setAction(action).setVersion(version).build(),
        DowngradeResponse.getDefaultInstance());
  }

  @Test
  void aHashShowsEveryChange() {
    int empty = hash();
    member.put("a", "1");
    assertThat(hash()).isNotEqualTo(empty).isEqualTo(hash());
  }

  /** A hash of a large store takes minutes, and only a few can be computed at the same time. */
  @Test
  void aHashEndsWhenItsClientHasLeft() throws Exception {
    for (int i = 0; i < 4; i++) {
      member.put("large" + i, "x".repeat(1 << 20)); // each of them is a slice
    }
    try (BusyReaders first = new BusyReaders();
        BusyReaders second = new BusyReaders();
        BusyReaders third = new BusyReaders()) {
      first.occupy();
      first.await();
      MethodDescriptor<HashKVRequest, HashKVResponse> method =
          WireFixture.method(
              MethodDescriptor.MethodType.UNARY,
              "/etcdserverpb.Maintenance/HashKV",
              HashKVRequest.getDefaultInstance(),
              HashKVResponse.getDefaultInstance());
      Future<HashKVResponse> reply =
          ClientCalls.futureUnaryCall(
              member.wire.channel().newCall(method, CallOptions.DEFAULT),
              HashKVRequest.getDefaultInstance());
      MemberFixture.await(() -> member.readers.queuedCount() == 1);
      reply.cancel(true);
      member.put("a", "1"); // on the same connection: the cancellation has arrived before it
      second.occupy();
      first.close(); // the slice that waits is read
      second.await();
      MemberFixture.await(() -> member.readers.queuedCount() == 1);
      third.occupy();
      second.close(); // one more task runs: the end of the hash, not its next slice
      MemberFixture.await(() -> member.consensus.pins().count() == 0);
    }
  }

  /** Occupies all reader threads until it is closed. */
  private final class BusyReaders implements AutoCloseable {
    private final CountDownLatch begun = new CountDownLatch(MemberFixture.READERS);
    private final CountDownLatch end = new CountDownLatch(1);

    void occupy() {
      for (int i = 0; i < MemberFixture.READERS; i++) {
        member.readers.offer(() -> {
          begun.countDown();
          try {
            end.await();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
      }
    }

    void await() throws InterruptedException {
      begun.await();
    }

    @Override
    public void close() {
      end.countDown();
    }
  }

  private int hash() {
    return member
        .call(
            "Maintenance/Hash", HashRequest.getDefaultInstance(), HashResponse.getDefaultInstance())
        .getHash();
  }

  @Test
  void aFutureRevisionHasNoHash() {
    HashKVRequest future = HashKVRequest.newBuilder().setRevision(99).build();
    assertThatThrownBy(
            () -> member.call("Maintenance/HashKV", future, HashKVResponse.getDefaultInstance()))
        .hasMessageContaining("etcdserver: mvcc: required revision is a future revision");
  }
}
