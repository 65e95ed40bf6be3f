package io.mooring.client.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The reactive discovery client. Each subscription emits the current list and then completes. */
final class ReactiveDiscovery implements ReactiveDiscoveryClient {
  private final LiveServices services;
  private final InstanceSelector selector;
  private final @Nullable ReactiveDiscoveryClient eureka;

  ReactiveDiscovery(
      LiveServices services, InstanceSelector selector, @Nullable ReactiveDiscoveryClient eureka) {
    this.services = services;
    this.selector = selector;
    this.eureka = eureka;
  }

  @Override
  public String description() {
    return "Mooring";
  }

  @Override
  public Flux<ServiceInstance> getInstances(String serviceId) {
    Flux<ServiceInstance> inEureka = eureka == null ? Flux.empty() : eureka.getInstances(serviceId);
    return inEureka
        .collectList()
        .flatMap(eurekaInstances ->
            Mono.fromFuture(
                EurekaCoexistence.union(services.instances(serviceId), eurekaInstances)))
        .flatMapIterable(selector::select);
  }

  @Override
  public Flux<String> getServices() {
    return Mono.fromFuture(services::names).flatMapIterable(list -> list);
  }

  /** Always succeeds, because the application keeps working while Mooring is unavailable. */
  @Override
  public Mono<Void> reactiveProbe() {
    return Mono.empty();
  }

  @Override
  public int getOrder() {
    return eureka == null ? DEFAULT_ORDER : EurekaCoexistence.UNION_ORDER;
  }
}
