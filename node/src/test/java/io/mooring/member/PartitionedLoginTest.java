package io.mooring.member;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.testing.TestCluster.retry;
import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.client.ClientBuilder;
import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.client.internal.Internals;
import io.mooring.member.control.ControlledMember;
import io.mooring.raft.Availability;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Users;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Logins at a process whose users may be out of date. A read replica handles them like a member.
 */
@Tag("gate")
class PartitionedLoginTest {
  @TempDir Path directory;
  private TestCluster cluster;
  private ControlledMember leader;
  private ControlledMember replica;
  private MooringClient root;

  @BeforeEach
  void start() {
    cluster = new TestCluster(directory, TestCluster.SMALL, "http", TestCluster.QUICK);
    cluster.flags().put("initial-cluster-token", "0123456789abcdef".repeat(2));
    cluster.flags().put("bcrypt-cost", "4");
    cluster.found("a");
    leader = cluster.member("a");
    cluster.flags().put("audit-log", directory.resolve("audit").toString());
    replica = cluster.startReplica("r", "a");
    Users.enable(cluster.client("a"), "secret");
    root = connect("root", "secret", "a");
    await(root.auth().addUser("ann", "old"));
    await(root.auth().grantRole("ann", "root"));
    retry(() -> logIn("r", "ann", "old")); // caches the password
  }

  @AfterEach
  void close() {
    root.close();
    cluster.close();
  }

  @Test
  void aCachedPasswordIsCheckedAgainstAChangeThatIsNotYetApplied() {
    replica.slowDisk(Duration.ofMillis(300));
    root.blocking().put("keeps the disk busy", "");
    await(root.auth().changePassword("ann", "new"));

    assertThat(rejection("r", "ann", "old")).isEqualTo(EtcdError.AUTH_FAILED.text());

    replica.slowDisk(Duration.ZERO);
    assertThat(read("a", retry(() -> logIn("r", "ann", "new"))).isOk()).isTrue();
  }

  @Test
  void aLocalTokenServesReadsDuringAPartitionAndHarmsNoClient() throws IOException {
    leader.partitionFrom(Set.of(replica.memberId()));
    replica.partitionFrom(Set.of(leader.memberId()));
    await(root.auth().changePassword("ann", "new"));
    String newerToken = logIn("a", "root", "secret");
    until(() -> Availability.rejectsWrites(replica.core().raft()));

    String localToken = logIn("r", "root", "secret");
    String outdatedToken = logIn("r", "ann", "old");
    assertThat(read("r", localToken).isOk()).isTrue();
    assertInvalid("a", localToken);
    assertInvalid("r", newerToken); // so that its client logs in again
    assertThat(rejection("r", "ann", "new")).isEqualTo(EtcdError.NO_LEADER.text());
    until(() -> Files.readString(directory.resolve("audit")).contains("\"login\""));
    Map.of("root", "secret", "ann", "new")
        .forEach((user, password) -> {
          try (MooringClient client = connect(user, password, "r", "a")) {
            client.blocking().put(user, "");
          }
        });

    try (MooringClient client = connect("root", "secret", "r")) {
      assertThat(client.blocking().execute(Get.key("ann").serializable()).keyValues()).isEmpty();
      leader.partitionFrom(Set.of());
      replica.partitionFrom(Set.of());
      assertThat(client.blocking().get("ann")).isPresent();
    }
    assertThat(read("r", localToken).isOk()).isTrue();
    assertInvalid("r", outdatedToken);
  }

  private MooringClient connect(String user, String password, String... names) {
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(
                Stream.of(names).map(name -> "127.0.0.1:" + cluster.clientPort(name)).toList())
            .user(user, password)
            .timeout(Duration.ofSeconds(60));
    Internals.settings(builder).shuffleEndpoints = false;
    return builder.build();
  }

  private String logIn(String name, String user, String password) {
    return Users.logIn(cluster.client(name), user, password);
  }

  private String rejection(String name, String user, String password) {
    return Users.authenticate(cluster.client(name), user, password).status().getDescription();
  }

  private void assertInvalid(String name, String token) {
    assertThat(read(name, token).getDescription()).isEqualTo(EtcdError.INVALID_TOKEN.text());
  }

  private Status read(String name, String token) {
    RangeRequest read =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setSerializable(true)
            .build();
    try (RawClient client = RawClient.withToken(cluster.clientPort(name), token)) {
      return client
          .call("etcdserverpb.KV/Range", read, RangeResponse.getDefaultInstance())
          .status();
    }
  }
}
