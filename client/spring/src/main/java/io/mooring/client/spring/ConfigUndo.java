package io.mooring.client.spring;

import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Before a change, saves the current values of the changed properties in each
 * {@code @ConfigurationProperties} bean. A rollback needs these values because rebinding does not
 * unset a property in Boot 3.5.
 */
final class ConfigUndo {

  private static final System.Logger LOG = System.getLogger(ConfigUndo.class.getName());

  private final List<Runnable> undoActions = new ArrayList<>();

  ConfigUndo(ConfigurableListableBeanFactory beans, Set<String> properties) {
    List<ConfigurationPropertyName> names =
        properties.stream().map(name -> ConfigurationPropertyName.adapt(name, '.')).toList();
    for (String beanName : beans.getBeanNamesForAnnotation(ConfigurationProperties.class)) {
      Object bean = beans.getSingleton(beanName);
      ConfigurationProperties annotation =
          beans.findAnnotationOnBean(beanName, ConfigurationProperties.class);
      if (bean == null || annotation == null) {
        continue;
      }
      ConfigurationPropertyName prefix = ConfigurationPropertyName.adapt(annotation.prefix(), '.');
      List<ConfigurationPropertyName> beanProperties =
          names.stream().filter(prefix::isAncestorOf).toList();
      if (!beanProperties.isEmpty()) {
        Object target = Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(bean), bean);
        save(target, beanProperties, prefix.getNumberOfElements());
      }
    }
  }

  /** Restores every value that has changed. */
  void restore() {
    for (Runnable step : undoActions) {
      try {
        step.run();
      } catch (RuntimeException e) {
        LOG.log(
            Level.WARNING, "Cannot roll back a property: it " + ConfigRejection.describeProblem(e));
      }
    }
  }

  /**
   * Saves the parts of {@code owner} that the property names refer to, starting from the name
   * element at {@code index}.
   */
  @SuppressWarnings("unchecked") // A map or collection is only refilled with its own contents.
  private void save(Object owner, List<ConfigurationPropertyName> names, int index) {
    if (owner instanceof Map<?, ?> map) {
      saveEntries((Map<Object, Object>) map);
    } else if (owner instanceof Collection<?> collection) {
      saveElements((Collection<Object>) collection);
    } else {
      names.stream()
          .filter(name -> index < name.getNumberOfElements())
          .collect(Collectors.groupingBy(name -> name.getElement(index, Form.UNIFORM)))
          .forEach((property, below) -> saveProperty(new Property(owner, property), below, index));
    }
  }

  private void saveEntries(Map<Object, Object> map) {
    Map<Object, Object> saved = new LinkedHashMap<>(map);
    undoActions.add(() -> {
      if (!saved.equals(map)) {
        map.keySet().retainAll(saved.keySet());
        map.putAll(saved);
      }
    });
  }

  private void saveElements(Collection<Object> collection) {
    List<Object> saved = new ArrayList<>(collection);
    undoActions.add(() -> {
      if (!saved.equals(new ArrayList<>(collection))) {
        collection.clear();
        collection.addAll(saved);
      }
    });
  }

  private void saveProperty(Property property, List<ConfigurationPropertyName> names, int index) {
    try {
      Object saved = property.get();
      if (saved != null) {
        save(saved, names, index + 1);
      }
      undoActions.add(() -> {
        if (!Objects.equals(saved, property.get())) {
          property.set(saved);
        }
      });
    } catch (RuntimeException e) {
      // A getter may throw while its property is unset. That must not block the change.
      LOG.log(
          Level.DEBUG,
          "Cannot save "
              + property.name
              + " for rollback: it "
              + ConfigRejection.describeProblem(e));
    }
  }

  /**
   * A bean property. Falls back to field access if the getter or setter is missing.
   *
   * @param name the property name in Boot's uniform format: lower case, without dashes
   */
  private record Property(Object owner, String name) {

    @Nullable Object get() {
      List<Method> getters = findMethods(0, "get", "is");
      if (!getters.isEmpty()) {
        return ReflectionUtils.invokeMethod(getters.get(0), owner);
      }
      Field field = findField();
      return field == null ? null : ReflectionUtils.getField(field, owner);
    }

    void set(@Nullable Object value) {
      Field field = findField();
      for (Method setter : findMethods(1, "set")) {
        if (ClassUtils.isAssignableValue(setter.getParameterTypes()[0], value)) {
          try {
            ReflectionUtils.invokeMethod(setter, owner, new Object[] {value});
            return;
          } catch (RuntimeException e) {
            // A setter may reject the value that means unset.
            if (field == null) {
              throw e;
            }
          }
        }
      }
      if (field != null && !Modifier.isFinal(field.getModifiers())) {
        ReflectionUtils.setField(field, owner, value);
      }
    }

    private List<Method> findMethods(int parameterCount, String... prefixes) {
      List<Method> found = new ArrayList<>();
      for (String prefix : prefixes) {
        ReflectionUtils.doWithMethods(
            owner.getClass(),
            found::add,
            method ->
                method.getParameterCount() == parameterCount
                    && matches(method, prefix + name)
                    && method.trySetAccessible());
      }
      return found;
    }

    private @Nullable Field findField() {
      List<Field> found = new ArrayList<>();
      ReflectionUtils.doWithFields(
          owner.getClass(), found::add, field -> matches(field, name) && field.trySetAccessible());
      return found.isEmpty() ? null : found.get(0);
    }

    private static boolean matches(Member member, String name) {
      return !Modifier.isStatic(member.getModifiers())
          && member.getName().replace("_", "").equalsIgnoreCase(name);
    }
  }
}
