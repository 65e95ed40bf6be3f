package io.mooring.client.spring;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.ConstructorBound;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.ContextAnnotationAutowireCandidateResolver;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.MethodParameter;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Validates an environment against the application's beans before it takes effect. Boot binds and
 * validates a throwaway copy of each {@code @ConfigurationProperties} bean, and Spring resolves the
 * {@code @Value} expressions of the beans that will be recreated. Those beans are not instantiated,
 * because a second instance might compete with the first for a port or a file.
 */
final class ConfigValidator implements AutoCloseable {

  private final ConfigurableListableBeanFactory beans;
  private final GenericApplicationContext scratch;
  private final DefaultListableBeanFactory scratchBeans;

  private ConfigValidator(
      ConfigurableApplicationContext context, ConfigurableEnvironment environment) {
    beans = context.getBeanFactory();
    scratch = ConfigEnvironments.newScratchContext(context);
    scratch.setEnvironment(environment);
    scratchBeans = scratch.getDefaultListableBeanFactory();
    scratchBeans.setConversionService(beans.getConversionService());
    scratchBeans.setAutowireCandidateResolver(new ContextAnnotationAutowireCandidateResolver());
    scratchBeans.addEmbeddedValueResolver(environment::resolveRequiredPlaceholders);
    ConfigurationPropertiesBindingPostProcessor.register(scratch);
    scratch.refresh();
  }

  /**
   * Validates the candidate environment.
   *
   * @throws ConfigRejection if the candidate is invalid for any bean
   */
  static void check(ConfigurableApplicationContext context, ConfigurableEnvironment candidate) {
    Set<String> bound = Set.of(context.getBeanNamesForAnnotation(ConfigurationProperties.class));
    try (ConfigValidator withCandidate = new ConfigValidator(context, candidate);
        ConfigValidator withCurrent = new ConfigValidator(context, context.getEnvironment())) {
      for (String name : context.getBeanDefinitionNames()) {
        String error = withCandidate.validationErrorOf(name, bound.contains(name));
        // If a bean also fails with the current values, it needs something that the scratch context
        // doesn't provide, so the change is not at fault.
        if (error != null && withCurrent.validationErrorOf(name, bound.contains(name)) == null) {
          throw new ConfigRejection(error);
        }
      }
    }
  }

  @Override
  public void close() {
    scratch.close();
  }

  private @Nullable String validationErrorOf(String name, boolean hasProperties) {
    try {
      if (beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition
          && !definition.isAbstract()
          && (hasProperties || !definition.isSingleton())) {
        Class<?> type = beans.getType(name, false);
        if (type != null && hasProperties) {
          bindCopy(name, definition, ClassUtils.getUserClass(type));
        }
        if (type != null && !definition.isSingleton()) {
          resolveValues(name, definition, ClassUtils.getUserClass(type));
        }
      }
      return null;
    } catch (RuntimeException e) {
      return ConfigRejection.reasonOf(e);
    }
  }

  private void bindCopy(String name, RootBeanDefinition definition, Class<?> type) {
    if (definition.getAttribute(BindMethod.class.getName()) == BindMethod.VALUE_OBJECT) {
      var _ = ConstructorBound.from(scratchBeans, name, type);
      return;
    }
    if (AutoCloseable.class.isAssignableFrom(type) || !hasDefaultConstructor(type)) {
      return;
    }
    // Boot needs the bean definition to find the annotations on a @Bean method.
    scratch.registerBeanDefinition(name, definition.cloneBeanDefinition());
    try {
      scratch
          .getBean(ConfigurationPropertiesBindingPostProcessor.class)
          .postProcessBeforeInitialization(BeanUtils.instantiateClass(type), name);
    } finally {
      scratch.removeBeanDefinition(name);
    }
  }

  private static boolean hasDefaultConstructor(Class<?> type) {
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      if (constructor.getParameterCount() == 0 && !Modifier.isPrivate(constructor.getModifiers())) {
        return true;
      }
    }
    return false;
  }

  private void resolveValues(String name, RootBeanDefinition definition, Class<?> type) {
    for (DependencyDescriptor point : injectionPoints(definition, type)) {
      Object expression = scratchBeans.getAutowireCandidateResolver().getSuggestedValue(point);
      if (expression == null) {
        continue;
      }
      try {
        var _ = scratchBeans.resolveDependency(point, null);
      } catch (RuntimeException e) {
        throw new ConfigRejection(
            "@Value(\"%s\") in bean %s (type %s) %s"
                .formatted(
                    expression,
                    ConfigRejection.beanName(name),
                    point.getResolvableType(),
                    ConfigRejection.describeProblem(e)));
      }
    }
  }

  /** Returns every field and parameter of a bean that could be an injection point. */
  static List<DependencyDescriptor> injectionPoints(RootBeanDefinition definition, Class<?> type) {
    List<Executable> executables = new ArrayList<>();
    Method factory = definition.getResolvedFactoryMethod();
    executables.addAll(
        factory == null ? List.of(type.getDeclaredConstructors()) : List.of(factory));
    ReflectionUtils.doWithMethods(type, executables::add);

    List<DependencyDescriptor> points = new ArrayList<>();
    ReflectionUtils.doWithFields(type, field -> points.add(new DependencyDescriptor(field, true)));
    for (Executable executable : executables) {
      for (int i = 0; i < executable.getParameterCount(); i++) {
        points.add(new DependencyDescriptor(MethodParameter.forExecutable(executable, i), true));
      }
    }
    return points;
  }
}
