package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.Version;
import io.mooring.base.Check;
import io.mooring.machine.mvcc.KeyRange;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/** Lists the version history of a key, and the recent changes under a prefix, newest first. */
final class KeyHistory {

  private static final int MAX_VERSIONS = 30;
  private static final int MAX_CHANGES = 50;

  /** How far {@link #changes} looks back. */
  private static final int MAX_REVISIONS = 5_000;

  /**
   * The number of changes between time budget checks. A shorter scan is never interrupted, so it
   * completes even on a busy machine.
   */
  private static final int CHANGES_PER_CHECK = 512;

  private KeyHistory() {}

  /**
   * Lists the versions and deletions of a key. An engine cannot report when an absent key last
   * existed, so this probes each earlier revision until it finds the key. The cost does not depend
   * on what else those revisions changed.
   *
   * @param from the newest revision to examine: 0, or the {@code next} field of the previous
   *     response
   */
  static JsonObject versions(ReadableKeys keys, byte[] key, long from) {
    long newest = keys.newestRevision();
    long oldest = keys.oldestRevision();
    JsonArray rows = new JsonArray();
    long probeRevision = from > 0 ? Math.min(from, newest) : newest;
    boolean present = keys.get(key, newest, false) != null;
    while (probeRevision >= oldest) {
      Version version = keys.snapshot().get(key, probeRevision, true);
      if (version == null) {
        probeRevision = keys.gaps().minus(probeRevision, 1);
      } else {
        if (probeRevision < newest && keys.snapshot().get(key, probeRevision + 1, false) == null) {
          rows.add(
              new JsonObject()
                  .put("revision", Long.toString(probeRevision + 1))
                  .put("deleted", true));
        }
        rows.add(row(keys, version, oldest));
        probeRevision = version.modRevision() - 1;
      }
      if (rows.size() >= MAX_VERSIONS || keys.isOutOfTime()) {
        break;
      }
    }
    JsonObject history = new JsonObject().put("rows", rows).put("present", present);
    return probeRevision >= oldest ? history.put("next", Long.toString(probeRevision)) : history;
  }

  private static JsonObject row(ReadableKeys keys, Version version, long oldest) {
    byte[] payload = Check.present(version.payload(), "version has no payload");
    return KeyRows.putValuePreview(new JsonObject(), keys.valueOf(payload))
        .put("revision", Long.toString(version.modRevision()))
        .put("readAt", Long.toString(Math.max(oldest, version.modRevision())))
        .put("version", Long.toString(version.version()))
        .put("lease", Long.toString(version.leaseId()));
  }

  /**
   * Lists the latest changes under a prefix. Pages poll this instead of watching, because a watch
   * would send the browser every value written to a busy store. The {@code gap} field indicates
   * that changes may be missing.
   *
   * @param after the {@code revision} field of the previous response, or 0 for all recent changes
   */
  static JsonObject changes(ReadableKeys keys, ByteString prefix, long after) {
    long newest = keys.newestRevision();
    long first = Math.max(keys.oldestRevision(), keys.gaps().minus(newest, MAX_REVISIONS) + 1);
    long from = Math.max(first, Math.min(after, newest) + 1);
    KeyRange range = KeyRange.ofPrefix(prefix);
    List<Change> latestChanges = new ArrayList<>();
    boolean complete = true;
    // Cursors only move forward, so scan windows of doubling size, starting with the newest
    // revisions.
    for (long to = newest, windowSize = 16;
        to >= from && complete;
        to -= windowSize, windowSize *= 2) {
      complete = collect(keys, range, Math.max(from, to - windowSize + 1), to, latestChanges);
    }
    boolean sawLostHistory = after > newest || keys.gaps().contains(after);
    boolean gap = !complete || (after > 0 && from > after + 1) || sawLostHistory;
    KeyRows rows = new KeyRows(MAX_CHANGES);
    for (Change change : latestChanges) {
      if (rows.isFull()) {
        gap = true;
        break;
      }
      change.addTo(rows, keys);
    }
    return new JsonObject().put("rows", rows.json()).put("gap", gap);
  }

  /**
   * Appends the latest changes in a revision range, newest first. Returns false if any were
   * omitted.
   */
  private static boolean collect(
      ReadableKeys keys, KeyRange range, long from, long to, List<Change> latestChanges) {
    ArrayDeque<Change> found = new ArrayDeque<>();
    boolean complete = true;
    try (ChangeCursor cursor = keys.snapshot().changes(from, to)) {
      for (int seen = 1; cursor.next(); seen++) {
        if (seen % CHANGES_PER_CHECK == 0 && keys.isOutOfTime()) {
          complete = false;
          break;
        }
        ByteString key = ByteString.copyFrom(cursor.key());
        if (range.contains(key.toByteArray()) && keys.contains(key.asReadOnlyByteBuffer())) {
          found.addFirst(new Change(key, cursor.modRevision(), cursor.tombstone()));
        }
        if (latestChanges.size() + found.size() > MAX_CHANGES) {
          found.removeLast();
          complete = false;
        }
      }
    }
    latestChanges.addAll(found);
    return complete;
  }

  private record Change(ByteString key, long revision, boolean deleted) {

    void addTo(KeyRows rows, ReadableKeys keys) {
      JsonObject row = rows.add(key).put("revision", Long.toString(revision));
      Version version = deleted ? null : keys.get(key.toByteArray(), revision, true);
      if (version == null) {
        row.put("deleted", true);
      } else {
        row.mergeIn(row(keys, version, revision));
      }
    }
  }
}
