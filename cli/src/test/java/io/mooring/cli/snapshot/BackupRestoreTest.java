package io.mooring.cli.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmResponse;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.testing.Covers;
import io.mooring.backup.bolt.BoltFiles;
import io.mooring.base.StartupException;
import io.mooring.cli.Terminal;
import io.mooring.machine.Machine;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code mooring snapshot restore} with a small database as etcd stores it. */
@Tag("gate")
class BackupRestoreTest {

  private static final long LEASE = 0x77;
  private static final int KEYS = 300;

  @TempDir Path directory;
  private final Map<String, Map<byte[], byte[]>> content = new TreeMap<>();
  private Path backup;

  static Stream<String> engines() {
    return TestNode.engines();
  }

  /**
   * Revisions 2 to 301 create the keys k0 to k299, and 302 deletes k0. Everything up to 100 is
   * compacted. Then k1 is changed, and k2 gets a lease.
   */
  @BeforeEach
  void writeBackup() throws Exception {
    for (int i = 0; i < KEYS; i++) {
      put(i + 2, KeyValue.newBuilder().setKey(key(i)).setValue(key(i)).setVersion(1), i + 2);
    }
    bucket("key")
        .put(revision(302, "t"), KeyValue.newBuilder().setKey(key(0)).build().toByteArray());
    put(303, KeyValue.newBuilder().setKey(key(1)).setValue(key(9)).setVersion(2), 3);
    put(304, KeyValue.newBuilder().setKey(key(2)).setLease(LEASE).setVersion(2), 4);
    bucket("lease").put(ByteBuffer.allocate(8).putLong(LEASE).array(), lease(LEASE, 5_000));
    bucket("meta").put(bytes("finishedCompactRev"), revision(100, ""));
    backup = directory.resolve("snap.db");
    store(backup, false);
  }

  @ParameterizedTest
  @MethodSource("engines")
  void everythingComesAlong(String engine) {
    restore(engine, "--data-dir=" + directory.resolve("data"), "--bump-revision=0");
    try (TestNode node = TestNode.start(directory.resolve("data"), engine);
        RawClient client = new RawClient(node.clientPort())) {
      RangeResponse now = range(client, 0).value();
      assertThat(now.getHeader().getRevision()).isEqualTo(304);
      assertThat(now.getCount()).isEqualTo(KEYS - 1);
      KeyValue changed = now.getKvs(0);
      assertThat(changed.getKey()).isEqualTo(key(1));
      assertThat(changed.getCreateRevision()).isEqualTo(3);
      assertThat(changed.getModRevision()).isEqualTo(303);
      assertThat(changed.getVersion()).isEqualTo(2);
      assertThat(range(client, 200).value().getCount()).isEqualTo(199);
      assertThat(range(client, 99).status().getDescription()).contains("compacted");
      LeaseTimeToLiveRequest ask =
          LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true).build();
      LeaseTimeToLiveResponse lease =
          client
              .call(
                  "etcdserverpb.Lease/LeaseTimeToLive",
                  ask,
                  LeaseTimeToLiveResponse.getDefaultInstance())
              .value();
      assertThat(lease.getGrantedTTL()).isEqualTo(5_000);
      assertThat(lease.getKeysList()).containsExactly(key(2));
    }
  }

  @Test
  void aConfigFileGivesTheSameMemberAsItsFlags() throws IOException {
    String cluster = "a=http://127.0.0.1:1,b=http://127.0.0.1:2";
    Path data = directory.resolve("data");
    Path file =
        Files.writeString(
            directory.resolve("mooring.yml"),
            """
            name: b
            data-dir: %s
            initial-advertise-peer-urls: http://127.0.0.1:2
            initial-cluster: %s
            certs-dir: only-on-the-member
            """
                .formatted(data, cluster));
    String byFlags =
        restore(
            "memory",
            "--data-dir=" + directory.resolve("other"),
            "--name=b",
            "--initial-cluster=" + cluster,
            "--initial-advertise-peer-urls=http://127.0.0.1:2");
    String ids = byFlags.substring(byFlags.indexOf("\nmember "), byFlags.indexOf("; start it"));

    assertThat(restore("memory", "--config-file=" + file))
        .contains(ids + "; start it with --config-file")
        .doesNotContain("single-member cluster");
    assertThat(data.resolve("member")).isDirectory();
  }

  @Test
  void theVariablesOfAPodCountAndThoseOfEtcdAloneDoNot() throws IOException {
    Path data = directory.resolve("data");
    Path image = Files.writeString(directory.resolve("image.yml"), "data-dir: " + data);
    Terminal pod =
        new Terminal()
            .environment(
                Map.of(
                    "ETCD_CONFIG_FILE", image.toString(),
                    "MOORING_NAME", "b",
                    "MOORING_INITIAL_ADVERTISE_PEER_URLS", "http://127.0.0.1:2",
                    "MOORING_INITIAL_CLUSTER", "a=http://127.0.0.1:1,b=http://127.0.0.1:2"));
    assertThat(pod.output("snapshot restore " + backup)).contains(data + " --name b");
    assertThat(pod.err()).doesNotContain("single-member cluster");

    Terminal script = new Terminal().environment(Map.of("ETCD_NAME", "b"));
    assertThat(script.output("snapshot restore " + backup, "--data-dir=" + data + "2"))
        .contains("--name default");
  }

  @Test
  void aMemberThatJoinedLaterRestoresNothingButMustBeEmpty() throws IOException {
    Path data = directory.resolve("data");
    Path file =
        Files.writeString(
            directory.resolve("mooring.yml"),
            """
            name: d
            data-dir: %s
            initial-advertise-peer-urls: http://127.0.0.1:4
            initial-cluster: a=http://127.0.0.1:1,b=http://127.0.0.1:2,c=http://127.0.0.1:3
            initial-cluster-state: auto
            """
                .formatted(data));
    assertThat(new Terminal().output("snapshot restore " + backup, "--config-file=" + file))
        .contains("joins the restored cluster", "restore on a, b, c");
    assertThat(data).doesNotExist();

    restore("memory", "--data-dir=" + data);
    assertThatThrownBy(() -> restore("memory", "--config-file=" + file))
        .hasMessageContaining("not empty");
  }

  @Test
  void aMemberThatWasRestoredAloneDoesNotStartWithTheSettingsOfACluster() {
    Path data = directory.resolve("data");
    String cluster = "--initial-cluster=default=http://127.0.0.1:1,b=http://127.0.0.1:2";
    assertThat(restore("memory", "--data-dir=" + data)).contains("single-member cluster");
    for (int again = 0; again < 2; again++) {
      assertThatThrownBy(() -> TestNode.start(data, "memory", cluster).close())
          .hasMessageContainingAll("single-member cluster", "--config-file", "--force-new-cluster");
    }

    TestNode.start(data, "memory", cluster, "--force-new-cluster").close();
    try (TestNode node = TestNode.start(data, "memory", cluster);
        RawClient client = new RawClient(node.clientPort())) {
      assertThat(range(client, 0).value().getCount()).isEqualTo(KEYS - 1);
    }
  }

  /** The corruption check compares this hash between members. */
  @Test
  void membersOfARestoredClusterAreEqual() throws IOException {
    String cluster = "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2";
    List<Long> hashes = new ArrayList<>();
    for (String engine : engines().toList()) {
      Path data = directory.resolve(engine);
      String name = hashes.isEmpty() ? "a" : "b";
      String url = "http://127.0.0.1:" + (hashes.isEmpty() ? 1 : 2);
      restore(
          engine,
          "--data-dir=" + data,
          "--name=" + name,
          cluster,
          "--initial-advertise-peer-urls=" + url);
      hashes.add(stateHash(engine, data.resolve("member/engine-1")));
    }
    assertThat(Set.copyOf(hashes)).hasSize(1);
    assertThat(ids("lmdb").get(0)).startsWith("cluster-id=").isEqualTo(ids("memory").get(0));
    assertThat(ids("lmdb").get(1)).startsWith("member-id=").isNotEqualTo(ids("memory").get(1));
  }

  /**
   * Members refuse each other when the ids of their clusters differ. So a member that was not
   * restored cannot send its old state to the others, and neither can one with another backup.
   */
  @Test
  void eachBackupMakesAnotherCluster() throws Exception {
    TestNode.start(directory.resolve("old"), "lmdb").close();
    restore("lmdb", "--data-dir=" + directory.resolve("new"));
    restore("lmdb", "--data-dir=" + directory.resolve("same"));
    restore(
        "lmdb", "--data-dir=" + directory.resolve("b"), "--bump-revision=9", "--mark-compacted");
    restore("lmdb", "--data-dir=" + directory.resolve("token"), "--initial-cluster-token=other");
    put(305, KeyValue.newBuilder().setKey(key(1)).setVersion(3), 3);
    store(backup, false);
    restore("lmdb", "--data-dir=" + directory.resolve("later"));
    store(backup, true);
    restore("lmdb", "--data-dir=" + directory.resolve("copied"), "--skip-hash-check");
    assertThat(ids("same")).isEqualTo(ids("new"));
    assertThat(ids("copied")).isEqualTo(ids("later"));
    for (int id = 0; id < 2; id++) {
      Set<String> distinct = new HashSet<>();
      for (String name : List.of("old", "new", "b", "token", "later")) {
        assertThat(distinct.add(ids(name).get(id))).as(name).isTrue();
      }
    }
  }

  /** Returns the lines with the ids of cluster and member. */
  private List<String> ids(String data) throws IOException {
    return Files.readAllLines(directory.resolve(data).resolve("FORMAT")).stream()
        .filter(line -> line.contains("-id="))
        .toList();
  }

  @Test
  void aHistoryWithAGapIsCompactedSoThatTheStoreIsSound() throws Exception {
    bucket("key").remove(revision(303, ""));
    store(backup, false);
    String data = "--data-dir=" + directory.resolve("data");
    assertThat(restore("memory", data, "--bump-revision=0")).contains("has gaps and was compacted");
    assertThat(new Terminal().output("verify", data)).contains("intact up to revision 304");
  }

  @Test
  void aKeyWhoseLeaseIsGoneIsNoDamage() throws Exception {
    bucket("lease").clear();
    store(backup, false);
    String data = "--data-dir=" + directory.resolve("data");
    assertThat(restore("memory", data)).doesNotContain("has gaps");
    assertThat(new Terminal().output("verify", data)).contains("are intact");
  }

  @Test
  void bumpedRevisionsNeverGoBack() {
    restore(
        "lmdb", "--data-dir=" + directory.resolve("d"), "--bump-revision=1000", "--mark-compacted");
    try (TestNode node = TestNode.start(directory.resolve("d"), "lmdb");
        RawClient client = new RawClient(node.clientPort())) {
      assertThat(range(client, 1303).status().getDescription()).contains("compacted");
      RangeResponse now = range(client, 0).value();
      assertThat(now.getHeader().getRevision()).isEqualTo(1304);
      assertThat(now.getCount()).isEqualTo(KEYS - 1);
      PutRequest put = PutRequest.newBuilder().setKey(key(0)).build();
      assertThat(
              client
                  .call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance())
                  .value()
                  .getHeader()
                  .getRevision())
          .isEqualTo(1305);
    }
  }

  /** The member that lacked space is not in the new cluster, so it could never end its alarm. */
  @Test
  void onlyAlarmsAboutDamageComeAlong() throws Exception {
    AlarmMember space = AlarmMember.newBuilder().setMemberID(7).setAlarm(AlarmType.NOSPACE).build();
    AlarmMember damage =
        AlarmMember.newBuilder().setMemberID(8).setAlarm(AlarmType.CORRUPT).build();
    bucket("alarm").put(space.toByteArray(), new byte[0]);
    bucket("alarm").put(damage.toByteArray(), new byte[0]);
    store(backup, false);
    restore("lmdb", "--data-dir=" + directory.resolve("data"));
    try (TestNode node = TestNode.start(directory.resolve("data"), "lmdb");
        RawClient client = new RawClient(node.clientPort())) {
      AlarmResponse alarms =
          client
              .call(
                  "etcdserverpb.Maintenance/Alarm",
                  AlarmRequest.getDefaultInstance(),
                  AlarmResponse.getDefaultInstance())
              .value();
      assertThat(alarms.getAlarmsList()).containsExactly(damage);
    }
  }

  /** {@code etcdutl snapshot restore --bump-revision} writes an entry without key and value. */
  @Test
  void aRevisionThatEtcdHasRaisedIsKept() throws Exception {
    assertThat(restore("lmdb", "--data-dir=" + directory.resolve("a"))).doesNotContain("HashKV");
    bucket("key").put(revision(5000, ""), new byte[0]);
    store(backup, false);
    assertThat(restore("lmdb", "--data-dir=" + directory.resolve("b")))
        .contains("299 keys at revision 5000")
        .contains("HashKV differs between etcd and Mooring");
  }

  /** etcd and Mooring accept a compaction at revision 0, which removes nothing. */
  @Test
  void aCompactionAtRevisionZeroComesAlong() throws Exception {
    bucket("meta").put(bytes("finishedCompactRev"), revision(0, ""));
    bucket("meta").put(bytes("scheduledCompactRev"), revision(0, ""));
    store(backup, false);
    restore("lmdb", "--data-dir=" + directory.resolve("data"));
    try (TestNode node = TestNode.start(directory.resolve("data"), "lmdb");
        RawClient client = new RawClient(node.clientPort())) {
      assertThat(range(client, 2).value().getCount()).isEqualTo(1);
    }
  }

  @Test
  void anOptionOfAnotherEngineIsNamed() {
    String data = "--data-dir=" + directory.resolve("data");
    assertThat(restore("memory", data, "--engine-option=lmdb.map-bytes=1GiB"))
        .contains("--engine-option lmdb.map-bytes has no effect: the engine is memory");
  }

  /** A file that cannot be restored leaves the target as it was. */
  @Test
  @Covers("B87")
  void refusesWhatItCannotRestore() throws Exception {
    Path data = directory.resolve("data");
    Files.createDirectories(data.resolve("member"));
    Files.writeString(data.resolve("member/precious"), "");
    assertRefused("not empty; a restore creates a new member");
    Files.delete(data.resolve("member/precious"));
    Files.delete(data.resolve("member"));

    byte[] file = Files.readAllBytes(backup);
    Files.write(backup, Arrays.copyOf(file, file.length - 32));
    assertRefused("snapshot missing hash but --skip-hash-check=false");
    byte[] damaged = file.clone();
    damaged[4 * 4096 + 8] ^= 0x10;
    Files.write(backup, damaged);
    assertRefused("expected sha256 ", "corrupted at page 4 (offset 16384, bucket key): type");
    Files.write(backup, Arrays.copyOf(file, 4096 * 5));
    assertRefusedWithoutHash("truncated: the database is");
    Files.write(backup, new byte[10_000]);
    assertRefusedWithoutHash("not a backup");
    put(399, KeyValue.newBuilder().setKey(key(5)).setVersion(1), 399);
    store(backup, true);
    assertRefusedWithoutHash(
        "corrupted: revision 399.0: version 1 does not follow the stored version");
    bucket("key").remove(revision(399, ""));
    bucket("key").put(revision(400, ""), bytes("no protobuf"));
    store(backup, true);
    assertRefusedWithoutHash("corrupted: the value at revision 400.0");
    assertThat(data).isEmptyDirectory();
    assertThat(directory.resolve(".data.restoring")).doesNotExist();
  }

  /** Returns the refusal of a file by each command that takes a backup. */
  private List<String> refusals(Path file) {
    String data = "--data-dir=" + directory.resolve("data");
    return Stream.of(
            List.of("status", file.toString()),
            List.of("restore", file.toString(), data),
            List.of("restore", file.toString(), data, "--skip-hash-check"))
        .map(words -> catchThrowable(() -> new Terminal().run("snapshot", words)).getMessage())
        .toList();
  }

  private void assertNoBackup(byte[] content, String reason) throws IOException {
    assertNoBackup(Files.write(directory.resolve("other.db"), content), reason);
  }

  private void assertNoBackup(Path file, String reason) {
    String message = file + ": not a backup: " + reason;
    assertThat(refusals(file)).allSatisfy(refusal -> assertThat(refusal).contains(message));
    assertThatThrownBy(() -> new Terminal().run("bench --from", file.toString()))
        .hasMessageContaining(message);
  }

  @Test
  void aFileThatIsNoBackupIsCalledThat() throws Exception {
    assertNoBackup(directory, "it is a directory");
    assertNoBackup(new byte[0], "it is empty");
    assertNoBackup(bytes("<html>403 Forbidden</html>\n"), "it is a text file");
    assertNoBackup(
        bytes("x".repeat(4096 + 32)), "it is a text file"); // as long as a file with a hash
    assertNoBackup("text".getBytes(StandardCharsets.UTF_16), "it is a text file");
    assertNoBackup(new byte[10_000], "it is not in bbolt format");

    byte[] file = Files.readAllBytes(backup);
    ByteArrayOutputStream gzip = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(gzip)) {
      out.write(file);
    }
    assertNoBackup(gzip.toByteArray(), "it is a gzip archive; unpack it first");
    byte[] tar =
        ByteBuffer.allocate(512 + file.length).put(257, bytes("ustar")).put(512, file).array();
    assertNoBackup(tar, "it is a tar archive");

    content.clear();
    bucket("logs").put(bytes("a"), bytes("b"));
    store(backup, false);
    assertNoBackup(backup, "it is another program's bbolt database");
  }

  @Test
  void aBackupWithoutItsBeginningOrItsEndIsCalledDamaged() throws Exception {
    byte[] file = Files.readAllBytes(backup);
    Files.write(backup, Arrays.copyOf(file, 100));
    assertThat(refusals(backup)).allSatisfy(refusal -> assertThat(refusal).contains("truncated"));
    Arrays.fill(file, 0, 2 * 4096, (byte) 0);
    Files.write(backup, file);
    assertThat(refusals(backup))
        .allSatisfy(refusal -> assertThat(refusal).contains("meta pages (0 and 1) are corrupted"));
  }

  @Test
  void aMisspeltSettingIsNamed() throws IOException {
    Path file = Files.writeString(directory.resolve("m.yml"), "wal_dir: x");
    Path data = directory.resolve("data");
    assertThatThrownBy(() -> restore("memory", "--data-dir=" + data, "--config-file=" + file))
        .hasMessageContaining("did you mean wal-dir?");
    assertThat(data).doesNotExist();
  }

  @Test
  @Covers("B88")
  void refusesTheDatabaseOfALaterEtcd() throws Exception {
    bucket("meta").put(bytes("storageVersion"), bytes("3.8.0"));
    store(backup, false);
    assertRefused(
        "written by etcd with storage version 3.8.0, but Mooring supports only up to 3.7");
  }

  /** A restore that was killed leaves its part beside the target; the next one removes it. */
  @Test
  void replacesTheRestOfAKilledRestore() throws IOException {
    Path rest = directory.resolve(".data.restoring/member/engine-1");
    Files.createDirectories(rest);
    Files.writeString(rest.resolve("data.mdb"), "half");
    restore("lmdb", "--data-dir=" + directory.resolve("data"));
    assertThat(directory.resolve("data/FORMAT")).exists();
    assertThat(directory.resolve(".data.restoring")).doesNotExist();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void restoresIntoADirectoryThatStaysAsItIs() throws IOException {
    Path data = directory.resolve("data");
    TestNode.start(data, "memory").close();
    Files.move(data.resolve("member"), data.resolve("member.bak"));
    Files.createDirectories(data.resolve(".restoring/member/engine-1"));
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxr-x---"));
    Object inode = Files.getAttribute(data, "unix:ino");
    restore("lmdb", "--data-dir=" + data, "--skip-hash-check=true");
    assertThat(data.toFile().list())
        .containsExactlyInAnyOrder("FORMAT", "LOCK", "member", "member.bak");
    assertThat(Files.getAttribute(data, "unix:ino")).isEqualTo(inode);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(data)))
        .isEqualTo("rwxr-x---");
    assertServes(data);
  }

  @Test
  void aRestoredMemberFolderReplacesTheOldOneAndKeepsItsEngine() throws IOException {
    Path data = directory.resolve("data");
    TestNode.start(data, "lmdb").close();
    restore("memory", "--data-dir=" + directory.resolve("restored"));
    Files.move(data.resolve("member"), directory.resolve("old"));
    Files.move(directory.resolve("restored/member"), data.resolve("member"));
    assertServes(data);
    assertThat(data.resolve("FORMAT")).content().contains("engine=memory");
  }

  @ParameterizedTest
  @ValueSource(strings = {"wal", "data/wal", "data/member/wal"})
  void theLogGoesToWalDir(String name) {
    Path data = directory.resolve("data");
    String walDir = "--wal-dir=" + directory.resolve(name);
    restore("memory", "--data-dir=" + data, walDir);
    assertThat(directory.resolve(name)).isDirectoryContaining("glob:**.seg");
    assertServes(data, walDir);
    assertThatThrownBy(() -> restore("memory", "--data-dir=" + directory.resolve("other"), walDir))
        .hasMessageContaining("contains the Raft log of a different or earlier member");
    assertThat(directory.resolve("other")).doesNotExist();
  }

  @Test
  void aRestoreWithoutWalDirStartsWithIt() {
    restore("memory", "--data-dir=" + directory.resolve("data"));
    assertServes(directory.resolve("data"), "--wal-dir=" + directory.resolve("wal"));
    assertThat(directory.resolve("wal")).isDirectoryContaining("glob:**.seg");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs sh")
  void theCommandInTheRefusalOfAnEtcdDirectoryConvertsIt() throws Exception {
    Path data = directory.resolve("it's etcd");
    store(Files.createDirectories(data.resolve("member/snap")).resolve("db"), true);
    Throwable refusal = catchThrowable(() -> TestNode.start(data, "memory").close());
    assertThat(refusal).hasMessageContaining("contains etcd data");
    assertThat(data.toFile().list()).containsExactly("member");

    String command = String.valueOf(refusal.getMessage()).split("with: ", 2)[1];
    Process shell =
        new ProcessBuilder("sh", "-c", "mooring() { printf '%s\\n' \"$@\"; }; " + command).start();
    List<String> words = shell.inputReader().lines().toList();
    assertThat(shell.waitFor()).isZero();
    new Terminal().output(words.get(0), words.subList(1, words.size()));
    assertServes(data);
  }

  /** Starts without naming an engine. */
  private static void assertServes(Path data, String... flags) {
    try (TestNode node = TestNode.start(data, null, flags);
        RawClient client = new RawClient(node.clientPort())) {
      assertThat(range(client, 0).value().getCount()).isEqualTo(KEYS - 1);
    }
  }

  @Test
  void statusHasLabelsOnATerminalAndEtcdutlsLineElsewhere() {
    assertThat(new Terminal().interactive().output("snapshot status", backup.toString()))
        .contains("REVISION", "TOTAL KEYS");
    assertThat(new Terminal().output("snapshot status", backup.toString()))
        .startsWith("32deed57, 304, 299, ");
  }

  /** These are the values of etcdutl 3.7 for the same file. */
  @Test
  void statusIsThatOfEtcdutl() {
    assertThat(new Terminal().output("snapshot status -w json", backup.toString()).strip())
        .isEqualTo(
            "{\"hash\":853470551,\"revision\":304,\"totalKey\":299,\"totalSize\":45056,"
                + "\"version\":\"\"}");
  }

  private void assertRefused(String... messages) {
    assertThatThrownBy(() -> restore("lmdb", "--data-dir=" + directory.resolve("data")))
        .isInstanceOf(StartupException.class)
        .hasMessageContainingAll(messages);
  }

  private void assertRefusedWithoutHash(String message) {
    String data = "--data-dir=" + directory.resolve("data");
    assertThatThrownBy(() -> restore("lmdb", data, "--skip-hash-check"))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(message);
  }

  private String restore(String engine, String... flags) {
    List<String> words = new ArrayList<>(List.of("restore", backup.toString()));
    words.add("--storage-engine=" + engine);
    words.addAll(List.of(flags));
    Terminal terminal = new Terminal().at(Instant.parse("2028-01-01T00:00:00Z"));
    String printed = terminal.output("snapshot", words) + terminal.err();
    assertThat(printed).contains("299 keys at revision");
    return printed;
  }

  private static RawClient.Reply<RangeResponse> range(RawClient client, long revision) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    return client.call(
        "etcdserverpb.KV/Range",
        RangeRequest.newBuilder().setKey(all).setRangeEnd(all).setRevision(revision).build(),
        RangeResponse.getDefaultInstance());
  }

  private static long stateHash(String name, Path engineDirectory) {
    EngineProvider provider =
        ServiceLoader.load(EngineProvider.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(each -> each.name().equals(name))
            .findFirst()
            .orElseThrow();
    EngineConfig config =
        EngineConfig.of(
            engineDirectory,
            cause -> {
              throw cause;
            },
            new PinRegistry());
    try (MvccEngine engine = provider.open(config)) {
      return Machine.restore(engine).stateHash();
    }
  }

  private void put(long at, KeyValue.Builder version, long create) {
    byte[] value = version.setCreateRevision(create).setModRevision(at).build().toByteArray();
    bucket("key").put(revision(at, ""), value);
  }

  private Map<byte[], byte[]> bucket(String name) {
    return content.computeIfAbsent(name, each -> new TreeMap<>(Arrays::compareUnsigned));
  }

  private static byte[] revision(long main, String mark) {
    byte[] end = bytes(mark);
    ByteBuffer key = ByteBuffer.allocate(17 + end.length);
    return key.putLong(main).put((byte) '_').putLong(0).put(end).array();
  }

  private static byte[] lease(long id, long ttl) {
    return UnknownFieldSet.newBuilder()
        .addField(1, UnknownFieldSet.Field.newBuilder().addVarint(id).build())
        .addField(2, UnknownFieldSet.Field.newBuilder().addVarint(ttl).build())
        .build()
        .toByteArray();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k" + number);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private void store(Path file, boolean withoutHash) throws Exception {
    byte[] database = BoltFiles.of(content);
    byte[] hash = MessageDigest.getInstance("SHA-256").digest(database);
    Files.write(file, database);
    if (!withoutHash) {
      Files.write(file, hash, StandardOpenOption.APPEND);
    }
  }
}
