package io.mooring.client.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;

/**
 * Keeps the built-in predicate and filter of Spring Cloud Gateway's discovery locator through a
 * refresh. Without its predicate, every service's route matches every path.
 *
 * <p>Gateway sets both in a {@code @Bean} method, but on Boot 4, Spring Cloud resets the bean to
 * its constructor's empty lists before rebinding it. This class restores them before Boot binds the
 * bean, so that properties override them as they do at startup.
 */
final class GatewayLocatorDefaults implements BeanPostProcessor, PriorityOrdered {

  static final String LOCATOR_PROPERTIES =
      "org.springframework.cloud.gateway.discovery.DiscoveryLocatorProperties";

  /** The lists as they were before the first binding, by bean and property name. */
  private final Map<String, List<?>> defaults = new ConcurrentHashMap<>();

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean.getClass().getName().equals(LOCATOR_PROPERTIES)) {
      BeanWrapper locator = PropertyAccessorFactory.forBeanPropertyAccess(bean);
      for (String property : List.of("predicates", "filters")) {
        if (locator.getPropertyValue(property) instanceof List<?> current) {
          List<?> builtIn =
              defaults.computeIfAbsent(name + "." + property, _ -> List.copyOf(current));
          if (current.isEmpty()) {
            locator.setPropertyValue(property, new ArrayList<>(builtIn));
          }
        }
      }
    }
    return bean;
  }

  /** Runs before Boot's binder. */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }
}
