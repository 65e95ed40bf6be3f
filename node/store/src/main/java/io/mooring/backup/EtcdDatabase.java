package io.mooring.backup;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.VersionCursor;
import io.mooring.base.Check;
import io.mooring.machine.View;
import io.mooring.verify.StoreVerifier;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Presents a view as the content of an etcd database. A real etcd started on it has the same keys,
 * revisions, leases and users.
 *
 * <p>The {@code key} bucket contains all versions in revision order. Versions from before the last
 * compaction must first be sorted by {@link #prepare}. After that, the content can be listed any
 * number of times. {@link SmallBuckets} describes the other buckets.
 *
 * <p>The store is verified during the preparation and the first pass. Those use the history that
 * the verifier reads anyway, and read only what it leaves out.
 *
 * <p>All work is done in slices, which run sequentially but may run on different threads.
 */
final class EtcdDatabase implements StoreVerifier.HistoryListener, AutoCloseable {

  /** Maximum number of entries per slice. */
  private static final int MAX_SLICE_ENTRIES = 20_000;

  /** A slice ends once its values reach this size. */
  private static final long MAX_SLICE_BYTES = 1 << 20;

  private final PinnedHistory pinned;
  private final HistoryScan history;
  private final View view;
  private final StoreVerifier verifier;
  private final SmallBuckets smallBuckets;
  private final RevisionSorter sorter;
  private final StoredEntry entry = new StoredEntry();

  /** The versions that remain to be sorted, or null if there are none. */
  private HistoryScan.@Nullable VersionScan unsorted;

  /** The changes of the current pass, or null before the first. */
  private HistoryScan.@Nullable ChangeScan changes;

  private boolean verified;

  /** Receives the content. Buckets and keys arrive in ascending unsigned byte order. */
  interface Sink {

    /** Starts the next bucket. */
    void beginBucket(byte[] name);

    /** Adds an entry to the current bucket. The buffers are valid only during the call. */
    void addEntry(ByteBuffer key, ByteBuffer value);
  }

  /**
   * Creates the database of a view.
   *
   * @param pinned closed together with this object
   * @param verifier an unused verifier of the view's engine, also closed together with this object
   * @param memoryBytes the memory limit for sorting
   * @param directory where to create a temporary file if the sort exceeds that limit
   */
  EtcdDatabase(PinnedHistory pinned, StoreVerifier verifier, int memoryBytes, Path directory) {
    this.verifier = verifier;
    this.pinned = pinned;
    this.history = new HistoryScan(pinned);
    this.view = pinned.view();
    this.smallBuckets = new SmallBuckets(view, /* clusterVersion= */ null);
    this.sorter = new RevisionSorter(memoryBytes, directory);
    this.unsorted =
        view.compactRevision() > 0 ? history.compactedVersions(this::addToSorter) : null;
    verifier.shareHistoryWith(this);
  }

  @Override
  public long compactRevision() {
    return view.compactRevision();
  }

  @Override
  public void onOldVersion(byte[] key, VersionCursor version) {
    Check.present(unsorted, "an old version was read after the sort").accept(key, version);
  }

  @Override
  public void onChange(ChangeCursor change) {
    Check.present(changes, "a change was read before the first pass").accept(change);
  }

  /**
   * Runs one slice of verifying the files and sorting the versions from before the last compaction.
   * Returns true when all are sorted, and must not be called after that.
   */
  boolean prepare() {
    if (!verifier.hasReachedChanges()) {
      pinned.verifyStep(verifier);
      return false;
    }
    if (unsorted != null && unsorted.next()) {
      unsorted = null;
    }
    return unsorted == null;
  }

  private long addToSorter(VersionCursor cursor) {
    ByteBuffer payload = cursor.payload();
    sorter.add(cursor.modRevision(), cursor.modSub(), payload);
    return payload.remaining();
  }

  /** Starts a pass over the content. The first pass fails if the store is corrupt. */
  DatabaseListing list(Sink sink) {
    Check.that(unsorted == null, "list() called before the old versions were sorted");
    RevisionSorter.Cursor old = sorter.cursor();
    changes =
        history
        .new ChangeScan(
            view.compactRevision(), view.revision(), cursor -> listChange(cursor, sink));
    return new DatabaseListing(
        view,
        smallBuckets,
        sink,
        List.of(() -> listOldVersions(old, sink), this::verify, changes::next));
  }

  /** Runs the next verification step, if any. Returns true when the store has been verified. */
  private boolean verify() {
    if (!verified && pinned.verifyStep(verifier)) {
      verified = true;
      verifier.close();
    }
    return verified;
  }

  private boolean listOldVersions(RevisionSorter.Cursor cursor, Sink sink) {
    long bytes = 0;
    for (int entries = 0; entries < MAX_SLICE_ENTRIES && bytes < MAX_SLICE_BYTES; entries++) {
      if (!cursor.next()) {
        return true;
      }
      ByteBuffer payload = cursor.body();
      bytes += payload.remaining();
      sink.addEntry(entry.encodeKey(cursor.main(), cursor.sub()), payload);
    }
    return false;
  }

  private long listChange(ChangeCursor cursor, Sink sink) {
    ByteBuffer value = entry.encodeValue(cursor);
    int byteCount = value.remaining();
    sink.addEntry(entry.encodeKey(cursor), value);
    return byteCount;
  }

  /** Extends the deadline of the history pin. */
  void extendPin(long deadlineNs) {
    pinned.extendPin(deadlineNs);
  }

  @Override
  public void close() {
    verifier.close();
    sorter.close();
    pinned.close();
  }
}
