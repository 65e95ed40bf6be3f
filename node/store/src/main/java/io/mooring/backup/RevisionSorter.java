package io.mooring.backup;

import io.mooring.api.error.MooringError;
import io.mooring.api.os.FileModes;
import io.mooring.base.Check;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An external merge sort of records by revision, in bounded memory. Records that do not fit in
 * memory spill to a temporary file as sorted runs. A {@link Cursor} merges the runs, and can be
 * opened any number of times.
 *
 * <pre>
 *   record   | main revision 8 | sub 4 | length of the body 4 | body |
 * </pre>
 *
 * <p>The file is unlinked as soon as it is opened, so a crash leaves nothing behind. Only one
 * thread may use a sorter at a time.
 */
public final class RevisionSorter implements AutoCloseable {

  private static final int SUB_OFFSET = Long.BYTES;
  private static final int LENGTH_OFFSET = SUB_OFFSET + Integer.BYTES;
  private static final int HEADER_BYTES = LENGTH_OFFSET + Integer.BYTES;
  private static final int INITIAL_BUFFER_BYTES = 64 << 10;
  private static final int MAX_BUFFER_BYTES = 256 << 10;
  private static final int MIN_BUFFER_BYTES = 4 << 10;

  /**
   * Disk space that the temporary file leaves free for the Raft log and the engine, which share the
   * disk.
   */
  private static final long RESERVED_DISK_BYTES = 256L << 20;

  private final int memoryBytes;
  private final Path directory;
  private final long reservedDiskBytes;
  private final List<SpilledRun> spilledRuns = new ArrayList<>();
  private @Nullable FileChannel file;
  private long fileBytes;

  // The in-memory records, in insertion order.
  private ByteBuffer memory = ByteBuffer.allocate(INITIAL_BUFFER_BYTES);
  private int[] offsets = new int[1024];
  private int count;

  /** Whether {@link #offsets} has been sorted, after which no records may be added. */
  private boolean sorted;

  /** The location of a sorted run in the file. */
  private record SpilledRun(long from, long to) {}

  /**
   * Creates an empty sorter.
   *
   * @param memoryBytes the limit for in-memory records. A single record may exceed it
   * @param directory where to create the temporary file, which most stores do not need
   */
  RevisionSorter(int memoryBytes, Path directory) {
    this(memoryBytes, directory, RESERVED_DISK_BYTES);
  }

  /** Creates a sorter whose temporary file leaves {@code reservedDiskBytes} of the disk free. */
  public RevisionSorter(int memoryBytes, Path directory, long reservedDiskBytes) {
    this.reservedDiskBytes = reservedDiskBytes;
    this.memoryBytes = memoryBytes;
    this.directory = directory;
  }

  /**
   * Adds a record, whose revision must be unique.
   *
   * @param body copied without changing its position
   * @throws io.mooring.api.error.EtcdException if there is not enough disk space for the temporary
   *     file
   */
  public void add(long main, int sub, ByteBuffer body) {
    Check.that(!sorted, "cannot add a record after sorting");
    int recordBytes = HEADER_BYTES + body.remaining();
    if (count > 0 && memory.position() + (long) recordBytes > memoryBytes) {
      spill();
    }
    if (memory.remaining() < recordBytes) {
      int newCapacity = Math.max(memory.position() + recordBytes, 2 * memory.capacity());
      memory = ByteBuffer.allocate(newCapacity).put(memory.flip());
    }
    if (count == offsets.length) {
      offsets = Arrays.copyOf(offsets, 2 * count);
    }
    offsets[count++] = memory.position();
    memory.putLong(main).putInt(sub).putInt(body.remaining());
    memory.put(memory.position(), body, body.position(), body.remaining());
    memory.position(memory.position() + body.remaining());
  }

  /** Returns a cursor over all records in revision order. No records may be added afterward. */
  public Cursor cursor() {
    if (!sorted) {
      sorted = true;
      sort();
    }
    List<Run> runs = new ArrayList<>();
    runs.add(new MemoryRun());
    int bufferBytes = memoryBytes / (spilledRuns.size() + 1);
    bufferBytes = Math.clamp(bufferBytes, MIN_BUFFER_BYTES, MAX_BUFFER_BYTES);
    for (SpilledRun run : spilledRuns) {
      runs.add(
          new FileRun(
              Check.present(file, "runs were spilled, but the temporary file is not open"),
              run,
              bufferBytes));
    }
    return new Cursor(runs);
  }

  @Override
  public void close() {
    if (file != null) {
      try {
        file.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Spills the in-memory records to the file as a sorted run. */
  private void spill() {
    sort();
    try {
      FileChannel to = openFile();
      long from = fileBytes;
      ByteBuffer buffer = ByteBuffer.allocate(MAX_BUFFER_BYTES);
      for (int i = 0; i < count; i++) {
        int recordBytes = HEADER_BYTES + memory.getInt(offsets[i] + LENGTH_OFFSET);
        if (buffer.remaining() < recordBytes) {
          write(to, buffer.flip());
          buffer.clear();
        }
        ByteBuffer record = memory.slice(offsets[i], recordBytes);
        if (recordBytes > buffer.capacity()) {
          write(to, record);
        } else {
          buffer.put(record);
        }
      }
      write(to, buffer.flip());
      spilledRuns.add(new SpilledRun(from, fileBytes));
    } catch (IOException e) {
      throw new UncheckedIOException("a temporary file in " + directory, e);
    }
    count = 0;
    memory.clear();
  }

  private FileChannel openFile() throws IOException {
    if (Files.getFileStore(directory).getUsableSpace() - memory.position() < reservedDiskBytes) {
      throw MooringError.TOO_LITTLE_SPACE
          .error(directory + " to sort the keys of the store")
          .exception();
    }
    FileChannel open = file;
    if (open == null) {
      open =
          FileChannel.open(
              directory.resolve("sort-" + UUID.randomUUID() + ".tmp"),
              Set.of(
                  StandardOpenOption.CREATE_NEW,
                  StandardOpenOption.READ,
                  StandardOpenOption.WRITE,
                  StandardOpenOption.DELETE_ON_CLOSE),
              FileModes.privateFile());
      file = open;
    }
    return open;
  }

  private void write(FileChannel to, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      fileBytes += to.write(bytes, fileBytes);
    }
  }

  /**
   * Sorts the offsets with a bottom-up merge sort, which avoids allocating an object per record.
   */
  private void sort() {
    int[] from = offsets;
    int[] to = new int[count];
    for (int width = 1; width < count; width *= 2) {
      for (int left = 0; left < count; left += 2 * width) {
        int middle = Math.min(left + width, count);
        merge(from, to, left, middle, Math.min(middle + width, count));
      }
      int[] merged = to;
      to = from;
      from = merged;
    }
    offsets = from;
  }

  private void merge(int[] from, int[] to, int left, int middle, int right) {
    int a = left;
    int b = middle;
    for (int at = left; at < right; at++) {
      boolean takeLeft = b == right || (a < middle && isBefore(from[a], from[b]));
      to[at] = takeLeft ? from[a++] : from[b++];
    }
  }

  private boolean isBefore(int left, int right) {
    int byMain = Long.compare(memory.getLong(left), memory.getLong(right));
    return byMain != 0
        ? byMain < 0
        : memory.getInt(left + SUB_OFFSET) < memory.getInt(right + SUB_OFFSET);
  }

  /** Merges all runs. */
  public static final class Cursor {

    private final PriorityQueue<Run> runs =
        new PriorityQueue<>(Comparator.comparingLong(Run::main).thenComparingInt(Run::sub));

    /**
     * The run that contains the current record. It is kept out of the priority queue, because it is
     * the next to advance.
     */
    private @Nullable Run current;

    /**
     * The buffer for oversized records. All runs share it, so that many runs with large records
     * cannot exhaust the heap.
     */
    private ByteBuffer large = ByteBuffer.allocate(0);

    private Cursor(List<Run> all) {
      for (Run run : all) {
        if (run.next()) {
          runs.add(run);
        }
      }
    }

    /** Moves to the next record; returns false at the end. */
    public boolean next() {
      Run last = current;
      if (last != null && last.next()) {
        if (runs.isEmpty()) {
          return true;
        }
        runs.add(last);
      }
      current = runs.poll();
      return current != null;
    }

    public long main() {
      return currentRun().main();
    }

    public int sub() {
      return currentRun().sub();
    }

    /** Returns the current record's body, which is valid until the next call to {@link #next}. */
    public ByteBuffer body() {
      return currentRun().body(this);
    }

    /** Returns the shared buffer, sized for a body that does not fit in its run's buffer. */
    private ByteBuffer largeBody(int byteCount) {
      if (large.capacity() < byteCount) {
        large = ByteBuffer.allocate(byteCount);
      }
      return large.clear().limit(byteCount);
    }

    private Run currentRun() {
      return Check.present(current, "no current record");
    }
  }

  /** A sorted run, positioned at a record whose header is in the buffer. */
  private abstract static class Run {
    final ByteBuffer bytes;
    int recordOffset;

    Run(ByteBuffer bytes) {
      this.bytes = bytes;
    }

    abstract boolean next();

    /** Returns the record's body. An oversized body is read into the cursor's shared buffer. */
    abstract ByteBuffer body(Cursor cursor);

    long main() {
      return bytes.getLong(recordOffset);
    }

    int sub() {
      return bytes.getInt(recordOffset + SUB_OFFSET);
    }

    int bodyBytes() {
      return bytes.getInt(recordOffset + LENGTH_OFFSET);
    }
  }

  private final class MemoryRun extends Run {
    private int position;

    MemoryRun() {
      super(memory.duplicate().clear());
    }

    @Override
    boolean next() {
      if (position == count) {
        return false;
      }
      recordOffset = offsets[position++];
      return true;
    }

    @Override
    ByteBuffer body(Cursor cursor) {
      return bytes.slice(recordOffset + HEADER_BYTES, bodyBytes());
    }
  }

  /** Reads a run from the file through a fixed-size buffer. */
  private static final class FileRun extends Run {
    private final FileChannel file;
    private final SpilledRun run;

    /** The file offset of the buffer's first byte. */
    private long bufferOffset;

    /** The file offset of the next record. */
    private long nextRecordOffset;

    FileRun(FileChannel file, SpilledRun run, int bufferBytes) {
      super(ByteBuffer.allocate(bufferBytes).flip());
      this.file = file;
      this.run = run;
      this.bufferOffset = run.from;
      this.nextRecordOffset = run.from;
    }

    @Override
    boolean next() {
      if (nextRecordOffset == run.to) {
        return false;
      }
      if (nextRecordOffset + HEADER_BYTES > bufferOffset + bytes.limit()) {
        fill(nextRecordOffset);
      }
      recordOffset = (int) (nextRecordOffset - bufferOffset);
      nextRecordOffset += HEADER_BYTES + bodyBytes();
      return true;
    }

    @Override
    ByteBuffer body(Cursor cursor) {
      int byteCount = bodyBytes();
      if (HEADER_BYTES + byteCount > bytes.capacity()) {
        ByteBuffer body = cursor.largeBody(byteCount);
        read(body, nextRecordOffset - byteCount);
        return body;
      }
      if (nextRecordOffset > bufferOffset + bytes.limit()) {
        fill(bufferOffset + recordOffset);
        recordOffset = 0;
      }
      return bytes.slice(recordOffset + HEADER_BYTES, byteCount);
    }

    private void fill(long from) {
      bytes.clear().limit((int) Math.min(bytes.capacity(), run.to - from));
      read(bytes, from);
      bufferOffset = from;
    }

    /** Fills a buffer from the file, and flips it. */
    private void read(ByteBuffer to, long from) {
      try {
        while (to.hasRemaining()) {
          int count = file.read(to, from + to.position());
          Check.that(count > 0, "the temporary sort file is truncated", from);
        }
      } catch (IOException e) {
        throw new UncheckedIOException("a temporary file of a sort", e);
      }
      to.flip();
    }
  }
}
