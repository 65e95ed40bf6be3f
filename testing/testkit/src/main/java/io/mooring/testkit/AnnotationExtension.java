package io.mooring.testkit;

import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Implements {@link MooringTest}. JUnit creates one instance for a class and all its nested
 * classes, so each callback is delegated to the {@link MooringExtension} for the nearest
 * annotation.
 */
final class AnnotationExtension
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        ParameterResolver {

  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(AnnotationExtension.class);

  @Override
  public void beforeAll(ExtensionContext context) {
    nearest(context).beforeAll(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    nearest(context).beforeEach(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    nearest(context).afterEach(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    nearest(context).afterAll(context);
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == MooringCluster.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return nearest(context).cluster();
  }

  private synchronized MooringExtension nearest(ExtensionContext context) {
    Optional<MooringTest> annotation =
        AnnotationSupport.findAnnotation(context.getElement(), MooringTest.class);
    if (annotation.isEmpty()) {
      return nearest(
          context
              .getParent()
              .orElseThrow(
                  () -> new ExtensionConfigurationException("no @MooringTest annotation found")));
    }
    // Store lookups fall back to parent contexts, so the key must be unique to this context.
    ExtensionContext.Store store = context.getStore(NAMESPACE);
    MooringExtension extension = store.get(context.getUniqueId(), MooringExtension.class);
    if (extension == null) {
      extension = extensionFor(annotation.get());
      store.put(context.getUniqueId(), extension);
    }
    return extension;
  }

  private static MooringExtension extensionFor(MooringTest test) {
    MooringCluster.Builder builder =
        MooringCluster.builder().members(test.members()).engine(test.engine());
    for (String flag : test.flags()) {
      int equals = flag.indexOf('=');
      if (equals < 0) {
        throw new ExtensionConfigurationException(
            "@MooringTest: each flag must have the form name=value");
      }
      builder.flag(flag.substring(0, equals), flag.substring(equals + 1));
    }
    if (test.tls()) {
      builder.tls();
    }
    if (test.childProcess()) {
      builder.childProcess();
    }
    MooringExtension extension = MooringExtension.of(builder);
    return test.reset() ? extension : extension.withoutReset();
  }
}
