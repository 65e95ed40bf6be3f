package io.mooring.client.spring;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Evaluates {@code /actuator/health/readiness} in-process. It uses reflection because Actuator is
 * optional, and because its classes moved between Boot 3 and 4, although their methods did not
 * change.
 *
 * @param endpoint the {@code HealthEndpoint}
 * @param group the {@code HealthEndpointGroup}
 */
record ReadinessProbe(Object endpoint, Object group) {
  private static final String GROUP = "readiness";
  private static final List<String> PACKAGES =
      List.of(
          "org.springframework.boot.actuate.health.",
          "org.springframework.boot.health.actuate.endpoint.");

  /** Returns the application's readiness probe, or null if it has none. */
  static @Nullable ReadinessProbe find(ApplicationContext context) {
    for (String prefix : PACKAGES) {
      Object endpoint = OptionalBeans.find(context, prefix + "HealthEndpoint");
      Object groups = OptionalBeans.find(context, prefix + "HealthEndpointGroups");
      Object group = groups == null ? null : call(groups, "get", GROUP);
      if (endpoint != null && group != null) {
        return new ReadinessProbe(endpoint, group);
      }
    }
    return null;
  }

  /**
   * Runs the group's health indicators and, like an orchestrator, judges the result by its HTTP
   * status code.
   */
  boolean passes() {
    Object health = call(endpoint, "healthForPath", (Object) new String[] {GROUP});
    if (health == null) {
      return true; // The group has no indicators.
    }
    Object status = Objects.requireNonNull(call(health, "getStatus"));
    Object codes = Objects.requireNonNull(call(group, "getHttpCodeStatusMapper"));
    return call(codes, "getStatusCode", status) instanceof Integer code && code < 400;
  }

  private static @Nullable Object call(Object target, String name, Object... arguments) {
    Class<?>[] types = new Class<?>[arguments.length];
    for (int i = 0; i < types.length; i++) {
      types[i] = arguments[i].getClass();
    }
    Method method = ClassUtils.getMethod(target.getClass(), name, types);
    ReflectionUtils.makeAccessible(method);
    return ReflectionUtils.invokeMethod(method, target, arguments);
  }
}
