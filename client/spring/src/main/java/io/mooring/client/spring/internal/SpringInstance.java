package io.mooring.client.spring.internal;

import io.mooring.client.ServiceInstance;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.serviceregistry.Registration;

/**
 * Adapts an instance to Spring Cloud, using its first HTTP endpoint, or its main endpoint if it has
 * none. The class is public so that Jackson and SpEL can call its getters.
 */
public final class SpringInstance implements Registration {
  private final String serviceId;
  private final ServiceInstance instance;
  private final URI url;
  private volatile long ejectedUntilNs = System.nanoTime();

  public SpringInstance(ServiceInstance instance) {
    this(instance.name(), instance);
  }

  /** Takes the name that found the instance, under which Spring looks up per-service settings. */
  public SpringInstance(String serviceId, ServiceInstance instance) {
    this.serviceId = serviceId;
    this.instance = instance;
    url =
        instance.endpoints().stream()
            .filter(endpoint -> endpoint.getScheme().matches("(?i)https?"))
            .findFirst()
            .orElse(instance.endpoints().get(0));
  }

  /** Marks the instance as unreachable for the given duration. */
  public void eject(Duration time) {
    ejectedUntilNs = System.nanoTime() + time.toNanos();
  }

  /** Deliberately not named like a getter, so that it is omitted from the application's JSON. */
  public boolean ejected() {
    return ejectedUntilNs - System.nanoTime() > 0;
  }

  /** Returns the instance's relative share of traffic, including any operator override. */
  public int weight() {
    return instance.weight();
  }

  @Override
  public String getInstanceId() {
    return instance.id();
  }

  @Override
  public String getServiceId() {
    return serviceId;
  }

  /** An IPv6 address keeps its brackets, because Spring inserts the host into URLs verbatim. */
  @Override
  public String getHost() {
    return url.getHost() != null ? url.getHost() : io.mooring.client.ServiceInstance.hostOf(url);
  }

  @Override
  public int getPort() {
    return io.mooring.client.ServiceInstance.portOf(url);
  }

  @Override
  public boolean isSecure() {
    return url.getScheme().equalsIgnoreCase("https") || url.getScheme().equalsIgnoreCase("grpcs");
  }

  @Override
  public URI getUri() {
    return URI.create((isSecure() ? "https://" : "http://") + getHost() + ":" + getPort());
  }

  @Override
  public Map<String, String> getMetadata() {
    return instance.metadata();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof SpringInstance that && instance.equals(that.instance);
  }

  @Override
  public int hashCode() {
    return Objects.hash(instance.name(), instance.id());
  }

  @Override
  public String toString() {
    return instance.toString();
  }
}
