package io.mooring.catalogue.store;

/** The consistency level of a read. */
public enum Consistency {
  /**
   * A serializable read, which sees everything that this member has applied. It needs no leader,
   * and may be stale.
   */
  LOCAL,

  /** Sees every write that the cluster acknowledged before the read. It needs a leader. */
  LINEARIZABLE
}
