package io.mooring.client.spring;

import java.util.Map;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Resolves the path in {@code mooring.registration.health-check} to the path that Boot actually
 * serves. It reads Boot's properties directly, because the corresponding classes moved between Boot
 * 3 and 4.
 *
 * <pre>
 *   server           root                         appended for Actuator
 *   servlet          server.servlet.context-path  spring.mvc.servlet.path, then the base path
 *   WebFlux          spring.webflux.base-path     the base path
 *   management port  management.server.base-path  the base path
 * </pre>
 */
final class HealthCheckPath {
  private static final String ACTUATOR = "/actuator";
  private static final String HEALTH = "/health";
  private static final String SERVLET_CONTEXT =
      "org.springframework.web.context.WebApplicationContext";

  private final Binder binder;
  private final boolean servlet;

  HealthCheckPath(ApplicationContext context) {
    ClassLoader loader = context.getClassLoader();
    binder = Binder.get(context.getEnvironment());
    servlet =
        ClassUtils.isPresent(SERVLET_CONTEXT, loader)
            && ClassUtils.resolveClassName(SERVLET_CONTEXT, loader).isInstance(context);
  }

  /** Resolves the path for the application's main port. */
  String onServerPort(String configuredPath) {
    return servlet
        ? resolve(
            configuredPath,
            path("server.servlet.context-path", ""),
            path("spring.mvc.servlet.path", ""))
        : resolve(configuredPath, path("spring.webflux.base-path", ""), "");
  }

  /** Resolves the path for a separate management port. */
  String onManagementPort(String configuredPath) {
    return resolve(configuredPath, path("management.server.base-path", ""), "");
  }

  private String resolve(String configuredPath, String root, String servletPath) {
    String basePath = path("management.endpoints.web.base-path", ACTUATOR);
    boolean hasOwnBasePath =
        basePath.startsWith(ACTUATOR + "/") && isUnder(configuredPath, basePath);
    if (isUnder(configuredPath, ACTUATOR) && !isUnder(root, ACTUATOR) && !hasOwnBasePath) {
      return root + servletPath + basePath + mapHealth(configuredPath.substring(ACTUATOR.length()));
    }
    if (!root.isEmpty() && isUnder(configuredPath, root)) {
      return configuredPath; // The path already includes the root.
    }
    boolean isActuatorPath = !basePath.isEmpty() && isUnder(configuredPath, basePath);
    return root + (isActuatorPath ? servletPath : "") + configuredPath;
  }

  private String mapHealth(String endpoint) {
    return isUnder(endpoint, HEALTH)
        ? path("management.endpoints.web.path-mapping.health", HEALTH)
            + endpoint.substring(HEALTH.length())
        : endpoint;
  }

  /**
   * Returns a path property with a leading slash and no trailing slash. The root path becomes the
   * empty string.
   */
  private String path(String property, String defaultValue) {
    String value = binder.bind(property, String.class).orElse(defaultValue).strip();
    return StringUtils.trimTrailingCharacter(value.startsWith("/") ? value : "/" + value, '/');
  }

  private static boolean isUnder(String path, String directory) {
    return (path + "/").startsWith(directory + "/");
  }

  /**
   * Enables Boot's {@code readiness} and {@code liveness} health groups if the health check refers
   * to either. Otherwise, Boot 3.5 responds with 404 outside Kubernetes. The application's own
   * setting takes precedence.
   */
  static final class ProbesDefault
      implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
      Binder binder = Binder.get(context.getEnvironment());
      String check = binder.bind("mooring.registration.health-check", String.class).orElse("");
      if (check.endsWith("/readiness") || check.endsWith("/liveness")) {
        Map<String, Object> defaults = Map.of("management.endpoint.health.probes.enabled", true);
        context
            .getEnvironment()
            .getPropertySources()
            .addLast(new MapPropertySource("mooringHealthCheck", defaults));
      }
    }
  }
}
