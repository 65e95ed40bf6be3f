package io.mooring.dialect.consul.http;

import io.mooring.catalogue.store.Consistency;

/** Consul's consistency modes, selected by a query parameter. */
public enum ReadMode {
  /** {@code ?stale}: reads this member's state, with or without a leader. */
  STALE,

  /**
   * Linearizable, except that service queries fall back to this member's state if there is no
   * leader.
   */
  DEFAULT,

  /** {@code ?consistent}: linearizable, or else the read fails. Consul locks rely on this mode. */
  CONSISTENT;

  /** Returns the consistency of KV and session reads in this mode. */
  public Consistency storeConsistency() {
    return this == STALE ? Consistency.LOCAL : Consistency.LINEARIZABLE;
  }
}
