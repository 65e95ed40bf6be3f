package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Threads that fail or are interrupted, and members that are told to stop, under load. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "its faults need Linux")
@Tag("faults")
class ThreadFaultsIT extends ProcessFaults {

  @Test
  @Covers({"F27", "J8"})
  @Tag("gate")
  void aThreadThatFailsEndsTheMember() throws Exception {
    throwIn(LMDB, "log.SegmentLog.append");
    if (!Volume.isShort()) {
      throwIn(MEMORY, "machine.Machine.apply");
      throwIn(ROCKSDB, "raft.core.Raft.tick");
      throwIn(LMDB, "api.storage.ordered.StoreWriter.runTransaction");
      throwIn(MEMORY, "lease.LeaseExpiry.updateLeadership");
      throwIn(ROCKSDB, "storage.rocksdb.Flusher.failOnBackgroundError");
    }
    judge();
  }

  private void throwIn(int member, String method) throws Exception {
    try (Debugger debugger = debug(member)) {
      debugger.throwIn(method);
    }
    assertStops(member, Debugger.MESSAGE);
    count("errors in threads", 1);
    restart(member);
  }

  @Test
  @Covers("F27")
  void anInterruptEndsTheMemberOrIsIgnored() throws Exception {
    for (String thread :
        List.of("log", "log-files", "apply", "transfer", "mooring-memory-snapshot")) {
      interrupt(MEMORY, thread);
      assertStops(MEMORY, "");
      assertThat(cluster.output(MEMORY)).contains("Interrupt");
      restart(MEMORY);
    }
    // These threads use no file channel that an interrupt could close.
    interrupt(LMDB, "lmdb-writer", "reader-0");
    interrupt(ROCKSDB, "rocksdb-writer", "rocksdb-flush");
    judge();
  }

  private void interrupt(int member, String... threads) throws Exception {
    try (Debugger debugger = debug(member)) {
      List.of(threads).forEach(debugger::interrupt);
    }
    count("interrupts", threads.length);
  }

  private Debugger debug(int member) throws Exception {
    int port = Tools.freePort();
    cluster.kill9(member);
    restart(member, Debugger.flag(port));
    return new Debugger(port);
  }

  @Test
  @Covers("F28")
  @Tag("gate")
  void aMemberStopsUnderLoadWhileItSendsABackup() {
    writeMebibytes(MEMORY, 24); // more than the buffers of a connection take
    for (int round = Volume.of(MEMBERS, 0); round <= MEMBERS; round++) {
      int member = round < MEMBERS ? round : cluster.awaitLeader();
      try (RawClient client = client(member)) {
        UnreadBackup backup = new UnreadBackup();
        StreamObserver<SnapshotRequest> request =
            client.stream(
                "etcdserverpb.Maintenance/Snapshot",
                SnapshotRequest.getDefaultInstance(),
                SnapshotResponse.getDefaultInstance(),
                backup);
        request.onNext(SnapshotRequest.getDefaultInstance());
        request.onCompleted();
        await("the first part of a backup", () -> backup.open);
        long beganNs = System.nanoTime();
        stopCleanly(member);

        counts.merge("longest stop in ms", since(beganNs).toMillis(), Math::max);
      }
      count("stops", 1);
      restart(member);
    }
    judge();
  }

  /** Reads the first part of a backup and no further one. */
  private static final class UnreadBackup
      implements ClientResponseObserver<SnapshotRequest, SnapshotResponse> {
    volatile boolean open;

    @Override
    public void beforeStart(ClientCallStreamObserver<SnapshotRequest> call) {
      call.disableAutoRequestWithInitial(1);
    }

    @Override
    public void onNext(SnapshotResponse part) {
      open = true;
    }

    @Override
    public void onError(Throwable cause) {
      open = false;
    }

    @Override
    public void onCompleted() {
      open = false;
    }
  }
}
