package io.mooring.client.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ObjectFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.PropertyResolver;
import org.springframework.core.env.PropertySources;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringValueResolver;

/**
 * Finds the beans that a property change may have made stale, erring on the side of including too
 * many.
 *
 * <p>A bean is stale if it has {@linkplain PropertyReads read} a changed property, or if it is
 * <em>opaque</em>, meaning that it can read properties or look up beans without being recorded. A
 * bean that depends on a stale bean, directly or indirectly, is also stale, because it may have
 * copied a value.
 */
final class StaleBeans {

  /** A bean with an injection point of any of these types is opaque. */
  private static final List<Class<?>> OPAQUE_TYPES =
      List.of(
          PropertyResolver.class,
          PropertySources.class,
          Binder.class,
          StringValueResolver.class,
          BeanFactory.class);

  /**
   * Singletons in these packages often hold the context, but don't use it to fetch the
   * application's values.
   */
  private static final List<String> FRAMEWORK_PACKAGES =
      List.of("org.springframework.", StaleBeans.class.getPackageName() + ".");

  private final ConfigurableListableBeanFactory beans;
  private final PropertyReads reads;
  private final List<ConfigurationPropertyName> changed;

  private final Map<String, Node> nodes = new HashMap<>();

  /**
   * One bean in the dependency graph.
   *
   * @param staticVariables the types of its non-final static fields
   */
  private record Node(
      boolean hasReadChange,
      boolean opaque,
      List<String> dependencies,
      List<Class<?>> staticVariables) {}

  StaleBeans(
      ConfigurableListableBeanFactory beans,
      PropertyReads reads,
      List<ConfigurationPropertyName> changed) {
    this.beans = beans;
    this.reads = reads;
    this.changed = changed;
  }

  /**
   * Returns the {@code @ConfigurationProperties} beans to rebind, with each bean after its
   * dependencies.
   */
  List<String> toRebind(Collection<String> candidates) {
    return candidates.stream()
        .filter(name -> !reads.hasRecorded(name) || isStale(name))
        .sorted(Comparator.comparingLong(name -> withTransitiveDependencies(name).count()))
        .toList();
  }

  /** Returns the {@code @RefreshScope} beans to recreate. */
  Set<String> toRecreate(Collection<String> candidates) {
    if (candidates.isEmpty() || mayPassThroughStaticField()) {
      return Set.copyOf(candidates);
    }
    return candidates.stream().filter(this::isStale).collect(Collectors.toSet());
  }

  private boolean isStale(String bean) {
    return withTransitiveDependencies(bean).anyMatch(node -> node.hasReadChange || node.opaque);
  }

  /**
   * Returns whether a changed value could reach a bean without a declared dependency. That is
   * possible if a bean that has read the value has mutable static fields, or if any bean exposes
   * the context through a static field.
   */
  private boolean mayPassThroughStaticField() {
    List<String> all = List.of(beans.getBeanDefinitionNames());
    List<Node> readers =
        all.stream().filter(name -> reads.hasReadAny(name, changed)).map(this::node).toList();
    return !readers.isEmpty()
        && (readers.stream().anyMatch(reader -> !reader.staticVariables.isEmpty())
            || all.stream()
                .flatMap(name -> node(name).staticVariables.stream())
                .anyMatch(BeanFactory.class::isAssignableFrom));
  }

  /** Returns a bean and its transitive dependencies. */
  private Stream<Node> withTransitiveDependencies(String bean) {
    Set<String> reached = new HashSet<>();
    Deque<String> next = new ArrayDeque<>(List.of(bean));
    while (!next.isEmpty()) {
      String name = BeanFactoryUtils.transformedBeanName(next.remove());
      if (reached.add(name)) {
        next.addAll(node(name).dependencies);
      }
    }
    return reached.stream().map(this::node);
  }

  private Node node(String name) {
    return nodes.computeIfAbsent(name, this::inspect);
  }

  private Node inspect(String name) {
    boolean hasReadChange = reads.hasReadAny(name, changed);
    List<String> dependencies = new ArrayList<>(List.of(beans.getDependenciesForBean(name)));
    if (!beans.containsBeanDefinition(name)
        || !(beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition)
        || definition.isAbstract()) {
      return new Node(hasReadChange, false, dependencies, List.of());
    }
    String target = ScopedProxyUtils.getTargetBeanName(name);
    if (beans.containsBeanDefinition(target)) {
      return new Node(false, false, List.of(target), List.of());
    }

    try {
      if (definition.isSingleton()
          && beans.findAnnotationOnBean(name, ConfigurationProperties.class, false) != null) {
        dependencies.remove(
            definition.getFactoryBeanName()); // Rebinding does not call the factory.
      }
      List<DependencyDescriptor> points = injectionPointsOf(name, definition);
      points.forEach(point -> dependencies.addAll(providedBy(point)));
      return new Node(
          hasReadChange,
          points.stream().anyMatch(point -> isOpaque(point, definition)),
          dependencies,
          points.stream()
              .filter(StaleBeans::isStaticVariable)
              .<Class<?>>map(DependencyDescriptor::getDependencyType)
              .toList());
    } catch (RuntimeException | LinkageError e) {
      // The bean's class refers to a missing class, so it cannot be inspected.
      return new Node(hasReadChange, true, dependencies, List.of());
    }
  }

  /**
   * Returns the injection points to examine. Singletons are never recreated, so only their fields
   * matter.
   */
  private List<DependencyDescriptor> injectionPointsOf(String name, RootBeanDefinition definition) {
    Class<?> type = reads.classOf(name);
    if (type == null) {
      type =
          beans.containsSingleton(name)
              ? AutoProxyUtils.determineTargetClass(beans, name)
              : beans.getType(name, false);
    }
    if (type == null
        || (definition.isSingleton()
            && FRAMEWORK_PACKAGES.stream().anyMatch(type.getName()::startsWith))) {
      return List.of();
    }
    return ConfigValidator.injectionPoints(definition, ClassUtils.getUserClass(type)).stream()
        .filter(point -> !definition.isSingleton() || point.getField() != null)
        .toList();
  }

  /**
   * Returns the beans that a provider can supply. Spring does not register those as dependencies.
   */
  private List<String> providedBy(DependencyDescriptor point) {
    Class<?> type = point.getDependencyType();
    if (!ObjectFactory.class.isAssignableFrom(type)
        && !type.getName().equals("jakarta.inject.Provider")) {
      return List.of();
    }
    Class<?> provided = point.getResolvableType().getGeneric().toClass();
    return List.of(beans.getBeanNamesForType(provided, true, false));
  }

  /** A SpEL expression also makes a bean opaque, because it can refer to any bean. */
  private static boolean isOpaque(DependencyDescriptor point, RootBeanDefinition definition) {
    Value value = point.getAnnotation(Value.class);
    return OPAQUE_TYPES.stream().anyMatch(type -> type.isAssignableFrom(point.getDependencyType()))
        || (!definition.isSingleton() && value != null && value.value().contains("#{"));
  }

  private static boolean isStaticVariable(DependencyDescriptor point) {
    Field field = point.getField();
    return field != null
        && !field.isSynthetic()
        && Modifier.isStatic(field.getModifiers())
        && !Modifier.isFinal(field.getModifiers());
  }
}
