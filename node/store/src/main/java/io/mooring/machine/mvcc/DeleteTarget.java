package io.mooring.machine.mvcc;

/**
 * The keys that one operation deletes: all keys of a range, or all keys of a lease.
 *
 * @param range not a single key; for a lease, any range that contains all its keys
 * @param leaseId 0 for all keys of the range
 */
public record DeleteTarget(KeyRange range, long leaseId) {

  /** Returns the target of a {@code DeleteRange}. */
  public static DeleteTarget of(KeyRange range) {
    return new DeleteTarget(range, 0);
  }

  /** Returns whether these are the keys of a lease. */
  public boolean isLease() {
    return leaseId != 0;
  }

  /** Returns whether the operation deletes a key that has a lease, or 0 for none. */
  boolean contains(byte[] key, long keyLeaseId) {
    return isLease() ? leaseId == keyLeaseId : range.contains(key);
  }
}
