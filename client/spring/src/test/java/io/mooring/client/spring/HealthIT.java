package io.mooring.client.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.MooringException;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.testkit.MooringCluster;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthEndpoint;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.context.ConfigurableApplicationContext;

/** The application's health does not depend on Mooring, and its status follows its readiness. */
@Tag("gate")
class HealthIT extends StarterFixture {
  private static final String LIST_SERVICES =
      "spring.cloud.discovery.client.health-indicator.use-services-query=true";

  private final AtomicReference<Supplier<Health>> database =
      new AtomicReference<>(Health.down()::build);

  @Test
  void theApplicationIsHealthyWhileMooringIsAway(MooringCluster cluster) {
    ConfigurableApplicationContext plain = run(shop());
    ConfigurableApplicationContext listing =
        run(application(LIST_SERVICES, "local.server.port=80", "spring.application.name=pay"));
    DiscoveryClient discovery = listing.getBean(DiscoveryClient.class);
    soon().until(discovery::getServices, List.of("pay", "shop")::equals);

    cluster.member(0).pause();
    try {
      assertThat(health(plain)).isEqualTo("UP");
      assertThat(health(listing)).isEqualTo("UP");
      assertThat(discovery.getServices()).containsExactly("pay", "shop");
    } finally {
      cluster.member(0).resume();
    }
  }

  @Test
  void theDocumentedPermissionsSuffice() {
    try (MooringCluster guarded =
        MooringCluster.builder()
            .user(
                "shop",
                "secret",
                "/services/shop/",
                "/mooring/registry/standby/shop/",
                "/mooring/registry/control/shop/")
            .start()) {
      endpoint = guarded.endpoints();
      try (ConfigurableApplicationContext context =
          run(
              shop()
                  .properties("mooring.username=shop", "mooring.password=secret", LIST_SERVICES))) {
        DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
        assertThat(health(context)).isEqualTo("UP");
        soon().until(() -> discovery.getInstances("SHOP").size() == 1);
        assertThat(discovery.getServices()).containsExactly("shop");
        assertThatThrownBy(() -> discovery.getInstances("pay"))
            .isInstanceOfSatisfying(
                MooringException.class,
                e -> assertThat(e.reason()).isEqualTo(MooringException.Reason.PERMISSION_DENIED));
      }
    }
  }

  @Test
  void theStatusFollowsTheReadinessGroup() {
    List<List<ServiceInstance>> seenByCallers = new CopyOnWriteArrayList<>();
    mooring.registry().discover("shop", seenByCallers::add).ready().join();
    ConfigurableApplicationContext context = run(probed());
    awaitStatuses(Status.DOWN);
    assertThat(seenByCallers)
        .as("lists with an instance that was never ready")
        .allMatch(List::isEmpty);

    for (Supplier<Health> failing :
        List.<Supplier<Health>>of(
            Health.outOfService()::build,
            Health.status("OVERLOADED")::build,
            () -> {
              throw new NoClassDefFoundError("driver");
            })) {
      database.set(Health.up()::build);
      awaitStatuses(Status.UP);
      database.set(failing);
      awaitStatuses(Status.DOWN);
    }
    database.set(Health.status("DEGRADED")::build);
    awaitStatuses(Status.UP);
    AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
    awaitStatuses(Status.DOWN);
  }

  @Test
  void aProbeThatHangsCountsAsFailed() {
    database.set(Health.up()::build);
    run(probed().properties("mooring.timeout=2s", "mooring.registration.fail-fast=false"));
    awaitStatuses(Status.UP);
    CompletableFuture<Health> answer = new CompletableFuture<>();
    database.set(answer::join);
    try {
      awaitStatuses(Status.DOWN);
    } finally {
      answer.complete(Health.up().build());
    }
    awaitStatuses(Status.UP);
  }

  private SpringApplicationBuilder probed() {
    return shop()
        .properties(
            "mooring.registration.readiness-interval=20ms",
            "management.endpoint.health.probes.enabled=true",
            "management.endpoint.health.group.readiness.include=readinessState,database",
            "management.endpoint.health.status.order=down,out-of-service,overloaded,degraded,up",
            "management.endpoint.health.status.http-mapping.down=503",
            "management.endpoint.health.status.http-mapping.out-of-service=503",
            "management.endpoint.health.status.http-mapping.overloaded=429")
        .initializers(bean("database", HealthIndicator.class, () -> database.get().get()));
  }

  private static String health(ConfigurableApplicationContext context) {
    return context
        .getBean(HealthEndpoint.class)
        .healthForPath("discoveryComposite")
        .getStatus()
        .getCode();
  }
}
