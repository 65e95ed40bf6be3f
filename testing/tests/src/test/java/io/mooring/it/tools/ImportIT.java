package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.LeaseStatus;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.testing.Seed;
import io.mooring.cli.Terminal;
import io.mooring.cli.importing.ImportCommand;
import io.mooring.it.ServerProcess;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code mooring import} moves a real etcd under load to Mooring, and back. */
@Tag("gate")
class ImportIT {

  private static final String FOLLOWS = "replicating new changes to the target";
  private static final int CHANGES = 300;

  @TempDir Path directory;

  private final long seed = Seed.of("seed");

  @Test
  void aStoreMovesUnderLoadAndBack() {
    int port = Tools.freePort();
    Path data = directory.resolve("new");
    try (ServerProcess etcd = ServerProcess.etcd(directory.resolve("etcd"))) {
      Load load = new Load(etcd.clientPort(), new Random(seed));
      load.change(CHANGES);
      copy(etcd.clientPort(), data);
      ServerProcess mooring;
      try (ServerProcess move = follow(etcd.clientPort(), port)) {
        move.awaitOutput("waiting: ");
        ServerProcess first = ServerProcess.mooring(data, port);
        try (first) {
          move.awaitOutput(FOLLOWS);
          load.begin();
          move.awaitOutput("revisions per second");
          first.kill9();
          move.awaitOutput("waiting: http://127.0.0.1:" + port);
        }
        mooring = ServerProcess.mooring(data, port);
        move.awaitOutput("reconnected at");
        load.end();
        awaitEqual(move, etcd.clientPort(), port);
      }
      back(mooring, data, etcd.clientPort());
    }
  }

  /** The old store is equal at the switch, so it can follow the new one without a backup. */
  private void back(ServerProcess first, Path data, int etcdPort) {
    int port = first.clientPort();
    try (ServerProcess move = follow(port, etcdPort)) {
      Load load = new Load(port, new Random(seed + 1));
      try (first) {
        move.awaitOutput(FOLLOWS);
        load.change(CHANGES);
        first.kill9();
        move.awaitOutput("waiting: "); // a call outlasts a quick restart, and nothing is printed
      }
      try (ServerProcess second = ServerProcess.mooring(data, port)) {
        move.awaitOutput("reconnected at");
        load.change(CHANGES);
        awaitEqual(move, second.clientPort(), etcdPort);
      }
    }
  }

  /** Each store has a second endpoint where nothing answers, in another place. */
  private static ServerProcess follow(int source, int target) {
    String nobody = "127.0.0.1:" + Tools.freePort();
    String from = nobody + ",127.0.0.1:" + source;
    String to = "127.0.0.1:" + target + "," + nobody;
    return ServerProcess.bare(Map.of(), List.of("import", "--endpoints", from, "--to", to));
  }

  private static void copy(int port, Path data) {
    String backup = data + ".db";
    List<String> save = List.of("save", backup, "--endpoints", "127.0.0.1:" + port);
    new Terminal().output("snapshot", save);
    List<String> restore =
        List.of("restore", backup, "--data-dir", data.toString(), "--bump-revision=0");
    new Terminal().output("snapshot", restore);
  }

  private void awaitEqual(ServerProcess move, int sourcePort, int targetPort) {
    move.sigterm();
    assertThat(move.awaitEnd()).as(move.output()).isZero();
    assertThat(move.output()).contains(ImportCommand.CUTOVER_MESSAGE, "start the clients");
    try (RawClient source = new RawClient(sourcePort);
        RawClient target = new RawClient(targetPort)) {
      HashKVResponse expected = hash(source);
      HashKVResponse found = hash(target);
      assertThat(found.getHash()).as("seed " + seed).isEqualTo(expected.getHash());
      assertThat(found.getHeader().getRevision()).isEqualTo(expected.getHeader().getRevision());
      assertThat(leases(target)).as("seed " + seed).isNotEmpty().isEqualTo(leases(source));
    }
  }

  private static HashKVResponse hash(RawClient client) {
    return call(
        client,
        "Maintenance/HashKV",
        HashKVRequest.getDefaultInstance(),
        HashKVResponse.getDefaultInstance());
  }

  private static Set<Long> leases(RawClient client) {
    return call(
            client,
            "Lease/LeaseLeases",
            LeaseLeasesRequest.getDefaultInstance(),
            LeaseLeasesResponse.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .collect(Collectors.toSet());
  }

  private static <R extends Message> R call(
      RawClient client, String method, Message request, R reply) {
    return client.call("etcdserverpb." + method, request, reply).value();
  }

  /** Random changes of all kinds, which one client makes. */
  private static final class Load {
    private final int port;
    private final Random random;
    private final List<Long> leases = new ArrayList<>();
    private final AtomicBoolean ending = new AtomicBoolean();
    private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);

    Load(int port, Random random) {
      this.port = port;
      this.random = random;
    }

    void begin() {
      running =
          CompletableFuture.runAsync(() -> {
            while (!ending.get()) {
              change(10);
            }
          });
    }

    void end() {
      ending.set(true);
      running.join();
    }

    void change(int count) {
      try (RawClient client = new RawClient(port)) {
        for (int i = 0; i < count; i++) {
          change(client);
        }
        grant(client);
      }
    }

    private void change(RawClient client) {
      int kind = random.nextInt(40);
      if (kind == 0) {
        grant(client);
      } else if (kind == 1 && leases.size() > 1) {
        long lease = leases.remove(random.nextInt(leases.size()));
        LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
        call(client, "Lease/LeaseRevoke", revoke, LeaseRevokeResponse.getDefaultInstance());
      } else if (kind == 2) {
        ByteString end = ByteString.copyFromUtf8("k" + random.nextInt(10));
        DeleteRangeRequest range = delete("k").toBuilder().setRangeEnd(end).build();
        call(client, "KV/DeleteRange", range, DeleteRangeResponse.getDefaultInstance());
      } else if (kind < 6) {
        call(client, "KV/Txn", transaction(), TxnResponse.getDefaultInstance());
      } else if (kind < 12) {
        DeleteRangeRequest delete = delete("k" + random.nextInt(200));
        call(client, "KV/DeleteRange", delete, DeleteRangeResponse.getDefaultInstance());
      } else {
        PutRequest put = put("k" + random.nextInt(200));
        call(client, "KV/Put", put, PutResponse.getDefaultInstance());
      }
    }

    private void grant(RawClient client) {
      LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
      leases.add(
          call(client, "Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance()).getID());
    }

    /** Puts up to 100 keys, and sometimes deletes one of them again. */
    private TxnRequest transaction() {
      TxnRequest.Builder puts = TxnRequest.newBuilder();
      int count = 1 + random.nextInt(100);
      for (int i = 0; i < count; i++) {
        puts.addSuccess(RequestOp.newBuilder().setRequestPut(put("k" + i)));
      }
      if (random.nextBoolean()) {
        return puts.build();
      }
      RequestOp delete =
          RequestOp.newBuilder().setRequestDeleteRange(delete("k" + random.nextInt(count))).build();
      return TxnRequest.newBuilder()
          .addSuccess(RequestOp.newBuilder().setRequestTxn(puts))
          .addSuccess(
              RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addSuccess(delete)))
          .build();
    }

    private PutRequest put(String key) {
      byte[] value = new byte[random.nextInt(100)];
      random.nextBytes(value);
      return PutRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8(key))
          .setValue(ByteString.copyFrom(value))
          .setLease(leases.isEmpty() || random.nextInt(4) > 0 ? 0 : leases.get(0))
          .build();
    }

    private static DeleteRangeRequest delete(String key) {
      return DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    }
  }
}
