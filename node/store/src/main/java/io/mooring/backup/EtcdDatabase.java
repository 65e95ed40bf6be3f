package io.mooring.backup;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.base.Check;
import io.mooring.machine.View;
import io.mooring.machine.lease.Lease;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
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
   * @param clusterVersion such as {@code 3.7.0}; null for a backup
   * @param memoryBytes for sorting
   * @param directory for what takes more
   */
  EtcdDatabase(
      PinnedHistory pinned, @Nullable String clusterVersion, int memoryBytes, Path directory) {
    this.pinned = pinned;
    this.history = new HistoryScan(pinned);
    this.view = pinned.view();
    this.small = new SmallBuckets(view, clusterVersion);
    this.sorter = new RevisionSorter(memoryBytes, directory);
    long compacted = view.compactRevision();
    this.unsorted = compacted > 0 ? history.new Keys(compacted, this::sort) : null;
  }

  /** Sorts a slice of the old versions; returns whether it was the last. */
  boolean prepare() {
    if (unsorted != null && unsorted.next()) {
      unsorted = null;
    }
    return unsorted == null;
  }

  private long sort(VersionCursor at) {
    if (at.modRevision() == view.compactRevision()) {
      return 0; // it is still among the changes
    }
    ByteBuffer payload = at.payload();
    sorter.add(at.modRevision(), at.modSub(), payload);
    return payload.remaining();
  }

  /** Begins to list the content. */
  Listing list(Sink sink) {
    Check.that(unsorted == null, "a database whose old versions are not sorted");
    return new Listing(sink);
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

  /** One passage through the content. */
  final class Listing {

    private final Sink sink;

    /** What is still to be listed. Each part lists a slice, and returns whether it was its last. */
    private final ArrayDeque<BooleanSupplier> parts = new ArrayDeque<>();

    private Listing(Sink sink) {
      this.sink = sink;
      RevisionSorter.Cursor old = sorter.cursor();
      HistoryScan.Changes changes =
          history.new Changes(view.compactRevision(), view.revision(), this::change);
      TreeCursor<Lease> leases = view.leases().cursor(false);
      TreeCursor<Lease> negativeLeases = view.leases().cursor(true);
      parts.add(
          () -> {
            small.listBeforeKeys(sink);
            sink.bucket("key".getBytes(StandardCharsets.US_ASCII));
            return true;
          });
      parts.add(() -> oldVersions(old));
      parts.add(changes::next);
      parts.add(
          () -> {
            sink.bucket("lease".getBytes(StandardCharsets.US_ASCII));
            return true;
          });
      parts.add(() -> leases(leases));
      parts.add(() -> leases(negativeLeases)); // the file orders ids as unsigned numbers
      parts.add(
          () -> {
            small.listAfterLeases(sink);
            return true;
          });
    }

    /** Lists a slice; returns whether it was the last. */
    boolean next() {
      BooleanSupplier part = parts.peek();
      if (part != null && part.getAsBoolean()) {
        parts.remove();
      }
      return parts.isEmpty();
    }

    private boolean oldVersions(RevisionSorter.Cursor at) {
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

    private long change(ChangeCursor at) {
      ByteBuffer value = entry.value(at);
      int byteCount = value.remaining();
      sink.entry(entry.revision(at), value);
      return byteCount;
    }

    private boolean leases(TreeCursor<Lease> at) {
      for (int entries = 0; entries < SLICE_ENTRIES; entries++) {
        if (!at.next()) {
          return true;
        }
        SmallBuckets.listLease(at.value(), sink);
      }
      return false;
    }
  }
}
