package io.mooring.client.spring;

import io.mooring.client.Registry;
import io.mooring.client.internal.AdapterFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.cloud.client.ServiceInstance;

/**
 * Narrows a service's instances to those that the application should call. Zone preference and
 * weights then apply to the result.
 *
 * <p>The region comes last. Calls therefore fail over as soon as the last local instance is
 * ejected, and a {@linkplain EurekaCoexistence Eureka client} cannot add the remote ones back.
 */
final class InstanceSelector {
  private final Registry registry;

  InstanceSelector(Registry registry) {
    this.registry = registry;
  }

  List<ServiceInstance> select(List<ServiceInstance> all) {
    return AdapterFormat.chooseByRegion(
        Ejection.filter(all),
        registry.region(),
        instance -> Objects.requireNonNullElse(instance.getMetadata(), Map.of()));
  }
}
