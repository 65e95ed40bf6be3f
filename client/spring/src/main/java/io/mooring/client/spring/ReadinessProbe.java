package io.mooring.client.spring;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * What {@code /actuator/health/readiness} would answer. It uses reflection, because the actuator is
 * optional and its classes moved between Boot 3 and 4, while their methods stayed.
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

  /** Returns null if the application has no such probe. */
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

  /** Runs the group's indicators. Their status counts by its HTTP code, as for an orchestrator. */
  boolean passes() {
    Object health = call(endpoint, "healthForPath", (Object) new String[] {GROUP});
    if (health == null) {
      return true; // The group has no indicator.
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
