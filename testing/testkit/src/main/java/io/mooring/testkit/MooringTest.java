package io.mooring.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Provides a cluster to a JUnit 5 or 6 test. The cluster is injected into {@link MooringCluster}
 * parameters of the constructor, lifecycle methods and test methods.
 *
 * <pre>
 * &#64;MooringTest(members = 3)
 * class RegistryTest {
 *   &#64;Test
 *   void survivesItsLeader(MooringCluster cluster) {
 *     cluster.leader().kill();
 *   }
 * }
 * </pre>
 *
 * <p>The tests in an annotated class, including nested ones, share one cluster and run one at a
 * time. The cluster is {@linkplain MooringCluster#reset reset} before each test. An annotated
 * method gets its own cluster. To define users or other builder settings, use {@link
 * MooringExtension}.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(AnnotationExtension.class)
@Execution(ExecutionMode.SAME_THREAD)
public @interface MooringTest {

  /** The number of members, from 1 to 9. */
  int members() default 1;

  /** The storage engine: {@code memory}, {@code lmdb} or {@code rocksdb}. */
  String engine() default "memory";

  /** Whether to enable {@linkplain MooringCluster.Builder#tls TLS} for clients. */
  boolean tls() default false;

  /** Server flags, each in the form {@code name=value}. */
  String[] flags() default {};

  /** Whether the members run in a {@linkplain MooringCluster.Builder#childProcess child JVM}. */
  boolean childProcess() default false;

  /**
   * Whether to reset the cluster before each test. A reset also deletes anything written by a
   * {@code BeforeAll} method or a constructor.
   */
  boolean reset() default true;
}
