package io.mooring.api.storage.heap;

/**
 * One change of one key, a version or a tombstone, as an engine keeps it on the heap. Each engine
 * adds its own payload and its own links to the earlier changes of the key.
 */
public abstract class HeapRow {
  /** The user key; the array never changes. */
  public final byte[] key;

  /** Main revision of this change. */
  public final long main;

  /** Position of this change inside its main revision. */
  public final int sub;

  /** Main revision of the put that created the key. */
  public final long createRevision;

  /** Puts since the key was created; 0 marks a tombstone. */
  public final long version;

  /** The attached lease, 0 for none. */
  public final long leaseId;

  /** Copies the numbers; the key array is kept and must not change afterwards. */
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
