package io.mooring.base;

import io.mooring.api.util.ReplicaIds;
import java.util.random.RandomGenerator;

/**
 * Creates and recognizes the IDs of read replicas.
 *
 * <p>A read replica follows the log and serves clients, but is not a member: no Raft configuration
 * or member table lists it. Its ID alone says so, which lets every layer tell a replica from a
 * member without shared state that could be out of date. A replica takes a new ID at each startup,
 * so no member remembers anything about a data directory that it has since lost or copied.
 */
public final class ReadReplicas {
  private ReadReplicas() {}

  public static long newId(RandomGenerator random) {
    return ReplicaIds.PREFIX << Integer.SIZE | Integer.toUnsignedLong(random.nextInt());
  }

  public static boolean isReplica(long id) {
    return ReplicaIds.isReplica(id);
  }
}
