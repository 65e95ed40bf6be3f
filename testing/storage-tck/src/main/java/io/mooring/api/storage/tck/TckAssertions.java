package io.mooring.api.storage.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Peek;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.tck.ReferenceModel.Change;
import io.mooring.api.storage.tck.ReferenceModel.Commit;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Assertions that compare an engine's results with those of the {@link ReferenceModel}. */
public final class TckAssertions {

  private static final byte[] EMPTY_KEY = {};

  private TckAssertions() {}

  /**
   * Asserts that everything readable at the latest commit matches the model. Intended for small
   * stores.
   */
  public static void assertEqualsModel(MvccEngine engine, ReferenceModel model) {
    Commit last = model.last();
    try (Snapshot snapshot = engine.snapshot()) {
      assertThat(snapshot.state()).isEqualTo(engine.state());
      assertState(engine, model);
      assertReader(snapshot, model, last);
    }
    for (byte[] key : model.keys()) {
      assertPeek(engine, model, key, last.revision());
    }
  }

  /**
   * Asserts that the engine's state matches the model. Its byte count must lie between the expected
   * values before and after reclamation.
   */
  public static void assertState(MvccEngine engine, ReferenceModel model) {
    var actual = engine.state();
    var unreclaimed = model.state();
    assertThat(actual.withLogicalBytes(0)).isEqualTo(unreclaimed.withLogicalBytes(0));
    assertThat(actual.logicalBytes())
        .as("logicalBytes")
        .isBetween(model.stateReclaimed().logicalBytes(), unreclaimed.logicalBytes());
  }

  /**
   * Asserts that a reader matches the model at every revision that was readable at the given
   * commit.
   */
  public static void assertReader(VersionReader reader, ReferenceModel model, Commit commit) {
    long lowest = Math.max(1, commit.compactRevision());
    for (long revision = lowest; revision <= commit.revision(); revision++) {
      assertRange(reader, model, EMPTY_KEY, null, revision);
    }
    for (Change change : model.changes(lowest, commit.revision())) {
      assertGet(reader, model, change.key(), change.main());
      assertGet(reader, model, change.key(), Math.max(lowest, change.main() - 1));
    }
    for (byte[] key : model.keys()) {
      assertGet(reader, model, key, commit.revision());
    }
    assertChanges(reader, model, lowest, commit.revision());
    assertTables(reader, commit.tables());
  }

  /** Asserts that a get matches the model, both with and without the payload. */
  public static void assertGet(
      VersionReader reader, ReferenceModel model, byte[] key, long revision) {
    Change expected = model.aliveAt(key, revision);
    Version actual = reader.get(key, revision, true);
    if (expected == null) {
      assertThat(actual).as(() -> "key " + hex(key) + " at " + revision).isNull();
      assertThat(reader.get(key, revision, false)).isNull();
      return;
    }
    assertThat(actual).as(() -> "key " + hex(key) + " at " + revision).isNotNull();
    assertVersion(actual, expected);
    Version withoutPayload = reader.get(key, revision, false);
    assertThat(withoutPayload.modRevision()).isEqualTo(expected.main());
    assertThat(withoutPayload.version()).isEqualTo(expected.version());
  }

  /**
   * Asserts that a heap-only lookup matches the model. An unknown result is also accepted, unless
   * the engine is heap-resident.
   */
  public static void assertPeek(
      MvccEngine engine, ReferenceModel model, byte[] key, long revision) {
    Peek peek = engine.peek(key, revision);
    if (engine.heapResident()) {
      assertThat(peek.known()).as("peek of a heap engine").isTrue();
    }
    Change expected = model.aliveAt(key, revision);
    if (peek.known() && expected == null) {
      assertThat(peek.version()).as(() -> "peek " + hex(key) + " at " + revision).isNull();
    } else if (peek.known()) {
      assertThat(peek.version()).as(() -> "peek " + hex(key) + " at " + revision).isNotNull();
      assertVersion(peek.version(), expected);
    }
  }

  private static void assertVersion(Version actual, Change expected) {
    assertBytes(actual.key(), expected.key());
    assertThat(actual.createRevision()).isEqualTo(expected.createRevision());
    assertThat(actual.modRevision()).isEqualTo(expected.main());
    assertThat(actual.modSub()).isEqualTo(expected.sub());
    assertThat(actual.version()).isEqualTo(expected.version());
    assertThat(actual.leaseId()).isEqualTo(expected.leaseId());
    assertBytes(actual.payload(), expected.payload());
  }

  /** Asserts that a range scan and the range's count match the model. */
  public static void assertRange(
      VersionReader reader, ReferenceModel model, byte[] from, byte[] to, long revision) {
    List<Change> expected = model.range(from, to, revision);
    try (VersionCursor cursor = reader.range(from, to, revision)) {
      for (Change change : expected) {
        assertThat(cursor.next())
            .as(() -> "key " + hex(change.key()) + " of the range at " + revision)
            .isTrue();
        assertCursor(cursor, change);
        assertThat(cursor.createRevision()).isEqualTo(change.createRevision());
        assertThat(cursor.version()).isEqualTo(change.version());
        assertThat(cursor.leaseId()).isEqualTo(change.leaseId());
        assertBytes(copy(cursor.payload()), change.payload());
      }
      assertThat(cursor.next()).as("end of the range at %d", revision).isFalse();
      assertThat(cursor.next()).isFalse();
    }
    assertThat(reader.count(from, to, revision))
        .as("count at %d", revision)
        .isEqualTo(expected.size());
  }

  /** Asserts that the changes in a revision range match the model. */
  public static void assertChanges(
      VersionReader reader, ReferenceModel model, long fromMain, long toMain) {
    try (ChangeCursor cursor = reader.changes(fromMain, toMain)) {
      for (Change change : model.changes(fromMain, toMain)) {
        assertThat(cursor.next()).as("change %d.%d", change.main(), change.sub()).isTrue();
        assertCursor(cursor, change);
        assertThat(cursor.tombstone()).isEqualTo(change.tombstone());
        ByteBuffer payload = cursor.payload();
        if (change.main() > fromMain) {
          Change previous = model.aliveAt(change.key(), change.main() - 1);
          assertBytes(cursor.previousPayload(reader), previous == null ? null : previous.payload());
        }
        assertBytes(copy(payload), change.payload());
        if (!change.tombstone()) {
          assertThat(cursor.createRevision()).isEqualTo(change.createRevision());
          assertThat(cursor.version()).isEqualTo(change.version());
          assertThat(cursor.leaseId()).isEqualTo(change.leaseId());
        }
      }
      assertThat(cursor.next()).as("end of changes %d to %d", fromMain, toMain).isFalse();
      assertThat(cursor.next()).isFalse();
    }
    List<Change> all = model.changes(fromMain, toMain);
    if (!all.isEmpty()) {
      assertChangesAfter(reader, all, all.size() / 2, toMain);
    }
  }

  /** Checks resuming after a change, which may be in the middle of a request. */
  private static void assertChangesAfter(
      VersionReader reader, List<Change> all, int position, long toMain) {
    Change last = all.get(position);
    try (ChangeCursor cursor = reader.changes(new Revision(last.main(), last.sub() + 1), toMain)) {
      boolean hasMore = position + 1 < all.size();
      assertThat(cursor.next())
          .as("a change after %d.%d", last.main(), last.sub())
          .isEqualTo(hasMore);
      if (hasMore) {
        assertCursor(cursor, all.get(position + 1));
      }
    }
  }

  private static void assertCursor(VersionCursor cursor, Change change) {
    assertBytes(copy(cursor.key()), change.key());
    assertThat(cursor.modRevision()).isEqualTo(change.main());
    assertThat(cursor.modSub()).isEqualTo(change.sub());
  }

  /** Asserts that all small tables have the expected rows, using both scans and gets. */
  public static void assertTables(
      VersionReader reader, Map<Table, NavigableMap<byte[], byte[]>> expected) {
    for (Table table : Table.values()) {
      NavigableMap<byte[], byte[]> rows =
          expected.getOrDefault(table, new TreeMap<>(Arrays::compareUnsigned));
      assertScan(reader, table, EMPTY_KEY, null, rows);
      rows.forEach((key, value) -> assertBytes(reader.tableGet(table, key), value));
    }
  }

  /** Asserts that a scan of a small table returns the expected rows. */
  public static void assertScan(
      VersionReader reader,
      Table table,
      byte[] from,
      byte[] to,
      NavigableMap<byte[], byte[]> expected) {
    try (TableCursor cursor = reader.tableScan(table, from, to)) {
      expected.forEach((key, value) -> {
        assertThat(cursor.next()).as(() -> "row " + hex(key) + " of " + table).isTrue();
        assertBytes(cursor.key(), key);
        assertBytes(cursor.value(), value);
      });
      assertThat(cursor.next()).as("end of %s", table).isFalse();
      assertThat(cursor.next()).isFalse();
    }
  }

  /** Copies the bytes between the position and limit of a borrowed buffer. */
  public static byte[] copy(ByteBuffer borrowed) {
    byte[] bytes = new byte[borrowed.remaining()];
    borrowed.get(bytes);
    return bytes;
  }

  /** Faster than an array assertion, which matters for megabyte-sized keys. */
  private static void assertBytes(byte[] actual, byte[] expected) {
    if (!Arrays.equals(actual, expected)) {
      assertThat(actual == null ? "null" : hex(actual))
          .isEqualTo(expected == null ? "null" : hex(expected));
    }
  }

  private static String hex(byte[] bytes) {
    return bytes.length <= 40
        ? HexFormat.of().formatHex(bytes)
        : HexFormat.of().formatHex(bytes, 0, 40)
            + "... ("
            + bytes.length
            + " bytes, hash "
            + Arrays.hashCode(bytes)
            + ")";
  }
}
