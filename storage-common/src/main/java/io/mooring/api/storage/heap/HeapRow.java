package io.mooring.api.storage.heap;

/**
 * The on-heap representation of one change to one key: either a version or a tombstone. Each
 * engine's subclass adds the payload and the links to earlier changes of the key.
 */
public abstract class HeapRow {
  /** The user key. The array is never modified. */
  public final byte[] key;

  /** Main revision of this change. */
  public final long main;

  /** Position of this change within its main revision. */
  public final int sub;

  /** Main revision of the put that created the key. */
  public final long createRevision;

  /** Number of puts since the key was created, or 0 for a tombstone. */
  public final long version;

  /** The attached lease, 0 for none. */
  public final long leaseId;

  /** Retains the key array, which must not be modified afterward. */
  protected HeapRow(
      byte[] key, long main, int sub, long createRevision, long version, long leaseId) {
    this.key = key;
    this.main = main;
    this.sub = sub;
    this.createRevision = createRevision;
    this.version = version;
    this.leaseId = leaseId;
  }

  /** Whether this change deleted the key. */
  public final boolean tombstone() {
    return version == 0;
  }

  /** Compares the revision of this change with another revision, like a comparator. */
  public final int compareRevision(long otherMain, int otherSub) {
    int byMain = Long.compare(main, otherMain);
    return byMain != 0 ? byMain : Integer.compare(sub, otherSub);
  }
}
