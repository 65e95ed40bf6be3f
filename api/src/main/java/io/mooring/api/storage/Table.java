package io.mooring.api.storage;

/**
 * The small ordered tables that are stored alongside the key space. A {@link WriteBatch} updates
 * the tables and the key space atomically. Engines do not interpret keys or values, and order keys
 * as unsigned bytes. The IDs are part of the stored format and must never change.
 */
public enum Table {
  /** Individual cluster-wide values, keyed by a short name. */
  META(1),
  /** Maps a lease ID to its granted and remaining TTL. */
  LEASE(2),
  /**
   * Lists the keys that are deleted with a lease. The row key is the lease ID followed by a user
   * key, and the value is empty.
   */
  LEASE_KEY(3),
  /** Maps a member ID to the member's attributes. */
  MEMBER(4),
  /** Lists the alarms. The row key is a member ID and an alarm type, and the value is empty. */
  ALARM(5),
  /** Maps a user name to the user's record. */
  AUTH_USER(6),
  /** Maps a role name to the role's record. */
  AUTH_ROLE(7);

  private final int id;

  Table(int id) {
    this.id = id;
  }

  /** Returns the table's ID in the storage and transfer formats, from 1 to 127. */
  public int id() {
    return id;
  }
}
