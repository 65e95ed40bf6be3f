package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what a watch has delivered to its listener: the last change and, for a watch with a
 * listing, every key. This is used to compute the difference from a new listing, and to check that
 * a store has the history that the watch has followed. Confined to the event loop.
 */
final class WatchedRange {

  /** A larger range is verified only by its key count and its last change. */
  private static final int MAX_COMPARED_KEYS = 10_000;

  /**
   * Includes a hash of the value, because equal revisions do not imply equal values after a
   * restore.
   */
  private record Version(long modRevision, int valueHash) {
    static Version of(KeyValue kv) {
      return new Version(kv.getModRevision(), kv.getValue().hashCode());
    }
  }

  final ByteString key;
  final ByteString end;
  final boolean withListing;

  /** Empty unless the watch has a listing. */
  private Map<ByteString, Version> versions = new HashMap<>(2);

  private @Nullable ByteString lastChanged;

  /** Null if the last change was a delete. */
  private @Nullable Version lastVersion;

  WatchedRange(ByteString key, ByteString end, boolean withListing) {
    this.key = key;
    this.end = end;
    this.withListing = withListing;
  }

  RangeRequest.Builder rangeRequest() {
    return RangeRequest.newBuilder().setKey(key).setRangeEnd(end);
  }

  /** Records delivered events. The list must not be empty. */
  void apply(List<Event> events) {
    for (Event event : withListing ? events : events.subList(events.size() - 1, events.size())) {
      lastChanged = event.getKv().getKey();
      lastVersion = event.getType() == Event.EventType.DELETE ? null : Version.of(event.getKv());
      if (lastVersion == null) {
        versions.remove(lastChanged);
      } else if (withListing) {
        versions.put(lastChanged, lastVersion);
      }
    }
  }

  /** Returns a read at a past revision, whose response is checked by {@link #matchesDelivered}. */
  TxnRequest verificationRequest(long revision) {
    RangeRequest.Builder last =
        lastChanged == null
            ? RangeRequest.newBuilder().setKey(key).setCountOnly(true)
            : RangeRequest.newBuilder().setKey(lastChanged);
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestRange(last.setRevision(revision)));
    if (withListing) {
      RangeRequest.Builder keys =
          rangeRequest()
              .setRevision(revision)
              .setKeysOnly(true)
              .setLimit(MAX_COMPARED_KEYS)
              .setCountOnly(versions.size() > MAX_COMPARED_KEYS);
      txn.addSuccess(RequestOp.newBuilder().setRequestRange(keys));
    }
    return txn.build();
  }

  /** Returns whether the store's past state matches what the listener has seen. */
  boolean matchesDelivered(TxnResponse past) {
    RangeResponse last = past.getResponses(0).getResponseRange();
    Version found = last.getKvsCount() == 0 ? null : Version.of(last.getKvs(0));
    if (!Objects.equals(found, lastVersion)) {
      return false;
    }
    if (!withListing) {
      return true;
    }
    RangeResponse keys = past.getResponses(1).getResponseRange();
    return keys.getCount() == versions.size()
        && keys.getKvsList().stream().allMatch(this::hasRevision);
  }

  private boolean hasRevision(KeyValue kv) {
    Version delivered = versions.get(kv.getKey());
    return delivered != null && delivered.modRevision == kv.getModRevision();
  }

  /**
   * A listing in progress. It does not modify the enclosing {@link WatchedRange} until {@link
   * #finish}.
   */
  final class Listing {
    private final Map<ByteString, Version> found = new HashMap<>(2);
    private final List<Event> changes = new ArrayList<>();

    void add(KeyValue kv) {
      Version version = Version.of(kv);
      found.put(kv.getKey(), version);
      if (!version.equals(versions.get(kv.getKey()))) {
        changes.add(Event.newBuilder().setKv(kv).build());
      }
    }

    /** Returns the puts and deletes that turn what the listener has seen into this listing. */
    List<Event> finish(long revision) {
      changes.sort(Comparator.comparingLong(event -> event.getKv().getModRevision()));
      versions.keySet().stream()
          .filter(each -> !found.containsKey(each))
          .sorted(ByteString.unsignedLexicographicalComparator())
          .map(gone -> KeyValue.newBuilder().setKey(gone).setModRevision(revision))
          .map(kv -> Event.newBuilder().setType(Event.EventType.DELETE).setKv(kv).build())
          .forEach(changes::add);
      versions = found;
      lastChanged =
          found.entrySet().stream()
              .max(Comparator.comparingLong(entry -> entry.getValue().modRevision))
              .map(Map.Entry::getKey)
              .orElse(null);
      lastVersion = found.get(lastChanged);
      return changes;
    }
  }
}
