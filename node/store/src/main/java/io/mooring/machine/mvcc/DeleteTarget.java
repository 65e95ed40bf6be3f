package io.mooring.machine.mvcc;

/**
 * The keys that one operation deletes: either all keys in a range, or all keys attached to a lease.
 *
 * @param range never a single key. For a lease, any range that contains all its keys
 * @param leaseId 0 to delete all keys in the range
 */
public record DeleteTarget(KeyRange range, long leaseId) {

  /** Returns the target of a {@code DeleteRange}. */
  public static DeleteTarget of(KeyRange range) {
    return new DeleteTarget(range, 0);
  }

  /** Returns whether the target is a lease rather than a range. */
  public boolean isLease() {
    return leaseId != 0;
  }

  /**
   * Returns whether the operation deletes a key. {@code keyLeaseId} is the key's lease, or 0 if it
   * has none.
   */
  boolean contains(byte[] key, long keyLeaseId) {
    return isLease() ? leaseId == keyLeaseId : range.contains(key);
  }
}
