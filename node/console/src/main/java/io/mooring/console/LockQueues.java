package io.mooring.console;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.machine.mvcc.KeyRange;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reconstructs locks, semaphores and elections, which the store sees only as keys. In etcd's
 * recipe, each request is a key {@code <name>/<lease ID in hex>}, and the keys under {@code
 * <name>/} form a queue ordered by create revision. The Java client inserts a sequence number
 * between the two parts, which it makes recognizable by counting from 9 * 10^18.
 */
final class LockQueues {

  private static final int MAX_QUEUES = 50;
  private static final int MAX_NAMES = 100_000;

  /**
   * Longer keys are ignored, because a page could not refer to such a lock and the names would fill
   * the heap.
   */
  private static final int MAX_KEY_BYTES = 1024;

  /** The number of requests shown per queue in the list, and on the queue's detail page. */
  private static final int MAX_LIST_REQUESTS = 4;

  private static final int MAX_DETAIL_REQUESTS = 200;

  /** The maximum number of keys that one response scans to sort its queues. */
  private static final int MAX_SORTED_KEYS = 200_000;

  private static final Pattern SEQUENCE_NUMBER = Pattern.compile("9000000[0-9]{12}");

  /** Java clients before 0.4.0 count from 1, so their numbers look like the end of a name. */
  private static final Pattern ANY_NUMBER = Pattern.compile("[1-9][0-9]*");

  private record Request(ByteString key, long createRevision, long leaseId) {}

  private static final Comparator<Request> OLDEST_FIRST =
      Comparator.comparingLong(Request::createRevision)
          .thenComparing(Request::key, ByteString.unsignedLexicographicalComparator());

  private LockQueues() {}

  /**
   * Lists the queues under a prefix, longest first.
   *
   * @param numbered whether to take {@linkplain #ANY_NUMBER any number} before the lease ID for a
   *     sequence number. If the prefix extends into the number, it still counts as part of the
   *     name, because the queue would otherwise list keys outside the prefix.
   */
  static JsonObject list(ReadableKeys keys, ByteString prefix, boolean numbered) {
    Map<ByteString, Integer> lengths = new HashMap<>();
    boolean complete =
        LeasedKeys.scan(
            keys,
            prefix,
            (leaseId, key) -> {
              ByteString name = nameOf(key, leaseId, numbered);
              if (name != null && name.size() + 1 < prefix.size()) {
                name = nameOf(key, leaseId, /* numbered= */ false);
              }
              if (name != null) {
                lengths.merge(name, 1, Integer::sum);
              }
              return lengths.size() <= MAX_NAMES;
            });
    Comparator<Map.Entry<ByteString, Integer>> longestFirst =
        Map.Entry.<ByteString, Integer>comparingByValue()
            .reversed()
            .thenComparing(Map.Entry::getKey, ByteString.unsignedLexicographicalComparator());
    JsonArray rows = new JsonArray();
    int budget = MAX_SORTED_KEYS;
    for (ByteString name :
        topN(lengths.entrySet(), MAX_QUEUES, longestFirst).stream()
            .map(Map.Entry::getKey)
            .toList()) {
      JsonObject queue =
          describeQueue(
              keys, name, MAX_LIST_REQUESTS, Math.max(budget, MAX_SORTED_KEYS / MAX_QUEUES));
      budget -= queue.getInteger("length");
      rows.add(queue);
    }
    return new JsonObject()
        .put("rows", rows)
        .put("total", lengths.size())
        .put("waiting", lengths.values().stream().mapToLong(length -> length - 1).sum())
        .put("incomplete", !complete);
  }

  /** Describes one queue, which may be empty. */
  static JsonObject detail(ReadableKeys keys, ByteString name) {
    return describeQueue(keys, name, MAX_DETAIL_REQUESTS, MAX_SORTED_KEYS);
  }

  /**
   * Returns the name of the queue that a key belongs to, or null if the key is not a lock request.
   */
  static @Nullable ByteString nameOf(byte[] key, long leaseId, boolean numbered) {
    int end = key.length > MAX_KEY_BYTES ? -1 : lastSlash(key, key.length);
    // The Java client formats the lease ID as unsigned, whereas Go and the Lock service use a sign.
    if (end <= 0
        || !(endsWith(key, end, Long.toHexString(leaseId))
            || (leaseId < 0 && endsWith(key, end, Long.toString(leaseId, 16))))) {
      return null;
    }
    int before = lastSlash(key, end);
    String segment = new String(key, before + 1, end - before - 1, US_ASCII);
    boolean isSequenceNumber =
        before > 0 && (numbered ? ANY_NUMBER : SEQUENCE_NUMBER).matcher(segment).matches();
    return ByteString.copyFrom(key, 0, isSequenceNumber ? before : end);
  }

  private static boolean endsWith(byte[] key, int slash, String text) {
    return Arrays.equals(key, slash + 1, key.length, text.getBytes(US_ASCII), 0, text.length());
  }

  private static int lastSlash(byte[] key, int before) {
    int at = before - 1;
    while (at >= 0 && key[at] != '/') {
      at--;
    }
    return at;
  }

  /**
   * Lists a queue's oldest requests. If the result is marked {@code partial}, unlisted requests may
   * be ahead of them.
   */
  private static JsonObject describeQueue(
      ReadableKeys keys, ByteString name, int maxListed, int maxScanned) {
    KeyRange queueRange = KeyRange.ofPrefix(name.concat(ByteString.copyFromUtf8("/")));
    long revision = keys.newestRevision();
    PriorityQueue<Request> youngestFirst = new PriorityQueue<>(OLDEST_FIRST.reversed());
    int length = 0;
    for (KeyRange subrange : keys.readableRanges(queueRange)) {
      try (VersionCursor cursor = keys.snapshot().range(subrange.from(), subrange.to(), revision)) {
        for (; length < maxScanned && cursor.next(); length++) {
          ByteString key = ByteString.copyFrom(cursor.key());
          youngestFirst.add(new Request(key, cursor.createRevision(), cursor.leaseId()));
          if (youngestFirst.size() > maxListed) {
            youngestFirst.remove();
          }
        }
      }
    }
    KeyRows requests = new KeyRows(maxListed);
    for (Request request : youngestFirst.stream().sorted(OLDEST_FIRST).toList()) {
      if (!requests.isFull()) {
        describe(requests.add(request.key), request, keys, revision);
      }
    }
    return new JsonObject()
        .put("name", KeyRows.base64(name))
        .put("length", length)
        .put("partial", length == maxScanned || !keys.covers(queueRange))
        .put("requests", requests.json());
  }

  private static void describe(JsonObject row, Request request, ReadableKeys keys, long revision) {
    Version version = keys.get(request.key.toByteArray(), revision, true);
    byte[] payload = version == null ? null : version.payload();
    KeyRows.putValuePreview(row, payload == null ? ByteString.EMPTY : keys.valueOf(payload))
        .put("created", Long.toString(request.createRevision))
        .put("lease", Long.toString(request.leaseId))
        .put("user", keys.leaseOwner(request.leaseId));
  }

  private static <T> List<T> topN(Iterable<T> all, int count, Comparator<T> order) {
    PriorityQueue<T> lastFirst = new PriorityQueue<>(order.reversed());
    for (T one : all) {
      if (lastFirst.size() < count || order.compare(one, lastFirst.element()) < 0) {
        lastFirst.add(one);
        if (lastFirst.size() > count) {
          lastFirst.remove();
        }
      }
    }
    return lastFirst.stream().sorted(order).toList();
  }
}
