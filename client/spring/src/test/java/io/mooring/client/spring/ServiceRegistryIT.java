package io.mooring.client.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.MooringException;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.testkit.MooringCluster;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.discovery.event.InstancePreRegisteredEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.RegistrationLifecycle;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;
import org.springframework.cloud.client.serviceregistry.endpoint.ServiceRegistryEndpoint;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;

/** The contracts of Spring Cloud's {@code ServiceRegistry} and of its automatic registration. */
@Tag("gate")
class ServiceRegistryIT extends StarterFixture {
  @Test
  void theEndpointTakesTheInstanceOutOfServiceWhateverItsReadiness() {
    ConfigurableApplicationContext context =
        run(shop().properties("management.endpoints.web.exposure.include=*"));
    ServiceRegistryEndpoint actuator = context.getBean(ServiceRegistryEndpoint.class);
    awaitStatuses(Status.UP);

    actuator.setStatus("out_of_service");
    assertThat(statuses()).containsExactly(Status.DRAINED);
    assertThat(actuator.getStatus().getBody()).isEqualTo("OUT_OF_SERVICE");
    AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
    actuator.setStatus("UP");
    assertThat(statuses()).containsExactly(Status.DOWN);
    actuator.setStatus("OUT_OF_SERVICE");
    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
    registry(context).register(context.getBean(Registration.class));
    assertThat(statuses()).containsExactly(Status.DRAINED);
    actuator.setStatus("UP");
    assertThat(statuses()).containsExactly(Status.UP);
    assertThatThrownBy(() -> actuator.setStatus("asleep"))
        .hasMessageContaining("unknown status: expected UP");
  }

  @Test
  void anApplicationRegistersItselfAndOthersByHand() {
    ConfigurableApplicationContext context =
        run(shop().properties("spring.cloud.service-registry.auto-registration.enabled=false"));
    ServiceRegistry<Registration> registry = registry(context);
    Registration own = context.getBean(Registration.class);
    assertThat(statuses()).isEmpty();
    assertThat(registry.<Object>getStatus(own)).isEqualTo("UNKNOWN");
    assertThatThrownBy(() -> registry.setStatus(own, "UP")).hasMessageContaining("not registered");

    registry.register(own);
    assertThat(statuses()).containsExactly(Status.UP);
    own.getMetadata().put("team", "red");
    registry.register(own);
    assertThat(stored("shop").metadata()).containsEntry("team", "red");
    registry.register(new Sidecar());
    assertThat(stored("legacy").endpoints()).containsExactly(URI.create("https://[::1]:8443"));

    registry.deregister(own);
    assertThat(mooring.registry().services().join()).containsExactly("legacy");
    registry.close();
    assertThat(mooring.registry().services().join()).isEmpty();
  }

  @Test
  void listenersSeeEachStepAndMayAddMetadata() {
    Steps steps = new Steps();
    ConfigurableApplicationContext context =
        run(
            shop()
                .properties("local.management.port=9090")
                .initializers(bean("steps", Steps.class, steps)));
    assertThat(stored("shop").metadata())
        .containsEntry("team", "red")
        .containsEntry("management.port", "9090");
    context.close();
    assertThat(steps.seen)
        .containsExactly(
            "pre-registered",
            "before start",
            "after start",
            "registered",
            "before stop",
            "after stop");
  }

  @Test
  void aWebApplicationThatListensNowhereStartsUnregistered() {
    run(application("spring.application.name=shop", "server.port=-1", "local.server.port=-1"));
    assertThat(statuses()).isEmpty();
  }

  @Test
  void whatIsSaidWhileMooringIsAwayIsStoredLater(MooringCluster cluster) {
    cluster.member(0).pause();
    ConfigurableApplicationContext context =
        run(shop().properties("mooring.timeout=1s", "mooring.registration.fail-fast=false"));
    AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
    cluster.member(0).resume();
    awaitStatuses(Status.DOWN);
    Registration own = context.getBean(Registration.class);
    soon().until(() -> registry(context).<Object>getStatus(own), "DOWN"::equals);

    cluster.member(0).pause();
    assertThatThrownBy(() -> registry(context).setStatus(own, "OUT_OF_SERVICE"))
        .isInstanceOf(MooringException.class);
    cluster.member(0).resume();
    awaitStatuses(Status.DRAINED);
  }

  private ServiceInstance stored(String service) {
    return mooring.registry().instances(service).join().get(0);
  }

  @SuppressWarnings("unchecked")
  private static ServiceRegistry<Registration> registry(ConfigurableApplicationContext context) {
    return context.getBean(ServiceRegistry.class);
  }

  private static final class Sidecar extends DefaultServiceInstance implements Registration {
    Sidecar() {
      super(null, "legacy", "::1", 8443, true);
    }
  }

  static final class Steps
      implements RegistrationLifecycle<Registration>, ApplicationListener<ApplicationEvent> {
    final List<String> seen = new CopyOnWriteArrayList<>();

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
      if (event instanceof InstancePreRegisteredEvent) {
        seen.add("pre-registered");
      } else if (event instanceof InstanceRegisteredEvent) {
        seen.add("registered");
      }
    }

    @Override
    public void postProcessBeforeStartRegister(Registration registration) {
      seen.add("before start");
      registration.getMetadata().put("team", "red");
    }

    @Override
    public void postProcessAfterStartRegister(Registration registration) {
      seen.add("after start");
    }

    @Override
    public void postProcessBeforeStopRegister(Registration registration) {
      seen.add("before stop");
    }

    @Override
    public void postProcessAfterStopRegister(Registration registration) {
      seen.add("after stop");
    }
  }
}
