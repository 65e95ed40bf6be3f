package io.mooring.member;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.authpb.Permission;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseStatus;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.member.control.ControlledMember;
import io.mooring.testing.Link;
import io.mooring.testing.RawClient;
import io.mooring.testing.TcpProxy;
import io.mooring.testing.TestCluster;
import java.net.URI;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The followers b and c reach the leader a through a proxy, which degrades their connections. */
@Tag("gate")
class LinkToLeaderTest {

  private static final long LEASE = 7;
  private static final long TTL_SECONDS = 600;

  private final TestCluster cluster =
      new TestCluster(null, TestCluster.SMALL, "http", Map.of("bcrypt-cost", "4"));
  private final Link fromB = new Link();
  private final Link later = new Link();

  /** The link that new connections to the leader get, or null to refuse them. */
  private volatile Link next = fromB;

  private TcpProxy proxy;
  private ControlledMember b;

  @BeforeEach
  void start() {
    proxy =
        new TcpProxy(
            URI.create(cluster.peerUrl("a")).getPort(),
            socket -> next == null ? null : new TcpProxy.Route(next, new Link()));
    String url = proxy.url().toString();
    String members = "a=" + url + "," + cluster.initialCluster("b", "c");
    TestCluster.Life first =
        cluster.launch("a", Map.of("initial-cluster", members, "initial-advertise-peer-urls", url));
    TestCluster.Life second = cluster.launch("b", Map.of("initial-cluster", members));
    CompletableFuture.allOf(first.serving(), second.serving()).join();
    b = second.member();
    until(() -> fromB.passedBytes() > 0);
    next = later;
    cluster.start("c", "--initial-cluster=" + members);
    cluster.lead("a");
  }

  @AfterEach
  void stop() {
    fromB.heal();
    later.heal();
    cluster.close();
    proxy.close();
  }

  @Test
  void renewalsUnderWriteLoadNeedNoNewConnection() {
    grant(LEASE);
    next = null;
    fromB.delay(20);
    AtomicBoolean done = new AtomicBoolean();
    AtomicInteger written = new AtomicInteger();
    PutRequest.Builder large = put().setValue(ByteString.copyFrom(new byte[100_000]));
    Runnable writer =
        () -> {
          while (!done.get()) {
            write(cluster.client("b"), "KV/Put", large);
            written.incrementAndGet();
          }
        };
    CompletableFuture<Void> firstWriter = CompletableFuture.runAsync(writer);
    CompletableFuture<Void> secondWriter = CompletableFuture.runAsync(writer);
    CompletableFuture<Void> writers = CompletableFuture.allOf(firstWriter, secondWriter);
    try {
      until(() -> written.get() > 2);
      for (int i = 0; i < 3; i++) {
        assertThat(cluster.client("b").keepAlive(LEASE).getTTL()).isEqualTo(TTL_SECONDS);
      }
    } finally {
      done.set(true);
      writers.join();
    }
  }

  @Test
  void aRenewalOvertakesAStalledStream() {
    grant(LEASE);
    fromB.cut();

    assertThat(cluster.client("b").keepAlive(LEASE).getTTL()).isEqualTo(TTL_SECONDS);
    assertThat(b.core().network().peers().meters().get(b.leaderId()).disconnects.sum()).isZero();
  }

  @Test
  void theLeaderReflectsWhatAFollowerHasAcknowledged() {
    RawClient follower = cluster.client("b");
    RawClient leader = cluster.client("a");
    for (String name : new String[] {"root", "app"}) {
      write(
          follower,
          "Auth/UserAdd",
          AuthUserAddRequest.newBuilder().setName(name).setPassword("pw"));
      write(follower, "Auth/RoleAdd", AuthRoleAddRequest.newBuilder().setName(name));
      write(
          follower,
          "Auth/UserGrantRole",
          AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name));
    }
    write(follower, "Auth/AuthEnable", AuthEnableRequest.newBuilder());
    String root = login("root");
    String app = login("app");
    follower = follower.as(root);
    fromB.delay(200);
    later.delay(200);

    write(follower, "Lease/LeaseGrant", LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600));
    assertThat(
            leader
                .as(root)
                .call(
                    "etcdserverpb.Lease/LeaseLeases",
                    LeaseLeasesRequest.getDefaultInstance(),
                    LeaseLeasesResponse.getDefaultInstance())
                .value()
                .getLeasesList())
        .extracting(LeaseStatus::getID)
        .containsExactly(LEASE);

    long revision = write(follower, "KV/Put", put()).getHeader().getRevision();
    assertThat(
            leader
                .as(root)
                .call(
                    "etcdserverpb.Maintenance/HashKV",
                    HashKVRequest.getDefaultInstance(),
                    HashKVResponse.getDefaultInstance())
                .value()
                .getHashRevision())
        .isEqualTo(revision);

    Permission.Builder read = Permission.newBuilder().setKey(put().getKey());
    write(
        follower,
        "Auth/RoleGrantPermission",
        AuthRoleGrantPermissionRequest.newBuilder().setName("app").setPerm(read));
    WatchRequest watch =
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(put().getKey()))
            .build();
    assertThat(
            leader
                .as(app)
                .first("etcdserverpb.Watch/Watch", watch, WatchResponse.getDefaultInstance())
                .value()
                .getCancelReason())
        .isEmpty();
  }

  private String login(String user) {
    AuthenticateRequest login =
        AuthenticateRequest.newBuilder().setName(user).setPassword("pw").build();
    return cluster
        .call("a", "Auth/Authenticate", login, AuthenticateResponse.getDefaultInstance())
        .getToken();
  }

  private void grant(long id) {
    write(
        cluster.client("b"),
        "Lease/LeaseGrant",
        LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL_SECONDS));
  }

  private static PutRequest.Builder put() {
    return PutRequest.newBuilder().setKey(copyFromUtf8("key"));
  }

  /** Reads only the response's header, which is the same field in all of them. */
  private static PutResponse write(RawClient client, String method, Message.Builder request) {
    return client
        .call("etcdserverpb." + method, request.build(), PutResponse.getDefaultInstance())
        .value();
  }
}
