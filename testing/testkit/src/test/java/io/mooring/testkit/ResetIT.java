package io.mooring.testkit;

import static io.mooring.testkit.Jetcd.await;
import static io.mooring.testkit.Jetcd.bytes;
import static io.mooring.testkit.Jetcd.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent.EventType;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a reset removes and what it keeps, on a cluster with users. */
@Tag("gate")
class ResetIT {

  @RegisterExtension
  static final MooringExtension MOORING =
      MooringExtension.of(
          MooringCluster.builder()
              .user("root", "r00t")
              .user("app", "secret", "/app/", "/shared/")
              .user("admin", "wide"));

  private final MooringCluster cluster = MOORING.cluster();
  private final ClusterMember member = cluster.member(0);

  @Test
  void usersReachTheirPrefixesAlone() {
    try (Jetcd app = Jetcd.loggedIn(member, "app", "secret");
        Jetcd admin = Jetcd.loggedIn(member, "admin", "wide");
        Jetcd stranger = new Jetcd(member)) {
      app.put("/app/a", "1");
      app.put("/shared/b", "2");
      admin.put("/app0", "3");

      assertThatThrownBy(() -> app.get("/app0")).hasMessageContaining("permission denied");
      assertThatThrownBy(() -> stranger.get("/app/a")).hasMessageContaining("user name is empty");
    }
  }

  @Test
  void keysLeasesAndHistoryGoWhileClientsAndWatchersStay() {
    try (Jetcd root = Jetcd.loggedIn(member, "root", "r00t")) {
      long revision = root.put("key", "1");
      long lease = root.putLeased("leased", Duration.ofHours(1));
      List<EventType> events = new CopyOnWriteArrayList<>();
      root.client
          .getWatchClient()
          .watch(
              bytes("key"),
              WatchOption.builder().withRevision(revision).build(),
              response -> response.getEvents().forEach(event -> events.add(event.getEventType())));
      await().until(() -> !events.isEmpty());

      cluster.reset();

      assertThat(root.get("key")).isNull();
      assertThat(root.get("leased")).isNull();
      assertThat(join(root.client.getLeaseClient().timeToLive(lease, LeaseOption.DEFAULT)).getTTL())
          .isEqualTo(-1);
      assertThatThrownBy(() -> root.get("key", GetOption.builder().withRevision(revision).build()))
          .hasMessageContaining("compacted");
      assertThat(root.put("key", "2")).isGreaterThan(revision);
      await().until(() -> events.equals(List.of(EventType.PUT, EventType.DELETE, EventType.PUT)));
    }
  }

  @Test
  void theUsersOfTheBuilderReturn() {
    try (Jetcd root = Jetcd.loggedIn(member, "root", "r00t")) {
      join(root.client.getAuthClient().userAdd(bytes("guest"), bytes("guest")));
      join(root.client.getAuthClient().userDelete(bytes("app")));
      join(root.client.getAuthClient().userChangePassword(bytes("root"), bytes("forgotten")));
    }

    cluster.reset();

    try (Jetcd root = Jetcd.loggedIn(member, "root", "r00t")) {
      assertThat(join(root.client.getAuthClient().userList()).getUsers())
          .containsExactly("admin", "app", "root");
    }
  }

  @Test
  void aChangedMembershipFoundsTheClusterAgain() {
    try (Jetcd root = Jetcd.loggedIn(member, "root", "r00t")) {
      root.put("key", "1");
      // A learner that never starts. The member dials it, so it gets an address of this test's.
      URI learner = URI.create("http://localhost:" + member.clientUrl().getPort());
      join(root.client.getClusterClient().addMember(List.of(learner), true));
    }
    member.kill();

    cluster.reset();

    try (Jetcd root = Jetcd.loggedIn(member, "root", "r00t")) {
      assertThat(join(root.client.getClusterClient().listMember()).getMembers())
          .singleElement()
          .satisfies(only -> assertThat(only.getId()).isEqualTo(member.id()));
      assertThat(root.put("other", "1")).isEqualTo(2);
    }
  }
}
