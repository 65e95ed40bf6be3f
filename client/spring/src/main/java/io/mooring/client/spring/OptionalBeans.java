package io.mooring.client.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/** Finds beans of libraries that the starter is not compiled against. */
final class OptionalBeans {
  private OptionalBeans() {}

  /** Returns the bean of a class, or null if the application has no such class or no such bean. */
  static @Nullable Object find(ApplicationContext context, String className) {
    ClassLoader loader = context.getClassLoader();
    return ClassUtils.isPresent(className, loader)
        ? context.getBeanProvider(ClassUtils.resolveClassName(className, loader)).getIfUnique()
        : null;
  }
}
