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

  private static final String ENDPOINTS_PROPERTY = "mooring.endpoints";

  /** The cluster of {@link #shared}. Guarded by the class. */
  private static @Nullable MooringCluster sharedCluster;

  /** Null for an extension that uses the shared cluster. */
  private final MooringCluster.@Nullable Builder builder;

  private final boolean resets;
  private @Nullable MooringCluster cluster;

  /** The classes that are running with this extension: more than one if they are nested. */
  private int openClasses;

  private boolean inTest;

  /** Creates an extension for a cluster of one member, as {@code ExtendWith} does. */
  public MooringExtension() {
    this(MooringCluster.builder(), true);
  }

  private MooringExtension(MooringCluster.@Nullable Builder builder, boolean resets) {
    this.builder = builder;
    this.resets = resets;
  }

  /** Returns an extension for the cluster that a builder describes at this moment. */
  public static MooringExtension of(MooringCluster.Builder builder) {
    return new MooringExtension(builder.copy(), true);
  }

  /**
   * Returns an extension for the cluster that all test classes of this JVM share, and sets the
   * system property {@code mooring.endpoints} to its URL. The cluster has one member. The first
   * call starts it, and it runs until the JVM exits.
   *
   * <p>This serves Spring Boot, which needs the property before it imports the configuration, and
   * reuses an application context for several classes. Use it in a static field. The classes that
   * share the cluster must not run concurrently.
   */
  public static MooringExtension shared() {
    System.setProperty(ENDPOINTS_PROPERTY, sharedCluster().endpoints());
    return new MooringExtension(null, true);
  }

  private static synchronized MooringCluster sharedCluster() {
    if (sharedCluster == null) {
      sharedCluster = MooringCluster.start(1);
      sharedCluster.setInTest(false);
    }
    return sharedCluster;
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
    if (builder == null) {
      return sharedCluster();
    }
    if (cluster == null) {
      cluster = builder.start();
      cluster.setInTest(inTest);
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
    boolean usedBefore = builder == null || (openClasses > 0 && cluster != null);
    if (resets && usedBefore) {
      cluster().reset();
    }
    setInTest(true);
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) {
    setInTest(false);
    FailureLogs logs = context.getStore(NAMESPACE).remove(this, FailureLogs.class);
    if (logs != null) { // null if an earlier extension has failed in its beforeEach
      logs.end(context.getDisplayName(), context.getExecutionException().orElse(null));
    }
    closeUnlessInUse();
  }

  @Override
  public synchronized void afterAll(ExtensionContext context) {
    openClasses = Math.max(0, openClasses - 1);
    closeUnlessInUse();
  }

  /** A disabled test gets no afterEach, but its field initializers may have started the cluster. */
  @Override
  public synchronized void preDestroyTestInstance(ExtensionContext context) {
    closeUnlessInUse();
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == MooringCluster.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return cluster();
  }

  private void setInTest(boolean running) {
    inTest = running;
    if (builder == null || cluster != null) {
      cluster().setInTest(running);
    }
  }

  private void closeUnlessInUse() {
    MooringCluster started = cluster;
    if (openClasses == 0 && started != null) {
      cluster = null;
      started.close();
    }
  }
}
