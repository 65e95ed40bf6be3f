package io.mooring.catalogue.store;

/** How current a read is. */
public enum Consistency {
  /** It has all that this member has applied. It needs no leader, and may lag. */
  LOCAL,

  /** It has every write that the cluster has acknowledged before. It needs a leader. */
  LINEARIZABLE
}
