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
 * Finds the beans that a change of some properties may have made stale. It errs towards too many.
 *
 * <p>A bean is stale if it has {@linkplain PropertyReads read} one of the properties, or is
 * <em>opaque</em>: it can read properties or find beans in ways that no record shows. So is a bean
 * that depends on a stale one, however indirectly, since it may have copied a value.
 */
final class StaleBeans {

  /** A bean that holds one of these is opaque. */
  private static final List<Class<?>> LOOKUPS =
      List.of(
          PropertyResolver.class,
          PropertySources.class,
          Binder.class,
          StringValueResolver.class,
          BeanFactory.class);

  /**
   * Their singletons often hold the context, but fetch none of the application's values with it.
   */
  private static final List<String> FRAMEWORKS =
      List.of("org.springframework.", StaleBeans.class.getPackageName() + ".");

  private final ConfigurableListableBeanFactory beans;
  private final PropertyReads reads;
  private final List<ConfigurationPropertyName> changed;

  private final Map<String, Node> nodes = new HashMap<>();

  /**
   * What is known of one bean.
   *
   * @param staticVariables the types of its static fields that are not final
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
   * Selects the {@code @ConfigurationProperties} beans to bind again, each after those on which it
   * depends.
   */
  List<String> toRebind(Collection<String> candidates) {
    return candidates.stream()
        .filter(name -> !reads.knows(name) || isStale(name))
        .sorted(Comparator.comparingLong(name -> closure(name).count()))
        .toList();
  }

  /** Selects the {@code @RefreshScope} beans to create again. */
  Set<String> toRecreate(Collection<String> candidates) {
    if (candidates.isEmpty() || mayPassThroughStaticField()) {
      return Set.copyOf(candidates);
    }
    return candidates.stream().filter(this::isStale).collect(Collectors.toSet());
  }

  private boolean isStale(String bean) {
    return closure(bean).anyMatch(node -> node.hasReadChange || node.opaque);
  }

  /**
   * Whether any bean can reach a changed one without depending on it: because that one keeps its
   * values in static fields, or because some bean offers the context in one.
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

  /** Returns a bean and all on which it depends. */
  private Stream<Node> closure(String bean) {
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
        dependencies.remove(definition.getFactoryBeanName()); // Binding does not call the factory.
      }
      List<DependencyDescriptor> points = pointsOf(name, definition);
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
      // Its class names one that is absent, and cannot be inspected.
      return new Node(hasReadChange, true, dependencies, List.of());
    }
  }

  /** A singleton is not created again, so only what it holds matters. */
  private List<DependencyDescriptor> pointsOf(String name, RootBeanDefinition definition) {
    Class<?> type = reads.classOf(name);
    if (type == null) {
      type =
          beans.containsSingleton(name)
              ? AutoProxyUtils.determineTargetClass(beans, name)
              : beans.getType(name, false);
    }
    if (type == null
        || (definition.isSingleton() && FRAMEWORKS.stream().anyMatch(type.getName()::startsWith))) {
      return List.of();
    }
    return ConfigTrial.injectionPoints(definition, ClassUtils.getUserClass(type)).stream()
        .filter(point -> !definition.isSingleton() || point.getField() != null)
        .toList();
  }

  /** Spring registers no dependency on the beans that a provider returns. */
  private List<String> providedBy(DependencyDescriptor point) {
    Class<?> type = point.getDependencyType();
    if (!ObjectFactory.class.isAssignableFrom(type)
        && !type.getName().equals("jakarta.inject.Provider")) {
      return List.of();
    }
    Class<?> provided = point.getResolvableType().getGeneric().toClass();
    return List.of(beans.getBeanNamesForType(provided, true, false));
  }

  /** An expression can name any bean. */
  private static boolean isOpaque(DependencyDescriptor point, RootBeanDefinition definition) {
    Value value = point.getAnnotation(Value.class);
    return LOOKUPS.stream().anyMatch(type -> type.isAssignableFrom(point.getDependencyType()))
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
