package io.mooring.testkit.internal;

import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/** Hosts one cluster's driver, either in this JVM or in a child JVM. Calls must not overlap. */
interface DriverHost {

  /**
   * Calls a {@code ClusterControl} method on the driver.
   *
   * @throws IllegalArgumentException if the driver rejects an argument
   * @throws IllegalStateException for any other failure
   */
  @Nullable Object call(Method method, Object[] arguments);

  /** Releases any remaining resources after the cluster has been closed. */
  void release();
}
