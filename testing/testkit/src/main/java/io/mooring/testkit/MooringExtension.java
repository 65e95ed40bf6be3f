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
 * MooringCluster}. If a test fails, the extension prints what the members logged during that test.
 *
 * <pre>
 * &#64;RegisterExtension
 * static final MooringExtension MOORING =
 *     MooringExtension.of(MooringCluster.builder().members(3).user("app", "secret"));
 * </pre>
 *
 * <p>When registered in a static field, or with {@code ExtendWith} on a class, the extension uses
 * one cluster for the whole class and {@linkplain MooringCluster#reset resets} it before each test,
 * so the tests must not run concurrently. The reset happens after the constructor and before the
 * {@code BeforeEach} methods. When registered in an instance field, it uses a new cluster for each
 * test. The cluster starts on first use. {@link MooringTest} is a shorthand for this extension.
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

  /** The cluster for {@link #shared}. Guarded by the class monitor. */
  private static @Nullable MooringCluster sharedCluster;

  /** Null for an extension that uses the shared cluster. */
  private final MooringCluster.@Nullable Builder builder;

  private final boolean resets;
  private @Nullable MooringCluster cluster;

  /**
   * The number of test classes currently running with this extension, which exceeds 1 for nested
   * classes.
   */
  private int openClasses;

  private boolean inTest;

  /** Creates an extension for a single-member cluster. {@code ExtendWith} uses this constructor. */
  public MooringExtension() {
    this(MooringCluster.builder(), true);
  }

  private MooringExtension(MooringCluster.@Nullable Builder builder, boolean resets) {
    this.builder = builder;
    this.resets = resets;
  }

  /**
   * Returns an extension for a cluster with the builder's current settings. Later changes to the
   * builder have no effect on it.
   */
  public static MooringExtension of(MooringCluster.Builder builder) {
    return new MooringExtension(builder.copy(), true);
  }

  /**
   * Returns an extension for the cluster shared by all test classes in this JVM, and sets the
   * {@code mooring.endpoints} system property to its URL. The cluster has one member. It starts on
   * the first call and runs until the JVM exits.
   *
   * <p>This is intended for Spring Boot, which needs the property before it imports the
   * configuration, and reuses an application context across test classes. Register the extension in
   * a static field. Classes that share the cluster must not run concurrently.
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
   * Returns a copy of this extension that does not reset its cluster between tests. Use it for an
   * application that writes its keys only once, at startup.
   */
  public MooringExtension withoutReset() {
    return new MooringExtension(builder, false);
  }

  /**
   * Returns the cluster, starting it if necessary. This is for code that cannot take a parameter,
   * such as Spring's {@code DynamicPropertySource}. Thread-safe.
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
    context.getStore(NAMESPACE).put(this, FailureLogs.startRecording());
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
    if (logs != null) { // null if an earlier extension's beforeEach failed
      logs.end(context.getDisplayName(), context.getExecutionException().orElse(null));
    }
    closeUnlessInUse();
  }

  @Override
  public synchronized void afterAll(ExtensionContext context) {
    openClasses = Math.max(0, openClasses - 1);
    closeUnlessInUse();
  }

  /**
   * A disabled test gets no {@code afterEach} callback, but its field initializers may have started
   * the cluster.
   */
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
