package io.mooring.log;

import io.mooring.base.Check;
import io.mooring.base.FileStore;
import io.mooring.eventloop.Loop;
import io.mooring.raft.core.Append;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member's durable Raft log. Entries are appended to segment files in groups, with one write and
 * one fsync per group. After a failure, the log rejects all further writes (S2, S3).
 *
 * <p>Once opened, it is confined to the log thread. {@link Segment} and {@link RecordFormat}
 * describe the file format.
 */
public final class SegmentLog {

  /**
   * The lock file of a log directory that is separate from the data directory. The log ignores it.
   */
  public static final String LOCK_FILE = "LOG-LOCK";

  /** The file in a separate log directory that names its data directory. The log ignores it. */
  public static final String OWNER_FILE = "LOG-OWNER";

  /** Initial write buffer size, which is enough for a nearly idle member, such as one in a test. */
  private static final int INITIAL_BUFFER_BYTES = 32 << 10;

  /** Minimum size of a grown buffer, which avoids repeated reallocation as groups get larger. */
  private static final int GROWN_BUFFER_BYTES = 1 << 20;

  private final FileStore store;
  private final LogConfig config;
  private final Loop background;
  private final LogMeter meter = new LogMeter();
  private final SegmentPreallocator preallocator;
  private final CommittedEntryReader committedReader;
  private final RecordFormat records = new RecordFormat();

  /** Oldest first. The last one is the active segment. */
  private final List<Segment> segments;

  private FileStore.File file;
  private LogTail tail;
  private final LogOpener.Opened opened;

  /**
   * The preallocated size of the active segment. The log switches segments when it reaches this
   * size.
   */
  private long fileBytes;

  private ByteBuffer buffer = ByteBuffer.allocateDirect(INITIAL_BUFFER_BYTES);
  private boolean failed;

  /** Whether the clean-shutdown marker exists. It is deleted before the first write. */
  private boolean hasCleanShutdownMarker;

  private SegmentLog(FileStore store, LogConfig config, Loop background, LogOpener.Opened opened) {
    this.store = store;
    this.config = config;
    this.background = background;
    this.committedReader = new CommittedEntryReader(store);
    this.preallocator = new SegmentPreallocator(store, background, config.segmentBytes(), meter);
    this.opened = opened;
    this.segments = new ArrayList<>(opened.segments());
    this.file = opened.file();
    this.tail = opened.tail();
    this.hasCleanShutdownMarker = opened.closedCleanly();
    this.fileBytes = sizeOf(file, activeSegment().name());
    preallocator.preallocate(activeSegment().sequence() + 1);
  }

  /** Whether the directory contains a log. */
  public static boolean exists(FileStore store) throws IOException {
    return store.list().stream().anyMatch(Segment::isName);
  }

  /** Whether a file belongs to a log. The directory may also contain unrelated files. */
  public static boolean isLogFile(String name) {
    return Segment.isName(name) || name.equals(CleanShutdownMarker.NAME);
  }

  /** Whether a file is one of the temporary files that a log writes and then renames. */
  public static boolean isTemporary(String name) {
    return name.matches("(first|CLEAN|LOG-OWNER|(prepared|unfilled)-[0-9]+)\\.tmp");
  }

  /**
   * Durably creates an empty log.
   *
   * @param background preallocates and deletes segments; its tasks block
   */
  public static SegmentLog create(FileStore store, LogConfig config, Loop background) {
    return new SegmentLog(store, config, background, LogOpener.create(store, config));
  }

  /**
   * Opens a log. A tail torn by a crash is repaired, and any other corruption is rejected.
   *
   * @param background preallocates and deletes segments; its tasks block
   * @param anchorIndex the last index that the engine has applied; earlier segments are not scanned
   * @throws LogException with the file, offset and index of the corruption
   */
  public static SegmentLog open(
      FileStore store, LogConfig config, Loop background, long anchorIndex) {
    LogOpener.Opened opened = new LogOpener(store, config, anchorIndex).open();
    return new SegmentLog(store, config, background, opened);
  }

  /**
   * Rejects a log that belongs to another member. {@link #open} does the same check, but too late:
   * it needs the engine's applied index, and opening the engine already writes to the directory.
   *
   * @throws LogException with the IDs of both members
   */
  public static void checkOwner(FileStore store, LogConfig config) throws IOException {
    new LogOpener(store, config, 0).checkOwner();
  }

  /**
   * Returns the snapshot's last entry from the most recent {@link #resetToSnapshot}. Reads only the
   * segment headers, and makes that reset durable so that the caller can rely on it.
   *
   * @return {@link EntryId#ZERO} if the log was never reset, or the segment that the reset created
   *     has since been deleted
   */
  public static EntryId lastResetPoint(FileStore store, LogConfig config) throws IOException {
    return new LogOpener(store, config, 0).lastResetPoint();
  }

  /** The latest durable term and vote. */
  public HardState hardState() {
    return tail.hardState();
  }

  /** Returns the write metrics. Thread-safe. */
  public LogMeter meter() {
    return meter;
  }

  /** The last durable entry. */
  public EntryId last() {
    return tail.last();
  }

  /** The recorded commit index. The actual commit index may be higher. */
  public long commitIndex() {
    return tail.commitIndex();
  }

  /** The entry immediately before the oldest one in the log. */
  public EntryId previous() {
    return segments.get(0).previous();
  }

  /**
   * The entry that was at the anchor index (the engine's applied index, as passed to {@link #open})
   * when the log was opened, or null if there was none.
   */
  public @Nullable EntryId anchor() {
    return opened.anchor();
  }

  /**
   * Returns the entry immediately before the segment that contains the {@linkplain #anchor anchor},
   * the last entry that the engine had applied at startup. That segment was scanned when the log
   * was opened, so replay can start there at no extra cost and retain some applied entries for
   * other members. If a new leader has since replaced the entry before the segment, that entry no
   * longer exists in any log, and the anchor itself is returned.
   */
  public EntryId entryBeforeAnchorSegment() {
    EntryId anchor =
        Check.present(opened.anchor(), "the log is missing the last applied entry (S10)");
    Segment anchorSegment = segments.get(0);
    for (Segment segment : segments) {
      if (segment.previous().index() <= anchor.index()) {
        anchorSegment = segment;
      }
    }
    EntryId before = anchorSegment.previous();
    return opened.truncatedSuffixes().isLive(anchorSegment.before().groupNumber(), before.index())
        ? before
        : anchor;
  }

  /**
   * Returns a reader that starts at {@code fromIndex}. It must be closed before the first append.
   */
  public LogReader reader(long fromIndex) {
    EntryId anchor = opened.anchor();
    LogReader.Position position = opened.anchorPosition();
    return anchor == null || position == null || fromIndex <= anchor.index()
        ? new LogReader(store, segments, fromIndex)
        : new LogReader(store, segments, fromIndex, position, opened.truncatedSuffixes());
  }

  /**
   * Reads committed entries in the background, concurrently with appends.
   *
   * @param previousIndex the index of the entry before the first one to read
   * @param committedIndex the highest index known to be committed and durable on this member
   * @param maxBytes the size at which to stop; the last entry may exceed it
   * @param done runs on the background loop, with null if the log does not contain the entries
   */
  public void readCommitted(
      long previousIndex,
      long committedIndex,
      long maxBytes,
      Consumer<@Nullable CommittedEntries> done) {
    List<Segment> currentSegments = List.copyOf(segments);
    long lastGroup = tail.groupNumber();
    background.execute(() ->
        done.accept(
            committedReader.read(
                currentSegments, previousIndex, committedIndex, lastGroup, maxBytes)));
  }

  /** Writes and syncs a group, which is durable when this method returns. */
  public void append(Append append) {
    Check.that(!failed, "append after a failure (S2)");
    failed = true;
    try {
      if (hasCleanShutdownMarker) {
        CleanShutdownMarker.remove(store);
        hasCleanShutdownMarker = false;
      }
      long bytes = groupBytes(append);
      boolean hasEntries = tail.last().index() >= activeSegment().firstIndex();
      if (tail.position() + bytes > fileBytes && hasEntries) {
        switchSegment();
      }
      LogTail newTail = encode(append, bytes);
      long startNs = background.nowNs();
      FileStore.writeFully(file, buffer, tail.position());
      long writtenNs = background.nowNs();
      file.sync();
      meter.writeNs.record(writtenNs - startNs);
      meter.fsyncNs.record(background.nowNs() - writtenNs);
      meter.writtenBytes.add(bytes);
      tail = newTail;
      fileBytes = Math.max(fileBytes, tail.position());
    } catch (IOException e) {
      throw LogException.io(activeSegment().name(), "writing at offset " + tail.position(), e);
    }
    Check.that(
        tail.last().equals(append.persisted().last()), "last entry mismatch after append (R11)");
    Check.that(
        tail.hardState().equals(append.persisted().hardState()),
        "hard state mismatch after append (R3)");
    failed = false;
  }

  /**
   * Limits how much of the log is retained for other members.
   *
   * @return {@code index}, or a higher index if the log from {@code index} onward would exceed
   *     {@code maxBytes}
   */
  long firstRetainedIndex(long index, long maxBytes) {
    long maxSegments = Math.max(1, maxBytes / config.segmentBytes());
    int first = (int) Math.max(0, segments.size() - maxSegments);
    return Math.max(index, segments.get(first).firstIndex());
  }

  /**
   * Deletes the segments whose entries are all below {@code index}. The caller guarantees that the
   * engine has durably stored every entry below it (R25, S11).
   */
  public void truncateBefore(long index) {
    Check.that(index <= tail.last().index() + 1, "truncation beyond the log (R25)", index);
    while (segments.size() > 1 && segments.get(1).firstIndex() <= index) {
      preallocator.delete(segments.remove(0).name());
    }
  }

  /**
   * Replaces the log with an empty one that starts after an installed snapshot. A crash leaves
   * either the old log or the new one: the new log takes effect atomically when its first segment
   * is renamed, because that segment's header invalidates all earlier segments.
   *
   * @param installed the last entry in the snapshot, which is committed
   * @param hardState the latest term and vote, which may not be durable yet
   */
  public void resetToSnapshot(EntryId installed, HardState hardState) {
    Check.that(!failed, "reset after a failure (S2)");
    Check.that(
        installed.index() >= tail.commitIndex(),
        "snapshot is older than the commit index (R24)",
        installed.index());
    Check.that(
        hardState.term() >= tail.hardState().term(), "term decreased (R2)", hardState.term());
    Check.that(
        installed.term() <= hardState.term(),
        "entry term exceeds the current term (R6)",
        installed.term());
    failed = true;
    background.execute(committedReader::close);
    List<Segment> old = List.copyOf(segments);
    Segment first =
        activeSegment().afterSnapshot(config.segmentIds().getAsLong(), tail, installed, hardState);
    try {
      if (hasCleanShutdownMarker) {
        CleanShutdownMarker.remove(store);
        hasCleanShutdownMarker = false;
      }
      activate(first, true);
      segments.subList(0, old.size()).clear();
      deleteAll(old, first);
    } catch (IOException e) {
      throw LogException.io(activeSegment().name(), "restarting after " + installed, e);
    }
    failed = false;
  }

  /**
   * Deletes the old log's segments. Those whose names the new log could reuse are deleted before
   * this method returns, and the rest in the background.
   */
  private void deleteAll(List<Segment> old, Segment newFirst) throws IOException {
    boolean deleted = false;
    for (Segment segment : old) {
      if (segment.firstIndex() < newFirst.firstIndex()) {
        preallocator.delete(segment.name());
      } else if (segment.firstIndex() > newFirst.firstIndex()) {
        store.delete(segment.name());
        deleted = true;
      }
    }
    if (deleted) {
      store.syncDirectory();
    }
  }

  /**
   * Closes the files.
   *
   * @param clean whether to write the clean-shutdown marker, which is never written after a failure
   */
  public void close(boolean clean) {
    preallocator.close();
    background.execute(committedReader::close);
    try {
      file.close();
      if (clean && !failed && !hasCleanShutdownMarker) {
        CleanShutdownMarker.of(activeSegment(), tail).write(store);
      }
    } catch (IOException e) {
      throw LogException.io(activeSegment().name(), "closing", e);
    } finally {
      failed = true;
    }
  }

  /** Returns the active segment. */
  private Segment activeSegment() {
    return segments.getLast();
  }

  private static long sizeOf(FileStore.File file, String name) {
    try {
      return file.size();
    } catch (IOException e) {
      throw LogException.io(name, "reading the size", e);
    }
  }

  private static long groupBytes(Append append) {
    long bytes = RecordFormat.GROUP_BYTES;
    for (Entry entry : append.entries()) {
      Check.that(entry.data().length <= RecordFormat.MAX_PAYLOAD_BYTES, "entry too long (S4)");
      bytes += RecordFormat.recordBytes(entry.data().length);
    }
    return bytes;
  }

  /** Encodes a group into the buffer and returns the state of the log after it. */
  @SuppressWarnings("ReferenceEquality") // identity comparison is intended
  private LogTail encode(Append append, long bytes) {
    if (buffer.capacity() < bytes) {
      buffer = ByteBuffer.allocateDirect(Math.toIntExact(Math.max(bytes, GROWN_BUFFER_BYTES)));
    }
    buffer.clear();
    HardState hardState = append.hardState() == null ? tail.hardState() : append.hardState();
    Check.that(
        hardState.term() >= tail.hardState().term(), "term decreased (R2)", hardState.term());
    long number = tail.groupNumber() + 1;
    byte[] group = new byte[RecordFormat.GROUP_PAYLOAD_BYTES];
    ByteBuffer.wrap(group)
        .putLong(bytes)
        .putLong(tail.position())
        .putLong(hardState.vote())
        .putLong(append.commitIndex());
    RecordFormat.Encoder encoder = records.encoder(buffer, activeSegment().id(), tail.chain());
    encoder.add(RecordFormat.TYPE_GROUP, number, hardState.term(), group);
    EntryId last = tail.last();
    for (Entry entry : append.entries()) {
      if (entry == append.entries().get(0) && entry.index() <= last.index()) {
        // A new leader is replacing uncommitted entries; see TruncatedSuffixes.
        Check.that(
            entry.index() > tail.commitIndex(),
            "append would replace a committed entry (R9)",
            entry.index());
      } else {
        Check.that(entry.index() == last.index() + 1, "gap in the log (R26)", entry.index());
        Check.that(
            entry.term() >= last.term(),
            "entry term is below the previous entry's (R6)",
            entry.term());
      }
      Check.that(
          entry.term() <= hardState.term(),
          "entry term exceeds the current term (R6)",
          entry.term());
      encoder.add(RecordFormat.type(entry.kind()), entry.index(), entry.term(), entry.data());
      last = EntryId.of(entry);
    }
    Check.that(buffer.position() == bytes, "group length mismatch (S4)", buffer.position(), bytes);
    buffer.flip();
    return new LogTail(
        tail.position() + bytes, encoder.chain(), number, last, hardState, append.commitIndex());
  }

  private void switchSegment() throws IOException {
    activate(activeSegment().next(config.segmentIds().getAsLong(), tail), false);
  }

  /**
   * Makes a segment the active one. Its header and file name are durable before its first record is
   * written (S7).
   */
  private void activate(Segment segment, boolean replaceExisting) throws IOException {
    SegmentPreallocator.Preallocated prepared = preallocator.take();
    // On a slow disk the preallocated file may not be ready. An empty file works too, but is
    // slower.
    String temporary =
        prepared == null ? "unfilled-" + segment.sequence() + ".tmp" : prepared.name();
    FileStore.File next = prepared == null ? store.create(temporary) : prepared.file();
    try {
      file.close(); // close it first, because Windows cannot replace an open file
      LogOpener.install(store, next, temporary, segment, replaceExisting);
    } catch (IOException e) {
      next.close(); // the process may outlive this member
      throw e;
    }
    segments.add(segment);
    file = next;
    fileBytes = prepared == null ? config.segmentBytes() : next.size();
    tail = LogTail.startOf(segment);
    preallocator.preallocate(segment.sequence() + 1);
  }
}
