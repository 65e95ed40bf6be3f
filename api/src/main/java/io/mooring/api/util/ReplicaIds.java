package io.mooring.api.util;

/** The form of a read replica's ID, which clients see as the member ID in response headers. */
public final class ReplicaIds {
  /** The upper half of every replica's ID. It spells "repl" in ASCII. */
  public static final long PREFIX = 0x7265706cL;

  private ReplicaIds() {}

  /** Member IDs are hashes, so one in four billion would be mistaken for a replica's. */
  public static boolean isReplica(long id) {
    return id >>> Integer.SIZE == PREFIX;
  }
}
