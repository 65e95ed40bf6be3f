package io.mooring.client.spring;

import io.mooring.client.ServiceInstance;
import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.core.env.Environment;

/**
 * Describes this application for the registry. It learns about the web server from properties,
 * because the server's classes moved between Boot 3 and 4.
 */
record OwnInstance(MooringProperties.Instance given, Environment environment, InetUtils network) {

  /** Empty if the application has no port. Call it when the web server has started. */
  Optional<ServiceInstance> describe() {
    Integer port = given.port();
    if (port == null) {
      port = environment.getProperty("local.server.port", Integer.class);
    }
    if (port == null) {
      return Optional.empty();
    }
    String name = either(given.name(), "spring.application.name");
    if (name == null) {
      throw new IllegalStateException(
          "to register in Mooring, set spring.application.name or mooring.registration.name;"
              + " or set mooring.registration.enabled=false");
    }
    String host = host();
    if (host.contains(":") && !host.startsWith("[")) {
      host = "[" + host + "]";
    }
    ServiceInstance.Builder builder =
        ServiceInstance.builder(name, scheme() + "://" + host + ":" + port)
            .metadata(given.metadata());
    given.endpoints().forEach(builder::endpoint);
    Optional.ofNullable(given.id()).ifPresent(builder::id);
    Optional.ofNullable(given.version()).ifPresent(builder::version);
    Optional.ofNullable(given.weight()).ifPresent(builder::weight);
    Optional.ofNullable(either(given.zone(), "spring.cloud.loadbalancer.zone"))
        .ifPresent(builder::zone);
    return Optional.of(builder.build());
  }

  private String host() {
    if (given.host() != null) {
      return given.host();
    }
    InetAddress address =
        Binder.get(environment)
            .bind("server.address", InetAddress.class)
            .orElseGet(network::findFirstNonLoopbackAddress);
    if (address != null && address.isAnyLocalAddress()) {
      address = network.findFirstNonLoopbackAddress();
    }
    if (address == null) {
      throw new IllegalStateException("no address to register: set mooring.registration.host");
    }
    return address.getHostAddress();
  }

  private String scheme() {
    if (given.scheme() != null) {
      return given.scheme();
    }
    // Boot serves TLS as soon as any of these is set, unless `enabled` says otherwise.
    Binder binder = Binder.get(environment);
    Bindable<Map<String, Object>> any = Bindable.mapOf(String.class, Object.class);
    boolean tls =
        binder
            .bind("server.ssl.enabled", Boolean.class)
            .orElseGet(() -> binder.bind("server.ssl", any).isBound());
    return tls ? "https" : "http";
  }

  private @Nullable String either(@Nullable String value, String property) {
    return value != null ? value : environment.getProperty(property);
  }
}
