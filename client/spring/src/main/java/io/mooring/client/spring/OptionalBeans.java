package io.mooring.client.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/** Looks up beans from libraries that the starter is not compiled against. */
final class OptionalBeans {
  private OptionalBeans() {}

  /** Returns the unique bean of the named class, or null if the class or the bean is missing. */
  static @Nullable Object find(ApplicationContext context, String className) {
    ClassLoader loader = context.getClassLoader();
    return ClassUtils.isPresent(className, loader)
        ? context.getBeanProvider(ClassUtils.resolveClassName(className, loader)).getIfUnique()
        : null;
  }
}
