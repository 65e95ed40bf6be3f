package io.mooring.it.client;

import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.Discovery;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Permission;
import io.mooring.client.Permission.Access;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.Session;
import io.mooring.testkit.MooringCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The registry on the test kit, with the cases that need its clock, faults or users. */
@Tag("gate")
class RegistryOnKitIT extends RegistryCases {

  private MooringCluster cluster;

  @Override
  Target start(Path directory) {
    cluster = MooringCluster.start();
    return new Target.Kit(cluster);
  }

  @Test
  void anInstanceReturnsAfterAnExpiry() {
    try (Registration registration = get(registry.register(instance("a")))) {
      long lease = serving("a").orElseThrow().lease();
      cluster.advance(Duration.ofHours(1));
      awaitInstances(registration.instance());
      assertThat(serving("a").orElseThrow().lease()).isNotEqualTo(lease);
    }
  }

  @Test
  void anOutageLongerThanTheLeaseChangesNoList() {
    List<List<ServiceInstance>> lists = new CopyOnWriteArrayList<>();
    try (MooringClient provider = target.client().sessionTtl(Duration.ofSeconds(5)).build()) {
      get(provider.registry().register(instance("a")));
      KeyValue before = serving("a").orElseThrow();
      Session longer = get(provider.openSession(Duration.ofSeconds(6)));
      try (Discovery discovery = registry.discover(name, lists::add)) {
        get(discovery.ready());
        cluster.member(0).kill();
        try {
          get(longer.ended());
          assertThat(discovery.instances()).containsExactly(instance("a"));
        } finally {
          cluster.member(0).restart();
        }
        eventually("a new lease").until(() -> serving("a").orElseThrow().lease() != before.lease());
        assertThat(serving("a").orElseThrow().createRevision()).isEqualTo(before.createRevision());
        assertThat(lists).containsExactly(List.of(instance("a")));
      }
    }
  }

  @Test
  void changesThatMeetAFullDiskAreStoredAfterwards() {
    try (Registration registration = get(registry.register(instance("a")))) {
      ServiceInstance moved = instance("a").toBuilder().zone("z").status(Status.DOWN).build();
      cluster.member(0).fillDisk();
      try {
        get(registration.setStatus(Status.DOWN));
        assertFails(registration.update(moved), Reason.OUTCOME_UNKNOWN);
        assertThatThrownBy(() -> get(registration.update(moved)))
            .hasMessageContainingAll("will be retried", "space exceeded");
        assertFails(registry.register(instance("b")), Reason.NO_SPACE);
      } finally {
        cluster.member(0).restoreDisk();
      }
      awaitInstances(moved);
    }
  }

  @Test
  void aChangeAndALeavingThatAreNotPermittedAreStoredOnceTheyAre() {
    try (MooringCluster secured =
            MooringCluster.builder()
                .user("root", "secret")
                .user("provider", "secret", "/services/", "/mooring/registry/")
                .start();
        MooringClient root = new Target.Kit(secured).client().user("root", "secret").build();
        MooringClient provider =
            new Target.Kit(secured).client().user("provider", "secret").build()) {
      Registration staying = get(provider.registry().register(instance("a")));
      Registration leaving = get(provider.registry().register(instance("b")));
      KeyRange serving = KeyRange.prefix("/services/");
      get(root.auth().grantPermission("provider", Permission.of(Access.READ, serving)));
      get(staying.setStatus(Status.DOWN).exceptionally(refused -> null));
      get(leaving.deregister());
      assertThat(get(root.registry().instances(name)))
          .containsExactly(instance("a"), instance("b"));

      get(root.auth().grantPermission("provider", Permission.of(Access.READ_WRITE, serving)));
      ServiceInstance down = instance("a").toBuilder().status(Status.DOWN).build();
      eventually("both changes")
          .untilAsserted(
              () -> assertThat(get(root.registry().instances(name))).containsExactly(down));
    }
  }

  @Test
  void theDocumentedPermissionsAreNeededAndEnough() {
    String serving = "/services/" + name + "/";
    String standby = "/mooring/registry/standby/" + name + "/";
    String control = "/mooring/registry/control/" + name + "/";
    try (MooringCluster secured =
            MooringCluster.builder()
                .user("provider", "secret", serving, standby, control)
                .user("consumer", "secret", serving)
                .start();
        MooringClient provider =
            new Target.Kit(secured).client().user("provider", "secret").build();
        MooringClient consumer =
            new Target.Kit(secured).client().user("consumer", "secret").build()) {
      get(provider.registry().register(instance("a")));
      assertThat(get(consumer.registry().discover(name).ready())).containsExactly(instance("a"));
      assertFails(consumer.registry().discover("other").ready(), Reason.PERMISSION_DENIED);
      assertThatThrownBy(() -> get(consumer.registry().register(instance("b"))))
          .hasMessageContainingAll(control, "permission denied");
    }
  }
}
