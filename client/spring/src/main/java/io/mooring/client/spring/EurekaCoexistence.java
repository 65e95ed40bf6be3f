package io.mooring.client.spring;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;
import org.springframework.cloud.client.serviceregistry.endpoint.ServiceRegistryEndpoint;
import org.springframework.context.ApplicationContext;

/**
 * Lets the starter coexist with the Eureka client while a fleet migrates from one registry to the
 * other.
 *
 * <p>Spring's composite client uses the first non-empty list, which would send all traffic to the
 * first instance that migrates. Our discovery clients therefore take precedence and return the
 * union of both registries. They query the Eureka client on every call, which is cheap because that
 * client responds from memory.
 */
final class EurekaCoexistence {
  static final int UNION_ORDER = DiscoveryClient.DEFAULT_ORDER - 1;

  /**
   * The metadata key that links an instance's two registrations. Eureka identifies an instance by
   * host name, and Mooring by address.
   */
  private static final String INSTANCE_ID = "eureka.instance-id";

  private static final String PACKAGE = "org.springframework.cloud.netflix.eureka.";
  private static final long FIRST_LIST_WAIT_MS = 1000;

  private EurekaCoexistence() {}

  static @Nullable DiscoveryClient discoveryClient(ApplicationContext context) {
    return (DiscoveryClient) OptionalBeans.find(context, PACKAGE + "EurekaDiscoveryClient");
  }

  static @Nullable ReactiveDiscoveryClient reactiveDiscoveryClient(ApplicationContext context) {
    return (ReactiveDiscoveryClient)
        OptionalBeans.find(context, PACKAGE + "reactive.EurekaReactiveDiscoveryClient");
  }

  /** Adds this application's Eureka instance ID, if it has one, to the metadata. */
  static void link(Registration own, ApplicationContext context) {
    Registration eurekaRegistration = registration(context);
    if (eurekaRegistration != null && eurekaRegistration.getInstanceId() != null) {
      own.getMetadata().put(INSTANCE_ID, eurekaRegistration.getInstanceId());
    }
  }

  /**
   * Returns Mooring's instances, followed by those registered only in Eureka. If Eureka has any
   * instances, a Mooring failure does not fail the call.
   */
  static CompletableFuture<List<ServiceInstance>> union(
      CompletableFuture<List<ServiceInstance>> inMooring, List<ServiceInstance> inEureka) {
    if (inEureka.isEmpty()) {
      return inMooring;
    }
    return inMooring
        .exceptionally(failure -> List.of())
        .completeOnTimeout(List.of(), FIRST_LIST_WAIT_MS, TimeUnit.MILLISECONDS)
        .thenApply(mooringInstances -> union(mooringInstances, inEureka));
  }

  private static List<ServiceInstance> union(
      List<ServiceInstance> inMooring, List<ServiceInstance> inEureka) {
    Set<String> ids = new HashSet<>();
    Set<String> addresses = new HashSet<>();
    for (ServiceInstance instance : inMooring) {
      if (instance.getMetadata().containsKey(INSTANCE_ID)) {
        ids.add(instance.getMetadata().get(INSTANCE_ID));
      }
      addresses.add(address(instance));
    }
    List<ServiceInstance> all = new ArrayList<>(inMooring);
    for (ServiceInstance instance : inEureka) {
      if (!ids.contains(instance.getInstanceId()) && !addresses.contains(address(instance))) {
        all.add(instance);
      }
    }
    return all;
  }

  private static String address(ServiceInstance instance) {
    return instance.getHost() + ":" + instance.getPort();
  }

  private static @Nullable Registration registration(ApplicationContext context) {
    return (Registration)
        OptionalBeans.find(context, PACKAGE + "serviceregistry.EurekaRegistration");
  }

  /**
   * Makes {@code /actuator/serviceregistry} set the status in both registries. Callers see the
   * union, so an instance that is out of service in only one would still receive traffic.
   */
  record SharedEndpoint(ApplicationContext context) implements BeanPostProcessor {
    @Override
    @SuppressWarnings("unchecked") // It only ever receives Eureka's own registration.
    public Object postProcessAfterInitialization(Object bean, String name) {
      Registration eurekaRegistration =
          bean instanceof ServiceRegistryEndpoint ? registration(context) : null;
      if (eurekaRegistration == null
          || !(OptionalBeans.find(context, PACKAGE + "serviceregistry.EurekaServiceRegistry")
              instanceof ServiceRegistry<?> eureka)) {
        return bean;
      }
      ServiceRegistryEndpoint endpoint =
          new ServiceRegistryEndpoint(
              new BothRegistries(
                  (ServiceRegistry<Registration>) eureka,
                  context.getBean(MooringServiceRegistry.class),
                  context.getBean(OwnRegistration.class)));
      endpoint.setRegistration(eurekaRegistration);
      return endpoint;
    }
  }

  private record BothRegistries(
      ServiceRegistry<Registration> eureka, MooringServiceRegistry mooring, Registration own)
      implements ServiceRegistry<Registration> {
    /**
     * Succeeds or fails according to the Eureka update alone. The Mooring update is asynchronous,
     * and is retried until it is stored.
     */
    @Override
    public void setStatus(Registration eurekaRegistration, String status) {
      try {
        eureka.setStatus(eurekaRegistration, status);
      } finally {
        mooring.setStatusAsync(own, status);
      }
    }

    @Override
    @SuppressWarnings("TypeParameterUnusedInFormals") // Required by Spring's signature.
    public <T> T getStatus(Registration eurekaRegistration) {
      return eureka.getStatus(eurekaRegistration);
    }

    @Override
    public void register(Registration eurekaRegistration) {
      eureka.register(eurekaRegistration);
    }

    @Override
    public void deregister(Registration eurekaRegistration) {
      eureka.deregister(eurekaRegistration);
    }

    @Override
    public void close() {}
  }
}
