package io.mooring.testkit;

import io.mooring.testkit.internal.FailureLogs;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstancePreDestroyCallback;

/**
 * Manages a cluster for JUnit 5 or 6, and injects it into parameters of type {@link
 * MooringCluster}. A failed test prints what the members logged while it ran.
 *
 * <pre>
 * &#64;RegisterExtension
 * static final MooringExtension MOORING =
 *     MooringExtension.of(MooringCluster.builder().members(3).user("app", "secret"));
 * </pre>
 *
 * <p>In a static field, or in {@code ExtendWith} on a class, it has one cluster for the class and
 * {@linkplain MooringCluster#reset resets} it before each test, so these tests must not run
 * concurrently. The reset follows the constructor and precedes the BeforeEach methods. In an
 * instance field it has a new cluster for each test. The cluster starts when it is first asked for.
 * {@link MooringTest} is the short form.
 */
public final class MooringExtension
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        TestInstancePreDestroyCallback,
        ParameterResolver {

  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(MooringExtension.class);

  private final MooringCluster.Builder builder;
  private final boolean resets;
  private @Nullable MooringCluster cluster;

  /** The classes that are running with this extension: more than one if they are nested. */
  private int openClasses;

  /** Creates an extension for a cluster of one member, as {@code ExtendWith} does. */
  public MooringExtension() {
    this(MooringCluster.builder(), true);
  }

  private MooringExtension(MooringCluster.Builder builder, boolean resets) {
    this.builder = builder;
    this.resets = resets;
  }

  /** Returns an extension for the cluster that a builder describes at this moment. */
  public static MooringExtension of(MooringCluster.Builder builder) {
    return new MooringExtension(builder.copy(), true);
  }

  /**
   * Returns an extension like this one that does not reset its cluster, for an application that
   * writes its keys once, when it starts.
   */
  public MooringExtension withoutReset() {
    return new MooringExtension(builder, false);
  }

  /**
   * Returns the cluster, and starts it if need be. This serves code that cannot take a parameter,
   * such as Spring's {@code DynamicPropertySource}. Any thread.
   */
  public synchronized MooringCluster cluster() {
    if (cluster == null) {
      cluster = builder.start();
    }
    return cluster;
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) {
    openClasses++;
  }

  @Override
  public synchronized void beforeEach(ExtensionContext context) {
    context.getStore(NAMESPACE).put(this, FailureLogs.record());
    if (resets && openClasses > 0 && cluster != null) {
      cluster.reset();
    }
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) {
    FailureLogs logs = context.getStore(NAMESPACE).remove(this, FailureLogs.class);
    if (logs != null) { // null if an earlier extension has failed in its beforeEach
      logs.end(context.getDisplayName(), context.getExecutionException().orElse(null));
    }
    closeUnlessShared();
  }

  @Override
  public synchronized void afterAll(ExtensionContext context) {
    openClasses = Math.max(0, openClasses - 1);
    closeUnlessShared();
  }

  /** A disabled test gets no afterEach, but its field initializers may have started the cluster. */
  @Override
  public synchronized void preDestroyTestInstance(ExtensionContext context) {
    closeUnlessShared();
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == MooringCluster.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return cluster();
  }

  private void closeUnlessShared() {
    MooringCluster started = cluster;
    if (openClasses == 0 && started != null) {
      cluster = null;
      started.close();
    }
  }
}
