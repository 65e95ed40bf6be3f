package io.mooring.dialect.consul.http;

import io.mooring.catalogue.store.Consistency;

/** Consul's modes of consistency, which a read selects with a parameter. */
public enum ReadMode {
  /** {@code ?stale}: the state of this member, with or without a leader. */
  STALE,

  /** Linearizable; but without a leader, services come from the state of this member. */
  DEFAULT,

  /** {@code ?consistent}: linearizable, or refused. Consul's locks rely on it. */
  CONSISTENT;

  /** Returns how KV and sessions are read in this mode. */
  public Consistency ofStore() {
    return this == STALE ? Consistency.LOCAL : Consistency.LINEARIZABLE;
  }
}
