package io.mooring.it.damage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmResponse;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.testing.Covers;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.SystemCallFaults;
import io.mooring.it.cluster.SystemCallFaults.WriteFault;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * One write or sync fails at each place where the log or an engine makes one, beside readers. The
 * member is never marked, and starts again with every acknowledged put.
 */
@Covers("P24")
@EnabledOnOs(value = OS.LINUX, disabledReason = "its faults need Linux")
@Tag("faults")
class FailedCallIT {

  private static final int READERS = 4;
  private static final int PUTS_BEFORE_THE_FAULT = 20;
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  /** When a member makes a call. */
  private enum Moment {
    START,
    PUTS,
    STOP
  }

  @TempDir Path temp;
  private final int port = Tools.freePort();
  private final ExecutorService clients = Executors.newCachedThreadPool();
  private final AtomicLong acknowledged = new AtomicLong();
  private SystemCallFaults faults;
  private Program program;

  @AfterEach
  void stop() {
    clients.shutdownNow();
  }

  @Test
  void inTheLog() throws Exception {
    use("lmdb");
    failWriteAndSync(Moment.PUTS, "log/*.seg");
    failWriteAndSync(Moment.START, "log/prepared-*");
    failWriteAndSync(Moment.STOP, "log/CLEAN.tmp");
    fail(Moment.STOP, () -> faults.failSync("log"));
    startAndCheck().close();
  }

  /** The alarm NOSPACE is stored, so the next start refuses puts until the member clears it. */
  @Test
  void afterAStopUnderTheAlarmForSpace() throws Exception {
    use("lmdb");
    faults.failWrites("log/prepared-*", WriteFault.ENOSPC, 1);
    try (ServerProcess member = startAndCheck()) {
      awaitAlarms(List.of(AlarmType.NOSPACE));
      member.sigterm();
      member.awaitEnd(PATIENCE.toSeconds());
    }
    faults.heal();
    fail(Moment.PUTS, () -> faults.failSync("log/*.seg"));
    startAndCheck().close();
  }

  @Test
  void inLmdb() throws Exception {
    use("lmdb");
    failWriteAndSync(Moment.PUTS, "engine-?/data.mdb");
    for (WriteFault fault : List.of(WriteFault.ENOSPC, WriteFault.EIO)) {
      fail(Moment.PUTS, () -> faults.failOneSyncedWrite("engine-?/data.mdb", fault));
    }
    startAndCheck().close();
  }

  @Test
  void inRocksDb() throws Exception {
    use("rocksdb");
    for (String files : List.of("*.sst", "MANIFEST-*", "*.dbtmp")) {
      failWriteAndSync(Moment.STOP, "engine-?/" + files);
    }
    fail(Moment.STOP, () -> faults.failOneWrite("engine-?/durable-manifest", WriteFault.EIO));
    fail(Moment.STOP, () -> faults.failSync("engine-?"));
    startAndCheck().close();
  }

  @Test
  void inMemory() throws Exception {
    use("memory");
    failWriteAndSync(Moment.STOP, "engine-?/*.tmp");
    fail(Moment.STOP, () -> faults.failSync("engine-?"));
    startAndCheck().close();
  }

  private void use(String engine) throws Exception {
    faults = SystemCallFaults.of(temp, 1).get(0);
    program = faults.over(Program.mooring(engine));
  }

  private void failWriteAndSync(Moment moment, String files) throws Exception {
    fail(moment, () -> faults.failOneWrite(files, WriteFault.ENOSPC));
    fail(moment, () -> faults.failSync(files));
  }

  private void fail(Moment moment, Runnable plan) throws Exception {
    if (moment == Moment.START) {
      plan.run();
    }
    try (ServerProcess member = startAndCheck()) {
      if (moment != Moment.START) {
        awaitAlarms(List.of()); // an earlier fault may have left NOSPACE
      }
      long before = acknowledged.get();
      Future<Status> writer = clients.submit(this::write);
      List<Future<?>> load = new ArrayList<>(List.of(writer));
      for (int i = 0; i < READERS; i++) {
        load.add(clients.submit(this::read));
      }
      if (moment == Moment.START) {
        await().atMost(PATIENCE).until(() -> faults.hits() > 0);
      } else {
        await()
            .atMost(PATIENCE)
            .until(() -> writer.isDone() || acknowledged.get() > before + PUTS_BEFORE_THE_FAULT);
        assertThat(writer).as("the puts before the fault%n%s", member.output()).isNotDone();
        plan.run();
      }
      if (moment != Moment.PUTS) {
        member.sigterm();
      }
      member.awaitEnd(PATIENCE.toSeconds());
      for (Future<?> client : load) {
        client.get();
      }
      assertThat(faults.hits()).as(member.output()).isPositive();
      assertThat(temp.resolve("data/member/FORMAT"))
          .content()
          .as(member.output())
          .doesNotContain("damage");
    }
  }

  private ServerProcess startAndCheck() {
    List<String> command = new ArrayList<>(program.command());
    command.add("--data-dir=" + temp.resolve("data"));
    command.add("--listen-client-urls=" + ServerProcess.url(port));
    command.add("--advertise-client-urls=" + ServerProcess.url(port));
    command.add("--listen-peer-urls=" + ServerProcess.url(Tools.freePort()));
    ServerProcess member =
        ServerProcess.run(command, Map.of(), port).whenReady("ready to serve client requests");
    try (RawClient client = new RawClient(port)) {
      assertThat(list(client, false).value().getHeader().getRevision())
          .isGreaterThanOrEqualTo(acknowledged.get());
    } catch (RuntimeException | AssertionError e) {
      member.close();
      throw e;
    }
    return member;
  }

  private void awaitAlarms(List<AlarmType> expected) {
    try (RawClient client = new RawClient(port)) {
      await().atMost(PATIENCE).untilAsserted(() -> assertThat(alarms(client)).isEqualTo(expected));
    }
  }

  private static List<AlarmType> alarms(RawClient client) {
    AlarmRequest get = AlarmRequest.getDefaultInstance();
    AlarmResponse raised =
        client
            .call("etcdserverpb.Maintenance/Alarm", get, AlarmResponse.getDefaultInstance())
            .value();
    return raised.getAlarmsList().stream().map(AlarmMember::getAlarm).toList();
  }

  /** Puts until a put fails, and returns its status. */
  private Status write() {
    PutRequest put = PutRequest.newBuilder().setKey(KEY).build();
    try (RawClient client = new RawClient(port)) {
      while (true) {
        RawClient.Reply<PutResponse> reply =
            client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
        if (!reply.ok()) {
          return reply.status();
        }
        acknowledged.set(reply.value().getHeader().getRevision());
      }
    }
  }

  private void read() {
    try (RawClient client = new RawClient(port)) {
      while (list(client, true).ok()) {
        // Unlike a get, each list opens a view of the store.
      }
    }
  }

  private static RawClient.Reply<RangeResponse> list(RawClient client, boolean serializable) {
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(KEY)
            .setRangeEnd(ByteString.copyFromUtf8("z"))
            .setSerializable(serializable)
            .build();
    return client.call("etcdserverpb.KV/Range", all, RangeResponse.getDefaultInstance());
  }
}
