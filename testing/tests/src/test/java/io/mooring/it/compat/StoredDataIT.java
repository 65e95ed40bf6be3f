package io.mooring.it.compat;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddResponse;
import io.mooring.api.etcdserverpb.AuthRoleListRequest;
import io.mooring.api.etcdserverpb.AuthRoleListResponse;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.ResponseHeader;
import io.mooring.it.Release;
import io.mooring.it.ServerProcess;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import io.mooring.testing.Tools;
import io.mooring.testing.Users;
import io.mooring.testing.WatchTape;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Data that a release has stored opens whole. The release writes, and answers questions about all
 * of its state; this build must give the same answers from the same files.
 */
class StoredDataIT {

  private static final ByteString EVERYTHING = ByteString.copyFrom(new byte[1]);
  private static final int WRITES = 120;
  private static final int REVISION_STEP = 10;
  private static final String PASSWORD = "secret";
  private static final String INLINE = "--engine-option=value-layout=inline";
  private static final String SEPARATE = "--engine-option=value-layout=separate";

  @TempDir Path temp;
  private final Random random = new Random(1);
  private final int clientPort = Tools.freePort();
  private final int peerPort = Tools.freePort();
  private long leases;
  private long compacted;

  @ParameterizedTest
  @CsvSource({
    "lmdb, 2, " + INLINE,
    "lmdb, 3, " + SEPARATE,
    "rocksdb, 2, " + INLINE,
    "rocksdb, 3, " + SEPARATE,
    "memory, 0,"
  })
  @Tag("gate")
  void aDataDirectoryOfTheNewestReleaseOpensWhole(String engine, int format, String flag) {
    aDataDirectoryOpensWhole(Release.NEWEST, engine, format, flag);
  }

  @Test
  @Tag("gate")
  void usersAndABackupOfTheNewestReleaseOpenWhole() {
    usersAndABackupOpenWhole(Release.NEWEST, null);
  }

  @ParameterizedTest
  @CsvSource({
    "FIRST_FORMAT, lmdb, 2,",
    "FIRST_FORMAT, rocksdb, 2,",
    "FIRST_FORMAT, memory, 0,",
    "FIRST_PROTOCOL, lmdb, 2,",
    "FIRST_PROTOCOL, rocksdb, 2,",
    "FIRST_PROTOCOL, memory, 0,",
    "SEPARATE_VALUES, lmdb, 2,",
    "SEPARATE_VALUES, rocksdb, 2,",
    "SEPARATE_VALUES, memory, 0,",
    "SEPARATE_VALUES, lmdb, 3, " + SEPARATE,
    "SEPARATE_VALUES, rocksdb, 3, " + SEPARATE,
    "AUTO_MEMBERSHIP, lmdb, 3, " + SEPARATE,
    "AUTO_MEMBERSHIP, rocksdb, 3, " + SEPARATE,
    "AUTO_MEMBERSHIP, memory, 0,",
    "LEADER_HASH, lmdb, 3, " + SEPARATE,
    "LEADER_HASH, rocksdb, 3, " + SEPARATE,
    "LEADER_HASH, memory, 0,",
    "REPAIRS, lmdb, 3, " + SEPARATE,
    "REPAIRS, rocksdb, 3, " + SEPARATE,
    "REPAIRS, memory, 0,",
    "LOG_OWNER, lmdb, 2, " + INLINE,
    "LOG_OWNER, lmdb, 3, " + SEPARATE,
    "LOG_OWNER, rocksdb, 2, " + INLINE,
    "LOG_OWNER, rocksdb, 3, " + SEPARATE,
    "LOG_OWNER, memory, 0,",
    "BORING_SSL, lmdb, 2, " + INLINE,
    "BORING_SSL, lmdb, 3, " + SEPARATE,
    "BORING_SSL, rocksdb, 2, " + INLINE,
    "BORING_SSL, rocksdb, 3, " + SEPARATE,
    "BORING_SSL, memory, 0,",
    "STREAMED_RENEWALS, lmdb, 2, " + INLINE,
    "STREAMED_RENEWALS, lmdb, 3, " + SEPARATE,
    "STREAMED_RENEWALS, rocksdb, 2, " + INLINE,
    "STREAMED_RENEWALS, rocksdb, 3, " + SEPARATE,
    "STREAMED_RENEWALS, memory, 0,",
    "FOLLOWER_COMMIT, lmdb, 2, " + INLINE,
    "FOLLOWER_COMMIT, lmdb, 3, " + SEPARATE,
    "FOLLOWER_COMMIT, rocksdb, 2, " + INLINE,
    "FOLLOWER_COMMIT, rocksdb, 3, " + SEPARATE,
    "FOLLOWER_COMMIT, memory, 0,",
    "READ_REPLICAS, lmdb, 2, " + INLINE,
    "READ_REPLICAS, lmdb, 3, " + SEPARATE,
    "READ_REPLICAS, rocksdb, 2, " + INLINE,
    "READ_REPLICAS, rocksdb, 3, " + SEPARATE,
    "READ_REPLICAS, memory, 0,"
  })
  @Tag("releases")
  void aDataDirectoryOpensWhole(Release release, String engine, int format, String flag) {
    List<String> old = with(release.command(temp), flag);
    List<String> present = with(ServerProcess.javaCommand(), flag);
    Path data = temp.resolve("data");
    // After a stop the engine has the data, and after a kill the log has the rest.
    try (ServerProcess server = start(old, data, engine);
        RawClient client = new RawClient(clientPort)) {
      write(client);
      server.sigterm();
      server.awaitEnd();
    }
    Map<String, Object> answers;
    try (ServerProcess server = start(old, data, engine);
        RawClient client = new RawClient(clientPort)) {
      write(client);
      answers = answers(client);
      answers.put("identity", identity(client));
      server.kill9();
    }

    // A rolling upgrade may be taken back, so the release must read what this build adds.
    List<List<String>> successors =
        release == Release.FIRST_FORMAT ? List.of(present, present) : List.of(present, old);
    for (List<String> program : successors) {
      try (ServerProcess server = start(program, data, engine);
          RawClient client = new RawClient(clientPort)) {
        if (format != 0 && program.equals(present)) {
          server.awaitOutput("the store has format " + format);
        }
        assertThat(identity(client)).isEqualTo(answers.remove("identity"));
        assertThat(answers(client)).isEqualTo(answers);
        write(client);
        answers = answers(client);
        answers.put("identity", identity(client));
        server.sigterm();
        assertThat(server.awaitEnd()).isZero();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"FIRST_FORMAT, lmdb", "FIRST_PROTOCOL, rocksdb"})
  @Tag("releases")
  void aDataDirectoryMigratesToSeparateValues(Release release, String engine) {
    List<String> old = release.command(temp);
    List<String> separating = with(ServerProcess.javaCommand(), SEPARATE);
    Path data = temp.resolve("data");
    Map<String, Object> answers = null;
    for (List<String> program : List.of(old, separating, separating)) {
      try (ServerProcess server = start(program, data, engine);
          RawClient client = new RawClient(clientPort)) {
        if (answers != null) {
          assertThat(answers(client)).isEqualTo(answers);
        }
        write(client);
        answers = answers(client);
        server.sigterm();
        // The first release ends with the status of the signal.
        boolean first = program.equals(old) && release == Release.FIRST_FORMAT;
        assertThat(server.awaitEnd()).isEqualTo(first ? 143 : 0);
      }
    }

    try (ServerProcess refused = launch(old, data, engine)) {
      assertThat(refused.awaitEnd()).isOne();
      assertThat(refused.output()).contains("was written in format 3");
    }
    try (ServerProcess server = start(ServerProcess.javaCommand(), data, engine);
        RawClient client = new RawClient(server.clientPort())) {
      assertThat(answers(client)).isEqualTo(answers);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "FIRST_PROTOCOL,",
    "SEPARATE_VALUES, " + SEPARATE,
    "AUTO_MEMBERSHIP,",
    "LOG_OWNER,",
    "BORING_SSL,",
    "STREAMED_RENEWALS,",
    "FOLLOWER_COMMIT,",
    "READ_REPLICAS,"
  })
  @Tag("releases")
  void usersAndABackupOpenWhole(Release release, String flag) {
    List<String> old = release.command(temp);
    List<String> present = ServerProcess.javaCommand();
    Path data = temp.resolve("data");
    Path restored = temp.resolve("restored");
    String backup = temp.resolve("backup.db").toString();
    Map<String, Object> answers;
    try (ServerProcess server = start(with(old, flag), data, "lmdb");
        RawClient client = new RawClient(server.clientPort())) {
      write(client);
      AuthRoleAddRequest role = AuthRoleAddRequest.newBuilder().setName("reader").build();
      Users.call(client, "RoleAdd", role, AuthRoleAddResponse.getDefaultInstance());
      answers = answers(client);
      Users.enable(client, PASSWORD);
      String endpoint = "--endpoints=" + ServerProcess.url(clientPort);
      run(old, "snapshot", "save", backup, endpoint, "--user=root:" + PASSWORD);
    }
    run(
        present,
        "snapshot",
        "restore",
        backup,
        "--data-dir=" + restored,
        "--storage-engine=lmdb",
        "--bump-revision=0");

    for (Path directory : List.of(data, restored)) {
      try (ServerProcess server = start(present, directory, "lmdb");
          RawClient client = new RawClient(server.clientPort())) {
        assertThat(range(client, 0).ok()).as("a read without a login").isFalse();
        RawClient root = client.as(Users.logIn(client, "root", PASSWORD));
        assertThat(answers(root)).isEqualTo(answers);
        AuthRoleListRequest roles = AuthRoleListRequest.getDefaultInstance();
        assertThat(
                Users.call(root, "RoleList", roles, AuthRoleListResponse.getDefaultInstance())
                    .getRolesList())
            .contains("reader");
      }
    }
  }

  /** Adds a lease, puts and deletes, and compacts some of the history. */
  private void write(RawClient client) {
    long lease = ++leases;
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(lease).setTTL(3_600).build();
    client
        .call("etcdserverpb.Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance())
        .value();
    for (int i = 0; i < WRITES; i++) {
      // Long keys and values take other forms in an engine than short ones.
      int number = random.nextInt(40);
      ByteString key = ByteString.copyFromUtf8("k".repeat(number == 0 ? 2_000 : 1) + number);
      if (i % 7 == 6) {
        DeleteRangeRequest delete = DeleteRangeRequest.newBuilder().setKey(key).build();
        client
            .call("etcdserverpb.KV/DeleteRange", delete, DeleteRangeResponse.getDefaultInstance())
            .value();
        continue;
      }
      byte[] value = new byte[random.nextInt(i % 20 == 0 ? 20_000 : 50)];
      random.nextBytes(value);
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(key)
              .setValue(ByteString.copyFrom(value))
              .setLease(i % 3 == 0 ? lease : 0)
              .build();
      client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).value();
    }
    compacted += WRITES / 2;
    CompactionRequest compact = CompactionRequest.newBuilder().setRevision(compacted).build();
    client
        .call("etcdserverpb.KV/Compact", compact, CompactionResponse.getDefaultInstance())
        .value();
  }

  /** Returns the keys at some revisions, all events since the compaction, and the leases. */
  private Map<String, Object> answers(RawClient client) {
    Map<String, Object> answers = new TreeMap<>();
    long revision = range(client, 0).value().getHeader().getRevision();
    assertThat(range(client, compacted - 1).status().getDescription()).contains("compacted");
    for (long at = compacted; at <= revision; at += REVISION_STEP) {
      answers.put("keys at " + at, range(client, at).value().getKvsList());
    }
    answers.put("keys", range(client, 0).value().getKvsList());
    answers.put("events", WatchTape.ofAllKeys(client, compacted + 1).awaitRevision(revision));
    for (long id = 1; id <= leases; id++) {
      LeaseTimeToLiveResponse lease =
          client
              .call(
                  "etcdserverpb.Lease/LeaseTimeToLive",
                  LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build(),
                  LeaseTimeToLiveResponse.getDefaultInstance())
              .value();
      assertThat(lease.getGrantedTTL()).isEqualTo(3_600);
      answers.put(
          "lease " + id,
          lease.getKeysList().stream().map(ByteString::toStringUtf8).sorted().toList());
    }
    return answers;
  }

  private static List<Long> identity(RawClient client) {
    ResponseHeader header = range(client, 0).value().getHeader();
    return List.of(header.getClusterId(), header.getMemberId());
  }

  private static Reply<RangeResponse> range(RawClient client, long revision) {
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(EVERYTHING)
            .setRangeEnd(EVERYTHING)
            .setRevision(revision)
            .build();
    return client.call("etcdserverpb.KV/Range", all, RangeResponse.getDefaultInstance());
  }

  /** Adds a flag, unless it is null. */
  private static List<String> with(List<String> program, String flag) {
    return Stream.concat(program.stream(), Stream.ofNullable(flag)).toList();
  }

  private ServerProcess start(List<String> program, Path data, String engine) {
    return launch(program, data, engine).whenReady("ready to serve client requests");
  }

  private ServerProcess launch(List<String> program, Path data, String engine) {
    List<String> command = new ArrayList<>(program);
    command.addAll(
        List.of(
            "--data-dir=" + data,
            "--storage-engine=" + engine,
            "--listen-client-urls=" + ServerProcess.url(clientPort),
            "--advertise-client-urls=" + ServerProcess.url(clientPort),
            "--listen-peer-urls=" + ServerProcess.url(peerPort)));
    return ServerProcess.run(command, Map.of(), clientPort);
  }

  private static void run(List<String> program, String... arguments) {
    List<String> command = new ArrayList<>(program);
    command.addAll(List.of(arguments));
    try (ServerProcess process = ServerProcess.run(command, Map.of(), 0)) {
      assertThat(process.awaitEnd()).as(process.output()).isZero();
    }
  }
}
