package io.mooring.client.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.spring.internal.SpringInstance;
import io.mooring.testkit.ClientCertificates;
import io.mooring.testkit.MooringCluster;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

@Tag("gate")
class StarterIT extends StarterFixture {
  private final List<Status> whileStarting = new ArrayList<>();

  @Test
  void theRegistrationFollowsTheLifeOfTheApplication() {
    ApplicationRunner runner = arguments -> whileStarting.addAll(statuses());
    ConfigurableApplicationContext context =
        run(
            application(
                    "spring.application.name=shop",
                    "local.server.port=8443",
                    "server.address=::1",
                    "server.ssl.bundle=web",
                    "spring.cloud.loadbalancer.zone=eu-1",
                    "mooring.registration.weight=7",
                    "mooring.registration.endpoints=grpc://shop.example:9090",
                    "mooring.registration.metadata.team=red")
                .initializers((GenericApplicationContext beans) ->
                    beans.registerBean(ApplicationRunner.class, () -> runner)));

    assertThat(whileStarting).containsExactly(Status.STARTING);
    awaitStatuses(Status.UP);
    ServiceInstance stored = mooring.registry().instances("shop").join().get(0);
    assertThat(stored.endpoints())
        .map(URI::toString)
        .containsExactly("https://[0:0:0:0:0:0:0:1]:8443", "grpc://shop.example:9090");
    assertThat(stored.metadata()).isEqualTo(Map.of("team", "red", "weight", "7", "zone", "eu-1"));

    AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
    awaitStatuses(Status.DOWN);
    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
    awaitStatuses(Status.UP);
    context.stop();
    assertThat(statuses()).isEmpty();
    context.start();
    awaitStatuses(Status.UP);
    context.close();
    assertThat(statuses()).isEmpty();
  }

  @Test
  void theRegistrationFollowsItsPushedProperties() {
    String document = "/config/shop/application.yml";
    mooring.put(document, "mooring.registration.metadata: {team: red, old: x}").join();
    ConfigurableApplicationContext context =
        run(shop().properties("spring.config.import=mooring:"));
    awaitStatuses(Status.UP);
    context.getBean(OwnRegistration.class).getMetadata().put("code", "kept");
    Callable<ServiceInstance> stored = () -> mooring.registry().instances("shop").join().get(0);

    mooring
        .put(document, "mooring.registration: {weight: 7, version: b, metadata.team: blue}")
        .join();
    Map<String, String> pushed = Map.of("team", "blue", "weight", "7", "code", "kept");
    ServiceInstance changed = soon().until(stored, it -> it.metadata().equals(pushed));
    assertThat(changed.version()).isEqualTo("b");
    assertThat(changed.status()).isEqualTo(Status.UP);

    ConfigReload reload = context.getBean(ConfigReload.class);
    mooring.put(document, "mooring.registration.weight: 0").join();
    soon().until(() -> reload.status().rejected().toString().contains("weight must be an integer"));
    assertThat(context.getBean(OwnRegistration.class).getMetadata()).isEqualTo(pushed);

    mooring.put(document, "a: b").join();
    soon().until(stored, it -> it.metadata().equals(Map.of("weight", "100", "code", "kept")));
  }

  @Test
  void exactlyOnceMarkersStayInTheDirectoryOfTheServiceRole() {
    run(shop()).getBean(MooringClient.class).executeOnce(Put.of("/a", "1")).join();

    assertThat(mooring.blocking().execute(Get.prefix("/mooring/clients/")).keyValues())
        .singleElement()
        .matches(marker -> marker.key().toString().startsWith("/mooring/clients/shop/"));
  }

  @Test
  void aResetEndsAStubButNotTheApplicationsRegistration(MooringCluster cluster) {
    MooringServiceRegistry registry = run(shop()).getBean(MooringServiceRegistry.class);
    SpringInstance stub =
        new SpringInstance(ServiceInstance.builder("pay", "http://pay:1").build());
    registry.register(stub);

    cluster.reset();

    awaitStatuses(Status.UP);
    assertThat(mooring.blocking().services()).containsExactly("shop");
    registry.register(stub);
    assertThat(mooring.blocking().services()).containsExactly("pay", "shop");
  }

  @Test
  void discoveryAndTheLoadBalancerFollowChangesPastTheCache(MooringCluster cluster) {
    ConfigurableApplicationContext context =
        run(
            application(
                "spring.cloud.loadbalancer.cache.ttl=1h",
                "spring.cloud.loadbalancer.configurations=zone-preference",
                "spring.cloud.loadbalancer.zone=near"));
    assertThat(context.getBeanNamesForType(LoadBalancerCacheManager.class)).hasSize(1);
    DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
    LoadBalancerClient balancer = context.getBean(LoadBalancerClient.class);
    assertThat(discovery.getInstances("pay")).isEmpty();

    register(ServiceInstance.builder("pay", "grpc://far:1").endpoint("https://far:2").zone("far"));
    soon().until(() -> discovery.getInstances("pay").size() == 1);
    assertThat(chosen(balancer)).containsExactly("https://far:2");
    Registration near = register(ServiceInstance.builder("pay", "http://near:3").zone("near"));
    soon().until(() -> chosen(balancer), Set.of("http://near:3")::equals);

    ReactiveDiscoveryClient reactive = context.getBean(ReactiveDiscoveryClient.class);
    assertThat(reactive.getInstances("pay").collectList().block())
        .hasSize(2)
        .isEqualTo(discovery.getInstances("pay"));
    assertThat(reactive.getServices().collectList().block()).containsExactly("pay");
    assertThat(discovery.getServices()).containsExactly("pay");

    near.close();
    soon().until(() -> chosen(balancer), Set.of("https://far:2")::equals);
    cluster.member(0).pause();
    assertThat(chosen(balancer)).containsExactly("https://far:2");
    cluster.member(0).resume();
  }

  @Test
  void withoutMooringTheStartFailsOrTheRegistrationComesLater(MooringCluster cluster) {
    cluster.member(0).pause();
    SpringApplicationBuilder strict = shop().properties("mooring.timeout=1s");
    assertThatThrownBy(() -> run(strict))
        .hasStackTraceContaining("cannot register in Mooring")
        .hasStackTraceContaining("mooring.registration.fail-fast=false");

    ConfigurableApplicationContext patient =
        run(shop().properties("mooring.timeout=1s", "mooring.registration.fail-fast=false"));
    DiscoveryClient discovery = patient.getBean(DiscoveryClient.class);
    assertThatThrownBy(() -> discovery.getInstances("shop"))
        .isInstanceOfSatisfying(
            MooringException.class,
            e -> assertThat(e.reason()).isEqualTo(MooringException.Reason.UNAVAILABLE));

    cluster.member(0).resume();
    soon().ignoreExceptions().until(() -> discovery.getInstances("shop").size() == 1);
  }

  @Test
  void tlsAndAUserComeFromProperties() {
    try (MooringCluster guarded =
        MooringCluster.builder().mutualTls().user("app", "secret").start()) {
      ClientCertificates files = guarded.certificates("nobody");
      endpoint = guarded.clientUrls().get(0).toString();
      try (ConfigurableApplicationContext context =
          run(
              shop()
                  .properties(
                      "mooring.username=app",
                      "mooring.password=secret",
                      "mooring.tls.ca-file=" + files.caFile(),
                      "mooring.tls.cert-file=" + files.certificateFile(),
                      "mooring.tls.key-file=" + files.keyFile()))) {
        assertThat(context.getBean(DiscoveryClient.class).getServices()).containsExactly("shop");
      }
    }
  }

  @Test
  void aRefusedRegistrationNamesItsCause() {
    try (MooringCluster guarded =
        MooringCluster.builder().user("app", "secret", "/services/shop/").start()) {
      endpoint = guarded.endpoints();
      assertThatThrownBy(
              () -> run(shop().properties("mooring.username=app", "mooring.password=secret")))
          .cause()
          .hasMessageContainingAll(
              "user app needs permission",
              "/services/shop/",
              "/mooring/registry/standby/shop/",
              "/mooring/registry/control/shop/")
          .hasMessageNotContainingAny("mooring.endpoints", "fail-fast");
      assertThatThrownBy(
              () -> run(shop().properties("mooring.username=app", "mooring.password=wrong")))
          .cause()
          .hasMessageContaining("mooring.password")
          .hasMessageNotContainingAny("mooring.endpoints", "fail-fast");
    }
  }

  @Test
  void incompleteSettingsAreNamedAndEachPartCanBeTurnedOff() {
    assertThatThrownBy(() -> run(application("mooring.registration.port=80")))
        .hasStackTraceContaining("set spring.application.name");
    assertThatThrownBy(() -> run(application("mooring.username=app")))
        .hasStackTraceContaining("set both mooring.username and mooring.password");

    run(shop().properties("mooring.registration.enabled=false"));
    assertThat(run(shop().properties("mooring.enabled=false")).getBeansOfType(MooringClient.class))
        .isEmpty();
    assertThat(statuses()).isEmpty();
  }
}
