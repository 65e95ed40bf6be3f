package io.mooring.client.spring;

import static io.mooring.client.BlockingClient.await;

import java.util.List;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/** Blocks only for the first list of a service, and for the names of all services. */
final class BlockingDiscovery implements DiscoveryClient {
  private final LiveServices services;

  BlockingDiscovery(LiveServices services) {
    this.services = services;
  }

  @Override
  public String description() {
    return "Mooring";
  }

  @Override
  public List<ServiceInstance> getInstances(String serviceId) {
    return await(services.instances(serviceId));
  }

  @Override
  public List<String> getServices() {
    return await(services.names());
  }
}
