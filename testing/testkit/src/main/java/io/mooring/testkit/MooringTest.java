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
 * Gives a JUnit 5 or 6 test a cluster, as a parameter of type {@link MooringCluster} of its
 * constructor, its lifecycle methods and its test methods.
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
 * <p>The tests of an annotated class, nested ones too, share one cluster and run one at a time. It
 * is {@linkplain MooringCluster#reset reset} before each of them. An annotated method has a cluster
 * of its own. For users and the other settings of the builder, use {@link MooringExtension}.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(AnnotationExtension.class)
@Execution(ExecutionMode.SAME_THREAD)
public @interface MooringTest {

  /** The number of members, 1 to 9. */
  int members() default 1;

  /** The storage engine: {@code memory}, {@code lmdb} or {@code rocksdb}. */
  String engine() default "memory";

  /** Whether clients are served with {@linkplain MooringCluster.Builder#tls TLS}. */
  boolean tls() default false;

  /** Flags of the server, each as {@code name=value}. */
  String[] flags() default {};

  /** Whether the members run in a {@linkplain MooringCluster.Builder#childProcess child JVM}. */
  boolean childProcess() default false;

  /**
   * Whether the cluster is reset before each test. That also deletes what a BeforeAll method or a
   * constructor wrote.
   */
  boolean reset() default true;
}
