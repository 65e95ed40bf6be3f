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
 * The durable log of one member. Entries are written in groups, each with one write and one sync,
 * to segment files. After a failure the log refuses all further writes (S2, S3).
 *
 * <p>Confined to the log thread, except opening, which comes before. The format is drawn at {@link
 * Segment} and {@link Records}.
 */
public final class SegmentLog {

  /** The lock of a directory that is apart from its member's data. The log leaves it alone. */
  public static final String LOCK_FILE = "LOG-LOCK";

  /** Names the data directory of such a directory. The log leaves it alone. */
  public static final String OWNER_FILE = "LOG-OWNER";

  /** Enough for a member that is hardly used, such as that of a test. */
  private static final int START_BUFFER_BYTES = 32 << 10;

  /** The next size, so that growing groups do not replace the buffer again and again. */
  private static final int BUSY_BUFFER_BYTES = 1 << 20;

  private final FileStore store;
  private final LogConfig config;
  private final Loop background;
  private final LogMeter meter = new LogMeter();
  private final SegmentPreparer preparer;
  private final LogHistory history;
  private final Records records = new Records();

  /** Oldest first; the last one is written to. */
  private final List<Segment> segments;

  private FileStore.File file;
  private LogTail tail;
  private final LogOpener.Opened opened;

  /** Size to which the current segment was filled with zeros; the log switches segments there. */
  private long fileBytes;

  private ByteBuffer buffer = ByteBuffer.allocateDirect(START_BUFFER_BYTES);
  private boolean failed;

  /** Whether the mark of a clean shutdown exists; it is removed before the first write. */
  private boolean marked;

  private SegmentLog(FileStore store, LogConfig config, Loop background, LogOpener.Opened opened) {
    this.store = store;
    this.config = config;
    this.background = background;
    this.history = new LogHistory(store);
    this.preparer = new SegmentPreparer(store, background, config.segmentBytes(), meter);
    this.opened = opened;
    this.segments = new ArrayList<>(opened.segments());
    this.file = opened.file();
    this.tail = opened.tail();
    this.marked = opened.closedCleanly();
    this.fileBytes = sizeOf(file, current().name());
    preparer.begin(current().sequence() + 1);
  }

  /** Whether a directory holds a log. */
  public static boolean exists(FileStore store) throws IOException {
    return store.list().stream().anyMatch(Segment::isName);
  }

  /** Returns whether a file holds a part of a log. Its directory may have files of others. */
  public static boolean isFile(String name) {
    return Segment.isName(name) || name.equals(CleanMark.NAME);
  }

  /** Returns whether a file is one that a log writes before it renames it. */
  public static boolean isTemporary(String name) {
    return name.matches("(first|CLEAN|LOG-OWNER|(prepared|unfilled)-[0-9]+)\\.tmp");
  }

  /**
   * Creates an empty log, durably.
   *
   * @param background prepares and deletes segments; its tasks block
   */
  public static SegmentLog create(FileStore store, LogConfig config, Loop background) {
    return new SegmentLog(store, config, background, LogOpener.create(store, config));
  }

  /**
   * Opens a log. A tail torn by a crash is repaired; any other damage is refused.
   *
   * @param background prepares and deletes segments; its tasks block
   * @param anchorIndex last index that the engine has applied; earlier segments are not read
   * @throws LogException with file, offset and index of the damage
   */
  public static SegmentLog open(
      FileStore store, LogConfig config, Loop background, long anchorIndex) {
    LogOpener.Opened opened = new LogOpener(store, config, anchorIndex).open();
    return new SegmentLog(store, config, background, opened);
  }

  /**
   * Refuses the log of another member. {@link #open} does so, too, but it needs the applied index
   * of the engine, and opening an engine already writes to the directory.
   *
   * @throws LogException with the ids of both members
   */
  public static void checkOwner(FileStore store, LogConfig config) throws IOException {
    new LogOpener(store, config, 0).checkOwner();
  }

  /**
   * The entry behind which {@link #restart} has last restarted the log. Reads only the headers, and
   * makes that restart durable, so that the caller may act on it.
   *
   * @return {@link EntryId#ZERO} if there was no restart, or if its segment has been truncated
   *     since
   */
  public static EntryId beginning(FileStore store, LogConfig config) throws IOException {
    return new LogOpener(store, config, 0).beginning();
  }

  /** Newest durable term and vote. */
  public HardState hardState() {
    return tail.hardState();
  }

  /** Duration and size of writes. Any thread. */
  public LogMeter meter() {
    return meter;
  }

  /** Last durable entry. */
  public EntryId last() {
    return tail.last();
  }

  /** The recorded commit index; the real one may be higher. */
  public long commitIndex() {
    return tail.commitIndex();
  }

  /** The entry right before the oldest one in the log. */
  public EntryId previous() {
    return segments.get(0).previous();
  }

  /** The entry at the anchor index when the log was opened; null if the log did not have it. */
  public @Nullable EntryId anchor() {
    return opened.anchor();
  }

  /**
   * The entry right before the anchor's segment. Opening has scanned that segment, so a replay can
   * begin there at no extra cost and keep some applied entries for other members. If a new leader
   * has replaced that entry since, it exists in no log any more, and the anchor itself is returned.
   */
  public EntryId beforeAnchor() {
    EntryId anchor = Check.present(opened.anchor(), "the log does not have its anchor (S10)");
    Segment anchorSegment = segments.get(0);
    for (Segment segment : segments) {
      if (segment.previous().index() <= anchor.index()) {
        anchorSegment = segment;
      }
    }
    EntryId before = anchorSegment.previous();
    return opened.replacedTails().isLive(anchorSegment.before().groupNumber(), before.index())
        ? before
        : anchor;
  }

  /** Reads entries, beginning at an index. The reader must be closed before the first append. */
  public LogReader reader(long fromIndex) {
    EntryId anchor = opened.anchor();
    LogReader.Position position = opened.anchorPosition();
    return anchor == null || position == null || fromIndex <= anchor.index()
        ? new LogReader(store, segments, fromIndex)
        : new LogReader(store, segments, fromIndex, position, opened.replacedTails());
  }

  /**
   * Reads committed entries in the background, while the log is written to.
   *
   * @param previousIndex index of the entry before the first one to read
   * @param committedIndex last index that is known to be committed and durable here
   * @param maxBytes the size at which to stop; the last entry may exceed it
   * @param done runs on the background loop, with null when the log does not have the entries
   */
  public void readCommitted(
      long previousIndex, long committedIndex, long maxBytes, Consumer<@Nullable LogPart> done) {
    List<Segment> now = List.copyOf(segments);
    long lastGroup = tail.groupNumber();
    background.execute(
        () -> done.accept(history.read(now, previousIndex, committedIndex, lastGroup, maxBytes)));
  }

  /** Writes a group and syncs it; it is durable when this returns. */
  public void append(Append append) {
    Check.that(!failed, "append after a failure (S2)");
    failed = true;
    try {
      if (marked) {
        CleanMark.remove(store);
        marked = false;
      }
      long bytes = groupBytes(append);
      boolean hasEntries = tail.last().index() >= current().firstIndex();
      if (tail.position() + bytes > fileBytes && hasEntries) {
        switchSegment();
      }
      LogTail reached = encode(append, bytes);
      long beganNs = background.nowNs();
      FileStore.writeFully(file, buffer, tail.position());
      long writtenNs = background.nowNs();
      file.sync();
      meter.writeNs.record(writtenNs - beganNs);
      meter.fsyncNs.record(background.nowNs() - writtenNs);
      meter.writtenBytes.add(bytes);
      tail = reached;
      fileBytes = Math.max(fileBytes, tail.position());
    } catch (IOException e) {
      throw LogException.io(current().name(), "writing at offset " + tail.position(), e);
    }
    Check.that(tail.last().equals(append.persisted().last()), "the log ends elsewhere (R11)");
    Check.that(tail.hardState().equals(append.persisted().hardState()), "another hard state (R3)");
    failed = false;
  }

  /**
   * Limits how much of the log is held for other members.
   *
   * @return the index, or a higher one if the log from there on would exceed a number of bytes
   */
  long held(long index, long maxBytes) {
    long segmentsHeld = Math.max(1, maxBytes / config.segmentBytes());
    int first = (int) Math.max(0, segments.size() - segmentsHeld);
    return Math.max(index, segments.get(first).firstIndex());
  }

  /**
   * Deletes the segments whose entries are all below an index. The caller guarantees that the
   * engine has every entry below it durably (R25, S11).
   */
  public void truncateBefore(long index) {
    Check.that(index <= tail.last().index() + 1, "truncation beyond the log (R25)", index);
    while (segments.size() > 1 && segments.get(1).firstIndex() <= index) {
      preparer.delete(segments.remove(0).name());
    }
  }

  /**
   * Replaces the log by an empty one behind an installed snapshot. A crash leaves the old log or
   * the new one: the new one takes effect in the moment in which its first segment gets its name,
   * since that segment declares all earlier ones invalid.
   *
   * @param installed the last entry that the snapshot contains; committed
   * @param hardState the newest, possibly not durable before
   */
  public void restart(EntryId installed, HardState hardState) {
    Check.that(!failed, "restart after a failure (S2)");
    Check.that(installed.index() >= tail.commitIndex(), "old snapshot (R24)", installed.index());
    Check.that(hardState.term() >= tail.hardState().term(), "term fell (R2)", hardState.term());
    Check.that(installed.term() <= hardState.term(), "entry above the term (R6)", installed.term());
    failed = true;
    background.execute(history::close);
    List<Segment> old = List.copyOf(segments);
    Segment first = current().restart(config.segmentIds().getAsLong(), tail, installed, hardState);
    try {
      if (marked) {
        CleanMark.remove(store);
        marked = false;
      }
      begin(first, true);
      segments.subList(0, old.size()).clear();
      deleteAll(old, first);
    } catch (IOException e) {
      throw LogException.io(current().name(), "restarting after " + installed, e);
    }
    failed = false;
  }

  /**
   * Deletes the segments of the old log. Those with names that the new log will use are deleted
   * before this returns, the others in the background.
   */
  private void deleteAll(List<Segment> old, Segment beginning) throws IOException {
    boolean deleted = false;
    for (Segment segment : old) {
      if (segment.firstIndex() < beginning.firstIndex()) {
        preparer.delete(segment.name());
      } else if (segment.firstIndex() > beginning.firstIndex()) {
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
   * @param clean whether to leave the mark of a clean shutdown; it is left out after a failure
   */
  public void close(boolean clean) {
    preparer.close();
    background.execute(history::close);
    try {
      file.close();
      if (clean && !failed && !marked) {
        CleanMark.of(current(), tail).write(store);
      }
    } catch (IOException e) {
      throw LogException.io(current().name(), "closing", e);
    } finally {
      failed = true;
    }
  }

  /** The segment that is written to. */
  private Segment current() {
    return segments.get(segments.size() - 1);
  }

  private static long sizeOf(FileStore.File file, String name) {
    try {
      return file.size();
    } catch (IOException e) {
      throw LogException.io(name, "reading the size", e);
    }
  }

  private static long groupBytes(Append append) {
    long bytes = Records.GROUP_BYTES;
    for (Entry entry : append.entries()) {
      Check.that(entry.data().length <= Records.MAX_PAYLOAD_BYTES, "entry too long (S4)");
      bytes += Records.recordBytes(entry.data().length);
    }
    return bytes;
  }

  /** Encodes a group into the buffer; returns the state of the log after it. */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  private LogTail encode(Append append, long bytes) {
    if (buffer.capacity() < bytes) {
      buffer = ByteBuffer.allocateDirect(Math.toIntExact(Math.max(bytes, BUSY_BUFFER_BYTES)));
    }
    buffer.clear();
    HardState hardState = append.hardState() == null ? tail.hardState() : append.hardState();
    Check.that(hardState.term() >= tail.hardState().term(), "term fell (R2)", hardState.term());
    long number = tail.groupNumber() + 1;
    byte[] group = new byte[Records.GROUP_PAYLOAD_BYTES];
    ByteBuffer.wrap(group)
        .putLong(bytes)
        .putLong(tail.position())
        .putLong(hardState.vote())
        .putLong(append.commitIndex());
    Records.Encoder encoder = records.encoder(buffer, current().id(), tail.chain());
    encoder.add(Records.TYPE_GROUP, number, hardState.term(), group);
    EntryId last = tail.last();
    for (Entry entry : append.entries()) {
      if (entry == append.entries().get(0) && entry.index() <= last.index()) {
        // A new leader replaces entries that were never committed; see ReplacedTails.
        Check.that(
            entry.index() > tail.commitIndex(), "replaces a committed entry (R9)", entry.index());
      } else {
        Check.that(entry.index() == last.index() + 1, "gap in the log (R26)", entry.index());
        Check.that(entry.term() >= last.term(), "term fell along the log (R6)", entry.term());
      }
      Check.that(entry.term() <= hardState.term(), "entry above the term (R6)", entry.term());
      encoder.add(Records.type(entry.kind()), entry.index(), entry.term(), entry.data());
      last = EntryId.of(entry);
    }
    Check.that(buffer.position() == bytes, "group length (S4)", buffer.position(), bytes);
    buffer.flip();
    return new LogTail(
        tail.position() + bytes, encoder.chain(), number, last, hardState, append.commitIndex());
  }

  /** Continues in a new segment. */
  private void switchSegment() throws IOException {
    begin(current().next(config.segmentIds().getAsLong(), tail), false);
  }

  /**
   * Makes a segment the current one. Its header and name are durable before the first record (S7).
   */
  private void begin(Segment segment, boolean replaces) throws IOException {
    SegmentPreparer.Prepared prepared = preparer.take();
    // On a slow disk the prepared file may not be ready. An unfilled one is correct, only slower.
    String temporary =
        prepared == null ? "unfilled-" + segment.sequence() + ".tmp" : prepared.name();
    FileStore.File next = prepared == null ? store.create(temporary) : prepared.file();
    try {
      file.close(); // first, since Windows cannot replace an open file
      LogOpener.install(store, next, temporary, segment, replaces);
    } catch (IOException e) {
      next.close(); // the process may outlive this member
      throw e;
    }
    segments.add(segment);
    file = next;
    fileBytes = prepared == null ? config.segmentBytes() : next.size();
    tail = LogTail.startOf(segment);
    preparer.begin(segment.sequence() + 1);
  }
}
