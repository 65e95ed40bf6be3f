package io.mooring.testkit.internal;

import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/** Where the driver of one cluster runs: in this JVM or in a child. One call at a time. */
interface Server {

  /**
   * Calls a method of the driver's {@code ClusterControl}.
   *
   * @throws IllegalArgumentException if the driver has refused an argument
   * @throws IllegalStateException for every other failure
   */
  @Nullable Object call(Method method, Object[] arguments);

  /** Frees what is left after the cluster was closed. */
  void release();
}
