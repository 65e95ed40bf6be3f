package io.mooring.catalogue;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.apply.DeleteCause;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The deletions of instances that this member has applied or copied from other members, with their
 * causes. The departure log is separate from the {@link ChangeHistory}, because the history fills
 * up quickly with other changes and cannot accept earlier revisions. Each entry includes the
 * instance, so entries survive compaction.
 *
 * <p>When full, the departure log evicts from the namespace that uses the most of it: first its
 * departures that are more than an hour old, and then the oldest departures of its largest service.
 * A mass expiry or a crash loop therefore does not displace the departures of other namespaces or
 * services.
 *
 * <p>Only the catalog thread adds departures. The public methods are thread-safe.
 */
public final class DepartureLog {

  private static final long PROTECTED_AGE_MS = TimeUnit.HOURS.toMillis(1);

  /** The heap overhead of an entry: its cause and its index entries. */
  private static final int ENTRY_BYTES = 168;

  /**
   * Deletes that this member did not observe, and must copy from the others. Each occurrence is a
   * new object.
   */
  public static final class Gap {
    private final long afterRevision;

    private Gap(long afterRevision) {
      this.afterRevision = afterRevision;
    }

    /** Returns the first position at which a departure may be missing. */
    public byte[] start() {
      return position(afterRevision + 1, new byte[0]);
    }
  }

  private final long maxBytes;
  private final LongSupplier unixMs;

  /** Keyed by {@link #positionOf}. */
  private final TreeEditor<Change> departures = PersistentTree.<Change>empty().edit();

  private volatile PersistentTree<Change> published = PersistentTree.empty();

  private final EvictionGroups<Namespace> namespaces = new EvictionGroups<>();
  private final Map<Namespace, EvictionGroups<ServiceName>> services = new HashMap<>();

  private long bytes;

  /** The open gap, if any. A member that has just started has observed nothing. */
  private final AtomicReference<@Nullable Gap> gap = new AtomicReference<>(new Gap(0));

  DepartureLog(long maxBytes, LongSupplier unixMs) {
    this.maxBytes = maxBytes;
    this.unixMs = unixMs;
  }

  /**
   * Returns a departure's position: its revision and key, which identify it and give the same order
   * on all members.
   */
  public static byte[] positionOf(Change departure) {
    return position(departure.revision(), departure.instance().key());
  }

  static byte[] position(long revision, byte[] key) {
    return ByteBuffer.allocate(Long.BYTES + key.length).putLong(revision).put(key).array();
  }

  /**
   * Returns a page of departures starting at a position, oldest first. The page ends once its size
   * reaches {@code maxPageBytes}.
   */
  public List<Change> pageFrom(byte[] position, long maxPageBytes) {
    List<Change> page = new ArrayList<>();
    long usedBytes = 0;
    TreeCursor<Change> cursor = published.cursor(position, null);
    while (usedBytes < maxPageBytes && cursor.next()) {
      page.add(cursor.value());
      usedBytes += sizeBytes(cursor.value());
    }
    return page;
  }

  /** Returns the departures up to and including a revision, newest first. */
  public List<Change> upTo(long revision) {
    List<Change> found = new ArrayList<>();
    TreeCursor<Change> cursor = published.cursor(new byte[0], position(revision + 1, new byte[0]));
    while (cursor.next()) {
      found.add(cursor.value());
    }
    Collections.reverse(found);
    return found;
  }

  /** Returns the log's record of a departure, or the argument if it has been evicted. */
  Change recordOf(Change departure) {
    return Objects.requireNonNullElse(published.get(positionOf(departure)), departure);
  }

  /** Returns the open gap, or null if no departures are known to be missing. */
  public @Nullable Gap gap() {
    return gap.get();
  }

  /** Records that deletes after a revision were missed. */
  void openGap(long afterRevision) {
    gap.updateAndGet(open ->
        new Gap(open == null ? afterRevision : Math.min(afterRevision, open.afterRevision)));
  }

  /** Closes a gap that has been copied, unless more deletes were missed in the meantime. */
  public void closeGap(Gap copied) {
    gap.compareAndSet(copied, null);
  }

  /** Narrows the initial gap, once the departures up to a revision have been read from disk. */
  void markRestoredUpTo(long revision) {
    gap.set(new Gap(revision));
  }

  /** Returns an empty log with the same limit, which another thread can fill. */
  DepartureLog newEmpty() {
    return new DepartureLog(maxBytes, unixMs);
  }

  /** Takes over the departures and the gap of a log that was read from disk. */
  void restore(DepartureLog saved) {
    addAll(saved.pageFrom(new byte[0], Long.MAX_VALUE).iterator());
    gap.set(saved.gap());
  }

  /** Returns the revision up to which no departure is missing, which is at most the argument. */
  long completeUpTo(long revision) {
    Gap open = gap.get();
    return open == null ? revision : Math.min(revision, open.afterRevision);
  }

  /** Adds departures and publishes them together. */
  void addAll(Iterator<Change> added) {
    while (added.hasNext()) {
      Change departure = added.next();
      byte[] position = positionOf(departure);
      Change existing = departures.get(position);
      if (existing != null) {
        remove(position);
      }
      add(position, existing == null ? departure : merge(existing, departure));
      while (bytes > maxBytes) {
        remove(nextToEvict());
      }
    }
    published = departures.freeze();
  }

  /**
   * Combines two members' records of a departure. The earlier time is the more accurate, because a
   * lagging member applies a delete late. A cause with an address is the more detailed.
   */
  private static Change merge(Change first, Change second) {
    DeleteCause cause = second.cause();
    return new Change(
        first.service(),
        first.before(),
        null,
        first.revision(),
        Math.min(first.unixMs(), second.unixMs()),
        cause != null && !cause.address().isEmpty() ? cause : first.cause());
  }

  private byte[] nextToEvict() {
    byte[] position = namespaces.oldestOfLargest();
    Change oldest = Check.present(departures.get(position), "no departure at this position");
    return unixMs.getAsLong() - oldest.unixMs() > PROTECTED_AGE_MS
        ? position
        : servicesOf(oldest.service().namespace()).oldestOfLargest();
  }

  private void add(byte[] position, Change departure) {
    ServiceName service = departure.service();
    int size = sizeBytes(departure);
    departures.put(position, departure);
    namespaces.add(service.namespace(), position, size);
    servicesOf(service.namespace()).add(service, position, 1);
    bytes += size;
  }

  private void remove(byte[] position) {
    Change departure = Check.present(departures.remove(position), "no departure at this position");
    ServiceName service = departure.service();
    int size = sizeBytes(departure);
    namespaces.remove(service.namespace(), position, size);
    EvictionGroups<ServiceName> siblings = servicesOf(service.namespace());
    siblings.remove(service, position, 1);
    if (siblings.isEmpty()) {
      services.remove(service.namespace());
    }
    bytes -= size;
  }

  private EvictionGroups<ServiceName> servicesOf(Namespace namespace) {
    return services.computeIfAbsent(namespace, _ -> new EvictionGroups<>());
  }

  private static int sizeBytes(Change departure) {
    return ENTRY_BYTES + departure.instance().key().length + departure.sizeBytes();
  }

  long bytes() {
    return bytes;
  }
}
