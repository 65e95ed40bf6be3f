package io.mooring.api.util;

import java.util.random.RandomGenerator;

/**
 * Creates and recognizes the IDs of read replicas, which clients see as the member ID in response
 * headers.
 *
 * <p>A read replica follows the log and serves clients, but is not a member: no Raft configuration
 * or member table lists it. Its ID alone says so, which lets every layer tell a replica from a
 * member without shared state that could be out of date. A replica takes a new ID at each startup,
 * so no member remembers anything about a data directory that it has since lost or copied.
 */
public final class ReplicaIds {
  /** The upper half of every replica's ID. It spells "repl" in ASCII. */
  private static final long PREFIX = 0x7265706cL;

  private ReplicaIds() {}

  public static long newId(RandomGenerator random) {
    return PREFIX << Integer.SIZE | Integer.toUnsignedLong(random.nextInt());
  }

  /** Member IDs are hashes, so one in four billion would be mistaken for a replica's. */
  public static boolean isReplica(long id) {
    return id >>> Integer.SIZE == PREFIX;
  }
}
