package io.mooring.member;

import static io.mooring.testing.TestCluster.retry;
import static io.mooring.testing.TestCluster.until;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserAddResponse;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordResponse;
import io.mooring.auth.KeyFiles;
import io.mooring.member.control.ControlledMember;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Users;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A password is hashed once in a cluster, however its members restart one by one. This counts the
 * hashes; {@code FleetIT} shows at full size that no lease is lost (G2).
 */
@Tag("gate")
class PasswordSharingTest {

  private static final List<String> MEMBERS = List.of("a", "b", "c");
  private static final List<String> USERS = IntStream.range(0, 12).mapToObj(i -> "s" + i).toList();

  @TempDir Path directory;
  private TestCluster cluster;

  @AfterEach
  void close() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restartsAndKillsCostNoHash(boolean signed) throws Exception {
    found(signed);
    for (int i = 0; i < USERS.size(); i++) {
      logIn(cluster.all().get(i % MEMBERS.size()), USERS.get(i));
    }
    assertThat(hashes()).isEqualTo(USERS.size());
    awaitKnown(USERS.size());
    changeAPassword();

    for (String member : MEMBERS) {
      cluster.stop(member);
      assertAllLogInWithoutAHash();
      restart(member);
    }

    until(() -> cluster.all().stream().anyMatch(ControlledMember::isLeader));
    int leader = cluster.all().indexOf(cluster.leader());
    cluster.kill(cluster.all().get(leader));
    assertAllLogInWithoutAHash();

    restart(MEMBERS.get(leader));
    cluster.kill(cluster.all().get((leader + 1) % MEMBERS.size()));
    assertAllLogInWithoutAHash();
    assertThat(hashes()).isZero();
    assertNoDigestOnDisk();
  }

  /** Replicas are not connected to each other, so a member passes their passwords on. */
  @Test
  void readReplicasShareTheirPasswords() throws Exception {
    found(false);
    ControlledMember first = cluster.startReplica("r1", "a");
    ControlledMember second = cluster.startReplica("r2", "a");

    USERS.forEach(user -> logIn(first, user));
    awaitKnown(USERS.size());
    USERS.forEach(user -> logIn(second, user));

    assertThat(hashes()).isEqualTo(USERS.size());
  }

  private void found(boolean signed) throws Exception {
    TestAuthority authority = new TestAuthority(directory, "members");
    authority.write("peer", authority.issue("member", Use.PEER));
    Path key = new KeyFiles(directory).privateKey("EdDSA");
    Map<String, String> flags =
        Map.of(
            "bcrypt-cost", "4",
            "auth-token", signed ? "jwt,sign-method=EdDSA,priv-key=" + key : "simple",
            "peer-cert-file", directory.resolve("peer.crt").toString(),
            "peer-key-file", directory.resolve("peer.key").toString(),
            "peer-trusted-ca-file", authority.write("ca.crt").toString());
    cluster = new TestCluster(directory, TestCluster.SMALL, "https", flags);
    cluster.found(MEMBERS.toArray(String[]::new));
    for (String user : USERS) {
      var add = AuthUserAddRequest.newBuilder().setName(user).setPassword("of " + user).build();
      cluster.call("a", "Auth/UserAdd", add, AuthUserAddResponse.getDefaultInstance());
    }
    Users.enable(cluster.client("a"), "of root");
  }

  /** All members know the password of root, and none accepts it after its change. */
  private void changeAPassword() {
    String token = logIn(cluster.all().get(0), "root");
    awaitKnown(USERS.size() + 1);
    var change = AuthUserChangePasswordRequest.newBuilder().setName("root").setPassword("new");
    try (RawClient root = RawClient.withToken(cluster.clientPort("a"), token)) {
      Users.call(
          root,
          "UserChangePassword",
          change.build(),
          AuthUserChangePasswordResponse.getDefaultInstance());
    }
    for (String member : MEMBERS) {
      assertThat(
              Users.authenticate(cluster.client(member), "root", "of root")
                  .status()
                  .getDescription())
          .isEqualTo(EtcdError.AUTH_FAILED.text());
    }
  }

  private void restart(String member) {
    cluster.start(member);
    awaitKnown(USERS.size());
  }

  private void awaitKnown(int users) {
    for (ControlledMember member : cluster.all()) {
      until(() -> MetricsPage.of(port(member)).value("mooring_login_known_passwords") == users);
    }
  }

  private void assertAllLogInWithoutAHash() {
    double before = hashes();
    for (ControlledMember member : cluster.all()) {
      USERS.forEach(user -> logIn(member, user));
      JsonClient basic =
          new JsonClient(port(member))
              .with("Authorization", "Basic " + JsonClient.base64("s0:of s0"));
      assertThat(basic.get("/catalogue/v1/services").statusCode()).isNotIn(401, 404);
    }
    assertThat(hashes()).isEqualTo(before);
  }

  private void assertNoDigestOnDisk() throws Exception {
    String hash = cluster.all().get(0).view().auth().user("s0").getPassword().toStringUtf8();
    byte[] digest =
        MessageDigest.getInstance("SHA-256").digest((hash + "of s0").getBytes(ISO_8859_1));
    cluster.all().forEach(cluster::kill);
    boolean hashFound = false;
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String content = Files.readString(file, ISO_8859_1);
        hashFound |= content.contains(hash);
        assertThat(content.contains(new String(digest, ISO_8859_1))).as("%s", file).isFalse();
      }
    }
    assertThat(hashFound).isTrue();
  }

  private String logIn(ControlledMember member, String user) {
    return retry(() -> Users.logIn(cluster.client(member), user, "of " + user));
  }

  private double hashes() {
    return cluster.all().stream()
        .mapToDouble(member -> MetricsPage.of(port(member)).value("mooring_login_hashes_total"))
        .sum();
  }

  private static int port(ControlledMember member) {
    return member.clientUrls().get(0).getPort();
  }
}
