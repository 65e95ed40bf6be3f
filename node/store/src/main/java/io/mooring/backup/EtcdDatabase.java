package io.mooring.backup;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.VersionCursor;
import io.mooring.base.Check;
import io.mooring.machine.View;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a view as the content of etcd's database: a real etcd starts on it with the same
 * keys, revisions, leases and users.
 *
 * <p>The bucket {@code key} has all versions by revision. Those from before the last compaction are
 * sorted first, see {@link #prepare}. After that the content can be listed any number of times.
 * {@link SmallBuckets} describes the other buckets.
 *
 * <p>Everything runs in slices, one after the other, on any threads.
 */
final class EtcdDatabase implements AutoCloseable {

  /** Entries that one slice lists. */
  private static final int SLICE_ENTRIES = 20_000;

  /** Bytes of values after which a slice ends. */
  private static final long SLICE_BYTES = 1 << 20;

  private final PinnedHistory pinned;
  private final HistoryScan history;
  private final View view;
  private final SmallBuckets small;
  private final RevisionSorter sorter;
  private final StoredEntry entry = new StoredEntry();

  /** The versions that are still to be sorted; null when there are none. */
  private HistoryScan.@Nullable Keys unsorted;

  /** Takes the content. Buckets and keys ascend, as unsigned bytes. */
  interface Sink {

    /** Begins a bucket. */
    void bucket(byte[] name);

    /** Adds an entry to the bucket. The buffers are valid only during the call. */
    void entry(ByteBuffer key, ByteBuffer value);
  }

  /**
   * Creates the database of a view.
   *
   * @param pinned is closed with this object
   * @param memoryBytes for sorting
   * @param directory for what takes more
   */
  EtcdDatabase(PinnedHistory pinned, int memoryBytes, Path directory) {
    this.pinned = pinned;
    this.history = new HistoryScan(pinned);
    this.view = pinned.view();
    this.small = new SmallBuckets(view, /* clusterVersion= */ null);
    this.sorter = new RevisionSorter(memoryBytes, directory);
    this.unsorted = view.compactRevision() > 0 ? history.compactedVersions(this::sort) : null;
  }

  /** Sorts a slice of the old versions; returns whether it was the last. */
  boolean prepare() {
    if (unsorted != null && unsorted.next()) {
      unsorted = null;
    }
    return unsorted == null;
  }

  private long sort(VersionCursor at) {
    ByteBuffer payload = at.payload();
    sorter.add(at.modRevision(), at.modSub(), payload);
    return payload.remaining();
  }

  /** Begins to list the content. */
  DatabaseListing list(Sink sink) {
    Check.that(unsorted == null, "a database whose old versions are not sorted");
    RevisionSorter.Cursor old = sorter.cursor();
    HistoryScan.Changes changes =
        history.new Changes(view.compactRevision(), view.revision(), at -> listChange(at, sink));
    return new DatabaseListing(
        view, small, sink, List.of(() -> listOldVersions(old, sink), changes::next));
  }

  private boolean listOldVersions(RevisionSorter.Cursor at, Sink sink) {
    long bytes = 0;
    for (int entries = 0; entries < SLICE_ENTRIES && bytes < SLICE_BYTES; entries++) {
      if (!at.next()) {
        return true;
      }
      ByteBuffer payload = at.body();
      bytes += payload.remaining();
      sink.entry(entry.revision(at.main(), at.sub()), payload);
    }
    return false;
  }

  private long listChange(ChangeCursor at, Sink sink) {
    ByteBuffer value = entry.value(at);
    int byteCount = value.remaining();
    sink.entry(entry.revision(at), value);
    return byteCount;
  }

  /** Moves the deadline of the pin on the history. */
  void extend(long deadlineNs) {
    pinned.extend(deadlineNs);
  }

  @Override
  public void close() {
    sorter.close();
    pinned.close();
  }
}
