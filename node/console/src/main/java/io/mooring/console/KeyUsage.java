package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.VersionCursor;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.read.ChangeSizes;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures the keys, live bytes and history bytes of each child of a prefix, as the quota counts
 * them. A child is a key, or a longer prefix up to the next slash.
 *
 * <p>The scan runs in short steps and pins nothing between them, so it needs no cleanup and never
 * delays a compaction. Its result is therefore not a snapshot of one revision. It has two passes:
 *
 * <ol>
 *   <li>History: each change adds the size of the version that it replaced. Changes arrive in
 *       revision order, so the Space-Saving algorithm selects which children to keep in memory. It
 *       retains every child with more than 1/{@value #KEPT_CHILDREN} of the history.
 *   <li>Live keys. These arrive in key order, so the smallest finished children can be dropped.
 * </ol>
 *
 * <p>If the first pass dropped any children, it is repeated for the largest ones, to make their
 * sizes exact. Steps run one at a time, on reader threads.
 */
final class KeyUsage {

  /** The maximum number of children in a result. */
  static final int MAX_LIMIT = 1_000;

  /** How many children an eviction retains. */
  private static final int KEPT_CHILDREN = 2_048;

  /** Longer child names are truncated to this length, and children that then match are merged. */
  private static final int MAX_NAME_BYTES = 256;

  /** The maximum heap usage of a scan. */
  static final long MAX_HEAP_BYTES = 4L * KEPT_CHILDREN * (MAX_NAME_BYTES + 160);

  private static final int MAX_STEP_RECORDS = 2_000;
  private static final long MAX_STEP_NS = TimeUnit.MILLISECONDS.toNanos(2);

  private enum Pass {
    HISTORY,
    LIVE,
    RECOUNT
  }

  private static final class Usage {

    /** The part of the child's name that follows the prefix. */
    final ByteString name;

    /** An upper bound on the history bytes that were counted before the child was last evicted. */
    final long evictedBytes;

    long keys;
    long liveBytes;
    long historyBytes;

    Usage(ByteString name, long evictedBytes) {
      this.name = name;
      this.evictedBytes = evictedBytes;
    }

    JsonObject toJson() {
      return JsonObject.of("keys", keys, "live_bytes", liveBytes, "history_bytes", historyBytes);
    }
  }

  private static final Comparator<ByteString> KEY_ORDER =
      ByteString.unsignedLexicographicalComparator();

  private static final Comparator<Usage> LARGEST_FIRST =
      Comparator.<Usage>comparingLong(it -> -(it.liveBytes + it.historyBytes))
          .thenComparing(it -> it.name, KEY_ORDER);

  private final ByteString prefix;
  private final int limit;
  private final Map<ByteString, Usage> children = new HashMap<>();
  private final Usage total = new Usage(ByteString.EMPTY, 0);

  private Pass pass = Pass.HISTORY;

  /** The first and last revisions of the current history pass; both are 0 before it starts. */
  private long firstRevision;

  private long lastRevision;
  private Revision nextChange = new Revision(0, 0);
  private byte[] nextKey = {};
  private long expectedKeys = -1;

  /** The largest upper bound among the children that the history pass evicted. */
  private long evictedBytes;

  private boolean compacted;

  KeyUsage(ByteString prefix, int limit) {
    this.prefix = prefix;
    this.limit = limit;
  }

  /** Runs one step, and returns either its {@code progress} or the result. */
  JsonObject step(ReadableKeys keys) {
    if (pass == Pass.LIVE) {
      if (!scanKeys(keys)) {
        return progress("keys", total.keys, expectedKeys);
      }
      evict(new ArrayList<>(children.values()), LARGEST_FIRST, MAX_LIMIT);
      if (evictedBytes == 0) {
        return result();
      }
      children.values().forEach(child -> child.historyBytes = 0);
      total.historyBytes = 0;
      lastRevision = 0;
      pass = Pass.RECOUNT;
    }
    if (!scanHistory(keys)) {
      return progress("history", nextChange.main() - firstRevision, lastRevision - firstRevision);
    }
    if (pass == Pass.RECOUNT) {
      return result();
    }
    pass = Pass.LIVE;
    return progress("keys", 0, 1);
  }

  /** Scans some changes, and returns whether the pass is complete. */
  private boolean scanHistory(ReadableKeys keys) {
    // The versions that were replaced at the compact revision have been removed.
    long oldest = keys.oldestRevision() + 1;
    if (lastRevision == 0) {
      firstRevision = oldest;
      lastRevision = keys.newestRevision();
      nextChange = new Revision(oldest, 0);
    }
    compacted |= oldest > firstRevision;
    if (nextChange.main() < oldest) {
      nextChange = new Revision(oldest, 0);
    }
    if (nextChange.main() > lastRevision) {
      return true;
    }
    ByteBuffer prefixBytes = prefix.asReadOnlyByteBuffer();
    try (ChangeCursor change = keys.snapshot().changes(nextChange, lastRevision)) {
      for (int records = 0; change.next(); records++) {
        if (shouldEndStep(keys, records)) {
          nextChange = new Revision(change.modRevision(), change.modSub());
          return false;
        }
        ByteBuffer key = change.key();
        if (startsWith(key, prefixBytes) && keys.contains(key)) {
          ByteString name = childOf(key);
          addHistory(name, ChangeSizes.historyBytes(keys.snapshot(), change));
        }
      }
    }
    return true;
  }

  private void addHistory(ByteString name, long bytes) {
    total.historyBytes += bytes;
    Usage child = children.get(name);
    if (child == null && bytes > 0 && pass == Pass.HISTORY) {
      if (children.size() == 2 * KEPT_CHILDREN) {
        List<Usage> all = new ArrayList<>(children.values());
        evict(
            all,
            Comparator.comparingLong(it -> -(it.evictedBytes + it.historyBytes)),
            KEPT_CHILDREN);
        Usage largestEvicted = all.get(KEPT_CHILDREN);
        evictedBytes = largestEvicted.evictedBytes + largestEvicted.historyBytes;
      }
      child = new Usage(name, evictedBytes);
      children.put(name, child);
    }
    if (child != null) {
      child.historyBytes += bytes;
    }
  }

  /** Scans some live keys, and returns whether the pass is complete. */
  private boolean scanKeys(ReadableKeys keys) {
    compacted |= keys.oldestRevision() >= firstRevision;
    if (expectedKeys < 0) {
      expectedKeys = keys.count(KeyRange.ofPrefix(prefix), keys.newestRevision());
    }
    int records = 0;
    for (KeyRange subrange : keys.readableRanges(prefix, nextKey)) {
      try (VersionCursor cursor =
          keys.snapshot().range(subrange.from(), subrange.to(), keys.newestRevision())) {
        for (VersionCursor.Step step; (step = cursor.step()) != VersionCursor.Step.END; records++) {
          ByteBuffer key = cursor.key();
          if (shouldEndStep(keys, records)) {
            nextKey = ByteString.copyFrom(key).toByteArray();
            return false;
          }
          if (step == VersionCursor.Step.VERSION) {
            ByteString name = childOf(key);
            addKey(name, (long) key.remaining() + cursor.payload().remaining());
          }
        }
      }
    }
    return true;
  }

  private void addKey(ByteString name, long bytes) {
    Usage child = children.get(name);
    if (child == null) {
      if (children.size() == 4 * KEPT_CHILDREN) {
        List<Usage> finished = new ArrayList<>(children.values());
        finished.removeIf(it -> KEY_ORDER.compare(it.name, name) > 0);
        evict(finished, LARGEST_FIRST, KEPT_CHILDREN);
      }
      child = new Usage(name, 0);
      children.put(name, child);
    }
    child.keys++;
    child.liveBytes += bytes;
    total.keys++;
    total.liveBytes += bytes;
  }

  /**
   * Limits a step by time as well as by record count, because each record may involve a large value
   * or a disk read.
   */
  private static boolean shouldEndStep(ReadableKeys keys, int records) {
    return records == MAX_STEP_RECORDS || (records > 0 && keys.elapsedNs() > MAX_STEP_NS);
  }

  /** Sorts the candidates, and evicts all but the first {@code kept}. */
  private void evict(List<Usage> candidates, Comparator<Usage> order, int kept) {
    candidates.sort(order);
    candidates.stream().skip(kept).forEach(child -> children.remove(child.name));
  }

  private static boolean startsWith(ByteBuffer key, ByteBuffer prefix) {
    int mismatch = key.mismatch(prefix);
    return mismatch < 0 || mismatch == prefix.remaining();
  }

  /**
   * Returns the name of the child that contains a key. A leading slash does not end the name, so
   * that the empty prefix has children such as {@code /services/} rather than only {@code /}.
   */
  private ByteString childOf(ByteBuffer key) {
    int start = key.position() + prefix.size();
    int maxLength = Math.min(key.limit() - start, MAX_NAME_BYTES);
    int length = 0;
    while (length < maxLength && (length < 2 || key.get(start + length - 1) != '/')) {
      length++;
    }
    return ByteString.copyFrom(key.slice(start, length));
  }

  private JsonObject progress(String scanning, long done, long all) {
    long percent = Math.min(100, 100 * done / Math.max(1, all));
    long bytes = total.liveBytes + total.historyBytes;
    return JsonObject.of(
        "progress", JsonObject.of("scanning", scanning, "percent", percent, "bytes", bytes));
  }

  /** Builds the result. Child names omit the prefix, which may be very long. */
  private JsonObject result() {
    JsonArray rows = new JsonArray();
    children.values().stream()
        .sorted(LARGEST_FIRST)
        .limit(limit)
        .forEach(child ->
            rows.add(
                child
                    .toJson()
                    .put("name", KeyRows.base64(child.name))
                    .put("is_prefix", isPrefix(child.name))));
    return JsonObject.of("children", rows, "total", total.toJson(), "compacted", compacted);
  }

  private static boolean isPrefix(ByteString name) {
    int length = name.size();
    return length == MAX_NAME_BYTES || (length > 1 && name.byteAt(length - 1) == '/');
  }
}
