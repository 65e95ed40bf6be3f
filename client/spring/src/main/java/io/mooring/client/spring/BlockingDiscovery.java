package io.mooring.client.spring;

import static io.mooring.client.BlockingClient.await;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/**
 * The blocking discovery client. It blocks only on the first lookup of each service and on the
 * first listing of service names.
 */
final class BlockingDiscovery implements DiscoveryClient {
  private final LiveServices services;
  private final InstanceSelector selector;
  private final @Nullable DiscoveryClient eureka;

  BlockingDiscovery(
      LiveServices services, InstanceSelector selector, @Nullable DiscoveryClient eureka) {
    this.services = services;
    this.selector = selector;
    this.eureka = eureka;
  }

  @Override
  public String description() {
    return "Mooring";
  }

  @Override
  public List<ServiceInstance> getInstances(String serviceId) {
    List<ServiceInstance> inEureka = eureka == null ? List.of() : eureka.getInstances(serviceId);
    return selector.select(await(EurekaCoexistence.union(services.instances(serviceId), inEureka)));
  }

  @Override
  public List<String> getServices() {
    return await(services.names());
  }

  /** Always succeeds, because the application keeps working while Mooring is unavailable. */
  @Override
  public void probe() {}

  @Override
  public int getOrder() {
    return eureka == null ? DEFAULT_ORDER : EurekaCoexistence.UNION_ORDER;
  }
}
