package io.mooring.client.spring;

import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Each subscription gets the list of that moment, and completes. */
final class ReactiveDiscovery implements ReactiveDiscoveryClient {
  private final LiveServices services;

  ReactiveDiscovery(LiveServices services) {
    this.services = services;
  }

  @Override
  public String description() {
    return "Mooring";
  }

  @Override
  public Flux<ServiceInstance> getInstances(String serviceId) {
    return Mono.fromFuture(() -> services.instances(serviceId)).flatMapIterable(list -> list);
  }

  @Override
  public Flux<String> getServices() {
    return Mono.fromFuture(services::names).flatMapIterable(list -> list);
  }
}
