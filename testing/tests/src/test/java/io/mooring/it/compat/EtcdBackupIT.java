package io.mooring.it.compat;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.cli.Terminal;
import io.mooring.it.ServerProcess;
import io.mooring.testing.Etcdctl;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A backup of a real etcd goes from one engine to the next, as restores and new backups. Each has
 * the same keys at each revision, and the same HashKV.
 */
@Tag("gate")
class EtcdBackupIT {

  private static final int CHANGES = 600;
  private static final int COMPACTED = 250;
  private static final long LEASE = 99;

  @TempDir Path directory;

  @Test
  @Covers("M13")
  void everyRevisionIsTheSameAsInEtcd() {
    long seed = Seed.of("seed");
    Path backup = directory.resolve("backup.db");
    List<List<KeyValue>> expected;
    HashKVResponse hash;
    try (ServerProcess etcd = ServerProcess.etcd(directory.resolve("etcd"));
        RawClient client = new RawClient(etcd.clientPort())) {
      change(client, new Random(seed));
      expected = revisions(client);
      hash = hash(client);
      save(etcd.clientPort(), backup);
    }
    for (String engine : TestNode.engines().toList()) {
      Path data = directory.resolve(engine);
      List<String> words =
          List.of(
              "restore",
              backup.toString(),
              "--data-dir=" + data,
              "--storage-engine=" + engine,
              "--bump-revision=0");
      new Terminal().output("snapshot", words);
      try (TestNode node = TestNode.start(data, engine);
          RawClient client = new RawClient(node.clientPort())) {
        assertThat(revisions(client)).as(engine + ", seed " + seed).isEqualTo(expected);
        HashKVResponse found = hash(client);
        assertThat(found.getHash()).as(engine + ", seed " + seed).isEqualTo(hash.getHash());
        assertThat(found.getCompactRevision()).isEqualTo(hash.getCompactRevision());
        backup = directory.resolve(engine + ".db");
        save(node.clientPort(), backup);
      }
    }
  }

  private static void save(int port, Path backup) {
    Etcdctl.Printed saved = new Etcdctl(port).run("snapshot", "save", backup.toString());
    assertThat(saved.exitCode()).as(saved.text()).isZero();
  }

  private static HashKVResponse hash(RawClient client) {
    return call(
        client,
        "Maintenance/HashKV",
        HashKVRequest.getDefaultInstance(),
        HashKVResponse.getDefaultInstance());
  }

  /** Puts and deletes some keys many times, a few of them with a lease, and compacts. */
  private static void change(RawClient client, Random random) {
    call(
        client,
        "Lease/LeaseGrant",
        LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(1_000).build(),
        LeaseGrantResponse.getDefaultInstance());
    for (int i = 0; i < CHANGES; i++) {
      ByteString key = ByteString.copyFromUtf8("k" + random.nextInt(60));
      if (random.nextInt(4) == 0) {
        DeleteRangeRequest delete = DeleteRangeRequest.newBuilder().setKey(key).build();
        call(client, "KV/DeleteRange", delete, DeleteRangeResponse.getDefaultInstance());
      } else {
        byte[] value = new byte[random.nextInt(random.nextInt(20) == 0 ? 20_000 : 50)];
        random.nextBytes(value);
        PutRequest put =
            PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFrom(value))
                .setLease(random.nextInt(5) == 0 ? LEASE : 0)
                .build();
        call(client, "KV/Put", put, PutResponse.getDefaultInstance());
      }
    }
    CompactionRequest compaction =
        CompactionRequest.newBuilder().setRevision(COMPACTED).setPhysical(true).build();
    call(client, "KV/Compact", compaction, CompactionResponse.getDefaultInstance());
  }

  /** Returns all keys at every twentieth revision since the compaction, and at the newest. */
  private static List<List<KeyValue>> revisions(RawClient client) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    RangeRequest.Builder range = RangeRequest.newBuilder().setKey(all).setRangeEnd(all);
    RangeResponse newest =
        call(client, "KV/Range", range.build(), RangeResponse.getDefaultInstance());
    List<List<KeyValue>> found = new ArrayList<>(List.of(newest.getKvsList()));
    for (long at = COMPACTED; at < newest.getHeader().getRevision(); at += 20) {
      RangeRequest old = range.setRevision(at).build();
      found.add(call(client, "KV/Range", old, RangeResponse.getDefaultInstance()).getKvsList());
    }
    return found;
  }

  private static <R extends Message> R call(
      RawClient client, String method, Message request, R reply) {
    return client.call("etcdserverpb." + method, request, reply).value();
  }
}
