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
 * Sorts the versions of a range. With a limit it keeps only that many, the best so far, and without
 * payloads; the payloads of the final ones are read again. So "the newest of a million keys" needs
 * memory for one key. Equal versions are in ascending key order, whatever the requested order; etcd
 * does not define theirs.
 */
final class RangeSorter {

  /** A collected version, and the position of its value for a sort by value. */
  record Item(Version version, int valueStart, int valueEnd) {}

  private final SortTarget target;
  private final boolean descending;
  private final boolean withPayload;
  private final int keep;
  private final Comparator<Item> order;

  /** The worst one is first, because it is the next to be replaced. */
  private final PriorityQueue<Item> best;

  /** Heap bytes of a collected version besides its key and payload. */
  private static final int ITEM_BYTES = 160;

  /** Collects only versions after this one; null for the first part. */
  private final @Nullable Item after;

  private final long maxBytes;

  /**
   * The first version that {@link #maxBytes} has excluded; neither it nor any after it is
   * collected.
   */
  private @Nullable Item ceiling;

  private long offered;
  private long heldBytes;
  private Item @Nullable [] sorted;
  private @Nullable Item last;
  private int next;

  /** Creates a sorter of a whole reply. */
  RangeSorter(RangeQuery query) {
    this(query, query.limit(), query.limit() == 0, Long.MAX_VALUE, null);
  }

  private RangeSorter(
      RangeQuery query, long limit, boolean withPayload, long maxBytes, @Nullable Item after) {
    target = query.target();
    descending = query.order() == SortOrder.DESCEND;
    keep = limit > 0 ? (int) Math.min(limit, Integer.MAX_VALUE) : Integer.MAX_VALUE;
    this.withPayload = query.wantsPayload() && (target == SortTarget.VALUE || withPayload);
    this.maxBytes = maxBytes;
    this.after = after;
    order = descending ? this::compareDescending : this::compareAscending;
    best = new PriorityQueue<>(order.reversed());
  }

  /**
   * Creates a sorter of the next part of a reply, for callers that scan the range once for each
   * part.
   *
   * @param limit maximum number of key-values, 0 for all
   * @param maxBytes heap bytes after which the rest is left to a later part
   * @param after the last item of the part before, or null for the first part
   */
  static RangeSorter part(RangeQuery query, long limit, long maxBytes, @Nullable Item after) {
    return new RangeSorter(query, limit, false, maxBytes, after);
  }

  /** Adds the version of a cursor, if it belongs to the best. */
  void add(VersionCursor at) {
    offered++;
    Item worst = best.size() < keep ? ceiling : best.peek();
    if ((worst != null && cannotEnter(at, worst)) || (after != null && isBefore(at, after))) {
      return;
    }
    Item item = item(at);
    if ((worst != null && order.compare(item, worst) >= 0)
        || (after != null && order.compare(item, after) <= 0)) {
      return;
    }
    if (best.size() == keep) {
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

  /** Returns whether {@code maxBytes} has left something to a later part. */
  boolean truncatedByBytes() {
    return ceiling != null;
  }

  /** Returns the number of versions added, whether or not they were kept. */
  long offered() {
    return offered;
  }

  /** Returns the last result of {@link #poll}, or null. */
  @Nullable Item last() {
    return last;
  }

  /** Returns the approximate heap bytes of the versions that are collected and not polled yet. */
  long heldBytes() {
    return heldBytes;
  }

  private static long bytes(Item item) {
    byte[] payload = item.version().payload();
    return (long) ITEM_BYTES + item.version().key().length + (payload == null ? 0 : payload.length);
  }

  /**
   * Ends the collection and sorts it.
   *
   * @return whether the limit left something out
   */
  boolean finish() {
    Item[] items = best.toArray(new Item[0]);
    best.clear();
    Arrays.sort(items, order);
    sorted = items;
    return offered > keep;
  }

  /**
   * Returns the next version in order, or null at the end. Its payload may have to be read again.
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

  /** Compares numbers only, before anything is copied. */
  private boolean cannotEnter(VersionCursor at, Item worst) {
    return compareNumbers(at, worst) > 0;
  }

  private boolean isBefore(VersionCursor at, Item item) {
    return compareNumbers(at, item) < 0;
  }

  /** Compares a cursor and an item by number; 0 if the numbers do not decide. */
  private int compareNumbers(VersionCursor at, Item item) {
    long mine;
    switch (target) {
      case VERSION -> mine = at.version();
      case CREATE -> mine = at.createRevision();
      case MOD -> mine = at.modRevision();
      default -> {
        return 0;
      }
    }
    int ascending = Long.compare(mine, number(item));
    return descending ? -ascending : ascending;
  }

  private Item item(VersionCursor at) {
    Version version = RangeScan.version(at, withPayload);
    byte[] payload = version.payload();
    if (payload == null || target != SortTarget.VALUE) {
      return new Item(version, 0, 0);
    }
    int field = KeyValueCodec.valueField(payload);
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
    return Long.compare(number(a), number(b));
  }

  private static int compareKeys(Item a, Item b) {
    return Arrays.compareUnsigned(a.version().key(), b.version().key());
  }

  private static byte[] payload(Item item) {
    return Check.present(item.version().payload(), "sorted by value without a payload");
  }

  private long number(Item item) {
    return switch (target) {
      case VERSION -> item.version().version();
      case CREATE -> item.version().createRevision();
      case MOD -> item.version().modRevision();
      case KEY, VALUE, UNRECOGNIZED -> throw new IllegalStateException("no number: " + target);
    };
  }
}
