package io.mooring.it.registry.table;

import io.mooring.testkit.ClusterMember;

/** A request over HTTP, or a call of the Java client. */
interface Call {

  /**
   * Makes the call once.
   *
   * @param number differs between the callers that contend
   */
  Answer make(Trial trial, ClusterMember member, int number);

  /** Returns whether calls with different numbers write different values. */
  default boolean varies() {
    return false;
  }
}
