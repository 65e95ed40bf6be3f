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
 * Sorts records by revision in bounded memory. What does not fit into memory goes to a temporary
 * file, in runs that are sorted already. A {@link Cursor} merges them, as often as it is needed.
 *
 * <pre>
 *   record   | main revision 8 | sub 4 | length of the body 4 | body |
 * </pre>
 *
 * <p>The file has no name once it is open, so a crash leaves nothing behind. One thread at a time.
 */
public final class RevisionSorter implements AutoCloseable {

  private static final int SUB_AT = Long.BYTES;
  private static final int LENGTH_AT = SUB_AT + Integer.BYTES;
  private static final int HEAD_BYTES = LENGTH_AT + Integer.BYTES;
  private static final int FIRST_BYTES = 64 << 10;
  private static final int LARGEST_BUFFER_BYTES = 256 << 10;
  private static final int SMALLEST_BUFFER_BYTES = 4 << 10;

  /** Free space that the temporary file leaves to the log and the engine on the same disk. */
  private static final long RESERVED_DISK_BYTES = 256L << 20;

  private final int memoryBytes;
  private final Path directory;
  private final long reservedDiskBytes;
  private final List<StoredRun> stored = new ArrayList<>();
  private @Nullable FileChannel file;
  private long fileBytes;

  // The records in memory, in the order of their arrival.
  private ByteBuffer memory = ByteBuffer.allocate(FIRST_BYTES);
  private int[] offsets = new int[1024];
  private int count;

  /** Whether {@link #offsets} are sorted; nothing may be added then. */
  private boolean sorted;

  /** A sorted part of the file. */
  private record StoredRun(long from, long to) {}

  /**
   * Creates an empty sorter.
   *
   * @param memoryBytes limit of the records in memory; a larger record is kept alone
   * @param directory for the temporary file, which most stores do not need
   */
  RevisionSorter(int memoryBytes, Path directory) {
    this(memoryBytes, directory, RESERVED_DISK_BYTES);
  }

  /** Creates a sorter whose file leaves so much of the disk free. */
  public RevisionSorter(int memoryBytes, Path directory, long reservedDiskBytes) {
    this.reservedDiskBytes = reservedDiskBytes;
    this.memoryBytes = memoryBytes;
    this.directory = directory;
  }

  /**
   * Adds a record. Revisions must differ.
   *
   * @param body is copied; its position does not change
   * @throws io.mooring.api.error.EtcdException if the disk has too little space for the temporary
   *     file
   */
  public void add(long main, int sub, ByteBuffer body) {
    Check.that(!sorted, "a record after the sort");
    int recordBytes = HEAD_BYTES + body.remaining();
    if (count > 0 && memory.position() + (long) recordBytes > memoryBytes) {
      store();
    }
    if (memory.remaining() < recordBytes) {
      int enough = Math.max(memory.position() + recordBytes, 2 * memory.capacity());
      memory = ByteBuffer.allocate(enough).put(memory.flip());
    }
    if (count == offsets.length) {
      offsets = Arrays.copyOf(offsets, 2 * count);
    }
    offsets[count++] = memory.position();
    memory.putLong(main).putInt(sub).putInt(body.remaining());
    memory.put(memory.position(), body, body.position(), body.remaining());
    memory.position(memory.position() + body.remaining());
  }

  /** Returns a cursor over all records in the order of their revisions. Ends the adding. */
  public Cursor cursor() {
    if (!sorted) {
      sorted = true;
      sort();
    }
    List<Run> runs = new ArrayList<>();
    runs.add(new MemoryRun());
    int bufferBytes = memoryBytes / (stored.size() + 1);
    bufferBytes = Math.max(SMALLEST_BUFFER_BYTES, Math.min(LARGEST_BUFFER_BYTES, bufferBytes));
    for (StoredRun run : stored) {
      runs.add(new FileRun(Check.present(file, "stored runs without a file"), run, bufferBytes));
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

  /** Moves the records from memory to the file, as a sorted run. */
  private void store() {
    sort();
    try {
      FileChannel to = openFile();
      long from = fileBytes;
      ByteBuffer buffer = ByteBuffer.allocate(LARGEST_BUFFER_BYTES);
      for (int i = 0; i < count; i++) {
        int recordBytes = HEAD_BYTES + memory.getInt(offsets[i] + LENGTH_AT);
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
      stored.add(new StoredRun(from, fileBytes));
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

  /** Sorts the offsets by merging ever longer parts: without an object for each record. */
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
      boolean first = b == right || (a < middle && isBefore(from[a], from[b]));
      to[at] = first ? from[a++] : from[b++];
    }
  }

  private boolean isBefore(int left, int right) {
    int byMain = Long.compare(memory.getLong(left), memory.getLong(right));
    return byMain != 0 ? byMain < 0 : memory.getInt(left + SUB_AT) < memory.getInt(right + SUB_AT);
  }

  /** Merges all runs. */
  public static final class Cursor {

    private final PriorityQueue<Run> runs =
        new PriorityQueue<>(Comparator.comparingLong(Run::main).thenComparingInt(Run::sub));

    /** The run of the current record. It is in no order, since it moves next. */
    private @Nullable Run current;

    /** Shared by all runs, so that many runs with large records do not fill the memory. */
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
      return at().main();
    }

    public int sub() {
      return at().sub();
    }

    /** The body of the current record, valid until the next call of {@link #next}. */
    public ByteBuffer body() {
      return at().body(this);
    }

    /** Returns the buffer for a body that is too large for the buffer of its run. */
    private ByteBuffer largeBody(int byteCount) {
      if (large.capacity() < byteCount) {
        large = ByteBuffer.allocate(byteCount);
      }
      return large.clear().limit(byteCount);
    }

    private Run at() {
      return Check.present(current, "no current record");
    }
  }

  /** One sorted run, positioned at a record whose head is in a buffer. */
  private abstract static class Run {
    final ByteBuffer bytes;
    int at;

    Run(ByteBuffer bytes) {
      this.bytes = bytes;
    }

    abstract boolean next();

    /** Returns the body of the record; a large one in the buffer of the cursor. */
    abstract ByteBuffer body(Cursor cursor);

    long main() {
      return bytes.getLong(at);
    }

    int sub() {
      return bytes.getInt(at + SUB_AT);
    }

    int bodyBytes() {
      return bytes.getInt(at + LENGTH_AT);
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
      at = offsets[position++];
      return true;
    }

    @Override
    ByteBuffer body(Cursor cursor) {
      return bytes.slice(at + HEAD_BYTES, bodyBytes());
    }
  }

  /** Reads a part of the file through a buffer that never grows. */
  private static final class FileRun extends Run {
    private final FileChannel file;
    private final StoredRun run;

    /** Where the content of the buffer begins in the file. */
    private long bufferFrom;

    /** Where the next record begins in the file. */
    private long nextFrom;

    FileRun(FileChannel file, StoredRun run, int bufferBytes) {
      super(ByteBuffer.allocate(bufferBytes).flip());
      this.file = file;
      this.run = run;
      this.bufferFrom = run.from;
      this.nextFrom = run.from;
    }

    @Override
    boolean next() {
      if (nextFrom == run.to) {
        return false;
      }
      if (nextFrom + HEAD_BYTES > bufferFrom + bytes.limit()) {
        fill(nextFrom);
      }
      at = (int) (nextFrom - bufferFrom);
      nextFrom += HEAD_BYTES + bodyBytes();
      return true;
    }

    @Override
    ByteBuffer body(Cursor cursor) {
      int byteCount = bodyBytes();
      if (HEAD_BYTES + byteCount > bytes.capacity()) {
        ByteBuffer body = cursor.largeBody(byteCount);
        read(body, nextFrom - byteCount);
        return body;
      }
      if (nextFrom > bufferFrom + bytes.limit()) {
        fill(bufferFrom + at);
        at = 0;
      }
      return bytes.slice(at + HEAD_BYTES, byteCount);
    }

    private void fill(long from) {
      bytes.clear().limit((int) Math.min(bytes.capacity(), run.to - from));
      read(bytes, from);
      bufferFrom = from;
    }

    /** Fills a buffer, and prepares it for reading. */
    private void read(ByteBuffer to, long from) {
      try {
        while (to.hasRemaining()) {
          int count = file.read(to, from + to.position());
          Check.that(count > 0, "the temporary file of a sort is too short", from);
        }
      } catch (IOException e) {
        throw new UncheckedIOException("a temporary file of a sort", e);
      }
      to.flip();
    }
  }
}
