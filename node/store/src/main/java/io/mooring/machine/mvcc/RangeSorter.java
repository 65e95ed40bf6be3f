package io.mooring.machine.mvcc;

import io.mooring.api.etcdserverpb.RangeRequest.SortOrder;
import io.mooring.api.etcdserverpb.RangeRequest.SortTarget;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.base.Check;
import java.util.Arrays;
import java.util.Comparator;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Sorts the versions in a range. With a limit of N, it keeps only the top N so far, without their
 * payloads, which are reread for the final result. Finding the newest of a million keys therefore
 * needs memory for just one. Ties are in ascending key order regardless of the requested order;
 * etcd leaves their order undefined.
 */
final class RangeSorter {

  /** A collected version and, when sorting by value, the location of the value in its payload. */
  record Item(Version version, int valueStart, int valueEnd) {}

  private final SortTarget target;
  private final boolean descending;
  private final boolean withPayload;
  private final int maxItems;
  private final Comparator<Item> order;

  /**
   * The items kept so far. The one that sorts last is at the head, because it is the next to be
   * evicted.
   */
  private final PriorityQueue<Item> best;

  /** Heap used by a collected version, excluding its key and payload. */
  private static final int ITEM_BYTES = 160;

  /** Only versions that sort after this item are collected. Null for the first part. */
  private final @Nullable Item after;

  private final long maxBytes;
  private final CredentialMask mask;

  /**
   * The first item in sort order that was evicted to stay within {@link #maxBytes}. Nothing at or
   * after it is collected.
   */
  private @Nullable Item ceiling;

  private long offered;
  private long heldBytes;
  private Item @Nullable [] sorted;
  private @Nullable Item last;
  private int next;

  /** Creates a sorter for a whole response. */
  RangeSorter(RangeQuery query) {
    this(query, query.limit(), query.limit() == 0, Long.MAX_VALUE, null);
  }

  private RangeSorter(
      RangeQuery query, long limit, boolean withPayload, long maxBytes, @Nullable Item after) {
    target = query.target();
    mask = query.mask();
    descending = query.order() == SortOrder.DESCEND;
    maxItems = limit > 0 ? (int) Math.min(limit, Integer.MAX_VALUE) : Integer.MAX_VALUE;
    this.withPayload = query.wantsPayload() && (target == SortTarget.VALUE || withPayload);
    this.maxBytes = maxBytes;
    this.after = after;
    order = descending ? this::compareDescending : this::compareAscending;
    best = new PriorityQueue<>(order.reversed());
  }

  /**
   * Creates a sorter for the next part of a response, for callers that scan the range once per
   * part.
   *
   * @param limit the maximum number of key-values, or 0 for no limit
   * @param maxBytes the heap limit, beyond which versions are left for a later part
   * @param after the last item of the previous part, or null for the first part
   */
  static RangeSorter forPart(RangeQuery query, long limit, long maxBytes, @Nullable Item after) {
    return new RangeSorter(query, limit, false, maxBytes, after);
  }

  /**
   * Offers the cursor's version, and keeps it only if it sorts early enough to be within the
   * limits.
   */
  void add(VersionCursor cursor) {
    offered++;
    Item worst = best.size() < maxItems ? ceiling : best.peek();
    if ((worst != null && sortsAfter(cursor, worst))
        || (after != null && sortsBefore(cursor, after))) {
      return;
    }
    Item item = readItem(cursor);
    if ((worst != null && order.compare(item, worst) >= 0)
        || (after != null && order.compare(item, after) <= 0)) {
      return;
    }
    if (best.size() == maxItems) {
      removeWorst();
    }
    best.add(item);
    heldBytes += bytes(item);
    while (heldBytes > maxBytes && best.size() > 1) {
      ceiling = removeWorst();
    }
  }

  private Item removeWorst() {
    Item worst = Check.present(best.poll(), "the sorter is empty");
    heldBytes -= bytes(worst);
    return worst;
  }

  /** Returns whether {@code maxBytes} forced any version into a later part. */
  boolean truncatedByBytes() {
    return ceiling != null;
  }

  /** Returns the number of versions offered, whether or not they were kept. */
  long offered() {
    return offered;
  }

  /** Returns the last result of {@link #poll}, or null. */
  @Nullable Item last() {
    return last;
  }

  /**
   * Returns the approximate heap bytes of the versions that have been collected but not yet polled.
   */
  long heldBytes() {
    return heldBytes;
  }

  private static long bytes(Item item) {
    byte[] payload = item.version().payload();
    return (long) ITEM_BYTES + item.version().key().length + (payload == null ? 0 : payload.length);
  }

  /**
   * Stops collecting, and sorts the collected versions.
   *
   * @return whether the limit excluded any version
   */
  boolean finish() {
    Item[] items = best.toArray(new Item[0]);
    best.clear();
    Arrays.sort(items, order);
    sorted = items;
    return offered > maxItems;
  }

  /**
   * Returns the next version in order, or null at the end. The caller may have to reread its
   * payload.
   */
  @Nullable Version poll() {
    Item[] items = Check.present(sorted, "polled before the sort");
    if (next == items.length) {
      return null;
    }
    Item item = items[next];
    items[next++] = null;
    last = item;
    heldBytes -= bytes(item);
    return item.version();
  }

  /** A quick rejection test that compares only numbers, so that nothing has to be copied. */
  private boolean sortsAfter(VersionCursor cursor, Item worst) {
    return compareNumbers(cursor, worst) > 0;
  }

  private boolean sortsBefore(VersionCursor cursor, Item item) {
    return compareNumbers(cursor, item) < 0;
  }

  /**
   * Compares the cursor's version with an item by the numeric sort target. Returns 0 for a tie or a
   * non-numeric target.
   */
  private int compareNumbers(VersionCursor cursor, Item item) {
    long cursorValue;
    switch (target) {
      case VERSION -> cursorValue = cursor.version();
      case CREATE -> cursorValue = cursor.createRevision();
      case MOD -> cursorValue = cursor.modRevision();
      default -> {
        return 0;
      }
    }
    int ascending = Long.compare(cursorValue, numericSortKey(item));
    return descending ? -ascending : ascending;
  }

  private Item readItem(VersionCursor cursor) {
    Version version = RangeScan.copyVersion(cursor, withPayload);
    byte[] payload = version.payload();
    if (payload == null || target != SortTarget.VALUE) {
      return new Item(version, 0, 0);
    }
    // The order must not reveal what the mask hides. This payload is the sorter's own copy.
    System.arraycopy(mask.apply(payload), 0, payload, 0, payload.length);
    int field = KeyValueCodec.valueFieldOffset(payload);
    if (field == KeyValueCodec.NO_VALUE) {
      return new Item(version, 0, 0);
    }
    int size = (int) KeyValueCodec.readVarint(payload, field);
    int start = field + KeyValueCodec.varintSize(size);
    return new Item(version, start, start + size);
  }

  private int compareAscending(Item a, Item b) {
    int byTarget = compareTarget(a, b);
    return byTarget != 0 ? byTarget : compareKeys(a, b);
  }

  private int compareDescending(Item a, Item b) {
    int byTarget = compareTarget(b, a);
    return byTarget != 0 ? byTarget : compareKeys(a, b);
  }

  private int compareTarget(Item a, Item b) {
    if (target == SortTarget.KEY) {
      return compareKeys(a, b);
    }
    if (target == SortTarget.VALUE) {
      return Arrays.compareUnsigned(
          payload(a), a.valueStart(), a.valueEnd(), payload(b), b.valueStart(), b.valueEnd());
    }
    return Long.compare(numericSortKey(a), numericSortKey(b));
  }

  private static int compareKeys(Item a, Item b) {
    return Arrays.compareUnsigned(a.version().key(), b.version().key());
  }

  private static byte[] payload(Item item) {
    return Check.present(item.version().payload(), "sorted by value without a payload");
  }

  private long numericSortKey(Item item) {
    return switch (target) {
      case VERSION -> item.version().version();
      case CREATE -> item.version().createRevision();
      case MOD -> item.version().modRevision();
      case KEY, VALUE, UNRECOGNIZED -> throw new IllegalStateException("no number: " + target);
    };
  }
}
