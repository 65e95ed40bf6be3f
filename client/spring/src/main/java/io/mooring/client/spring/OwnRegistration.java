package io.mooring.client.spring;

import io.mooring.client.ServiceInstance;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;

/**
 * This application's Spring Cloud {@link Registration}. It reads the web server's settings from
 * properties, because the server classes moved between Boot 3 and 4.
 */
final class OwnRegistration implements Registration {
  /**
   * The properties at startup. They determine the instance's identity and address, which never
   * change.
   */
  private final MooringProperties.Instance startupProperties;

  private final Environment environment;
  private final HealthCheckPath checkPath;
  private final Supplier<String> host;
  private final Map<String, String> metadata;
  private volatile Details details;

  /** The parts of the registration that are updated when the properties change. */
  private record Details(
      Map<String, String> metadata,
      List<String> endpoints,
      @Nullable String version,
      @Nullable String healthCheck,
      Duration healthCheckInterval) {}

  OwnRegistration(
      MooringProperties.Instance startupProperties, ApplicationContext context, InetUtils network) {
    this.startupProperties = startupProperties;
    environment = context.getEnvironment();
    checkPath = new HealthCheckPath(context);
    host = SingletonSupplier.of(() -> bracketed(findHost(network)))::obtain;
    details = detailsOf(startupProperties);
    metadata = new ConcurrentHashMap<>(details.metadata);
  }

  /**
   * Rereads the properties from the environment, and returns whether they changed. Metadata that
   * was set programmatically is kept, unless the property for that key changed.
   */
  synchronized boolean rebind() {
    Details old = details;
    Details next =
        detailsOf(
            Binder.get(environment)
                .bindOrCreate("mooring.registration", MooringProperties.Instance.class));
    old.metadata.keySet().stream()
        .filter(key -> !next.metadata.containsKey(key))
        .forEach(metadata::remove);
    next.metadata.forEach((key, value) -> {
      if (!value.equals(old.metadata.get(key))) {
        metadata.put(key, value);
      }
    });
    details = next;
    return !next.equals(old);
  }

  private Details detailsOf(MooringProperties.Instance properties) {
    Map<String, String> all = new HashMap<>(properties.metadata());
    Optional.ofNullable(properties.weight()).ifPresent(it -> all.put("weight", it.toString()));
    Optional.ofNullable(valueOrProperty(properties.zone(), "spring.cloud.loadbalancer.zone"))
        .ifPresent(zone -> all.put("zone", zone));
    return new Details(
        all,
        properties.endpoints(),
        properties.version(),
        properties.healthCheck(),
        properties.healthCheckInterval());
  }

  /** Builds the instance to register. Must be called after the web server has started. */
  ServiceInstance toInstance() {
    if (name() == null) {
      throw new IllegalStateException(
          "cannot register in Mooring without a service name: set spring.application.name or"
              + " mooring.registration.name, or set mooring.registration.enabled=false");
    }
    ServiceInstance.Builder builder =
        ServiceInstance.builder(getServiceId(), url()).id(getInstanceId());
    // The Eureka client sets the same key when Actuator has a separate port.
    int managementPort = environment.getProperty("local.management.port", Integer.class, -1);
    if (managementPort > 0 && managementPort != serverPort()) {
      builder.metadata("management.port", Integer.toString(managementPort));
    }
    Details currentDetails = details;
    currentDetails.endpoints().forEach(builder::endpoint);
    Optional.ofNullable(currentDetails.version()).ifPresent(builder::version);
    String check = currentDetails.healthCheck();
    if (check != null) {
      String url = check.startsWith("/") ? healthCheckUrl(check, managementPort) : check;
      builder.healthCheck(url, currentDetails.healthCheckInterval());
    }
    return builder.metadata(metadata).build();
  }

  /**
   * Builds the health check URL. The registered URL cannot always be used: it may be a gRPC
   * endpoint, or use TLS when Actuator does not.
   */
  private String healthCheckUrl(String path, int managementPort) {
    String serverScheme = schemeOf("server.ssl", "http");
    if (managementPort > 0 && managementPort != serverPort()) {
      return url(schemeOf("management.server.ssl", serverScheme), managementPort)
          + checkPath.onManagementPort(path);
    }
    String server = getScheme().startsWith("http") ? url() : url(serverScheme, serverPort());
    return server + checkPath.onServerPort(path);
  }

  /**
   * Returns whether a port is configured or a web server is listening. No server listens if {@code
   * server.port=-1}.
   */
  boolean hasPort() {
    return startupProperties.port() != null || serverPort() > 0;
  }

  @Override
  public String getServiceId() {
    return Objects.requireNonNullElse(name(), "application");
  }

  @Override
  public String getInstanceId() {
    return startupProperties.id() != null ? startupProperties.id() : getHost() + ":" + getPort();
  }

  @Override
  public String getHost() {
    return host.get();
  }

  /**
   * Returns the port to advertise. Until the web server has started, this is the configured port.
   */
  @Override
  public int getPort() {
    if (startupProperties.port() != null) {
      return startupProperties.port();
    }
    return hasPort() ? serverPort() : environment.getProperty("server.port", Integer.class, 8080);
  }

  @Override
  public boolean isSecure() {
    return getScheme().matches("(?i)https|grpcs");
  }

  @Override
  public URI getUri() {
    return URI.create(url());
  }

  /** Returns a mutable map. The next {@code ServiceRegistry.register} call stores any changes. */
  @Override
  public Map<String, String> getMetadata() {
    return metadata;
  }

  @Override
  public String getScheme() {
    return startupProperties.scheme() != null
        ? startupProperties.scheme()
        : schemeOf("server.ssl", "http");
  }

  /** Boot enables TLS if any property under the prefix is set, unless {@code enabled} is false. */
  private String schemeOf(String prefix, String defaultScheme) {
    Binder binder = Binder.get(environment);
    if (!binder.bind(prefix, Bindable.mapOf(String.class, Object.class)).isBound()) {
      return defaultScheme;
    }
    return binder.bind(prefix + ".enabled", Boolean.class).orElse(true) ? "https" : "http";
  }

  private String url() {
    return url(getScheme(), getPort());
  }

  private String url(String scheme, int port) {
    return scheme + "://" + getHost() + ":" + port;
  }

  private @Nullable String name() {
    return valueOrProperty(startupProperties.name(), "spring.application.name");
  }

  private int serverPort() {
    return environment.getProperty("local.server.port", Integer.class, -1);
  }

  private String findHost(InetUtils network) {
    if (startupProperties.host() != null) {
      return startupProperties.host();
    }
    InetAddress address =
        Binder.get(environment)
            .bind("server.address", InetAddress.class)
            .orElseGet(network::findFirstNonLoopbackAddress);
    if (address != null && address.isAnyLocalAddress()) {
      address = network.findFirstNonLoopbackAddress();
    }
    if (address == null) {
      throw new IllegalStateException(
          "cannot determine the address to register: set mooring.registration.host");
    }
    return address.getHostAddress();
  }

  /** Encloses an IPv6 address in brackets for use in a URL. */
  static String bracketed(String host) {
    return host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
  }

  private @Nullable String valueOrProperty(@Nullable String value, String property) {
    return value != null ? value : environment.getProperty(property);
  }
}
