package io.mooring.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.mooring.api.os.FileModes;
import io.mooring.api.util.Threads;
import io.mooring.base.IoReason;
import io.mooring.base.MemoryAccount;
import io.mooring.base.StartupException;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends lines to the audit log on a dedicated thread. Any thread may add a line without blocking:
 * a line that does not fit in the queue, or cannot be written, is dropped and counted. The next
 * successful write includes a line that reports how many were dropped.
 *
 * <p>The file is reopened for each batch, so logrotate may rename, delete or truncate it at any
 * time without sending a signal.
 */
public final class AuditFile implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(AuditFile.class);

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private static final int MAX_BATCH_BYTES = 256 << 10;

  /**
   * How long lines accumulate before a write, so that a busy member does not open the file for each
   * one.
   */
  private static final long BATCH_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Interval between attempts to report dropped lines while no new lines arrive. */
  private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);

  /** Bounds {@link #close}, so that a hung disk cannot block shutdown. */
  private static final long CLOSE_TIMEOUT_MS = 5000;

  private final Path path;
  private final LongSupplier unixMillis;
  private final Thread writer;
  private final Queue<byte[]> queue = new ConcurrentLinkedQueue<>();
  private final MemoryAccount memory;
  private final AtomicLong written = new AtomicLong();
  private final AtomicLong dropped = new AtomicLong();
  private volatile boolean closing;

  // Confined to the writer thread.
  private long reportedDrops;
  private boolean failing;

  /** Whether the file may end with a partial line, for example after a crash. */
  private boolean mayEndWithPartialLine = true;

  /** Does not start the writer thread. Lines stay in the queue until {@link #start}. */
  AuditFile(Path path, MemoryAccount memory, LongSupplier unixMillis, String threadName) {
    this.path = path;
    this.memory = memory;
    this.unixMillis = unixMillis;
    this.writer = Threads.daemon(threadName, this::writeUntilClosed);
  }

  /**
   * Creates the file if it is missing, and starts the writer thread.
   *
   * @throws StartupException if the file cannot be opened
   */
  public static AuditFile open(
      Path path, MemoryAccount memory, LongSupplier unixMillis, String threadName) {
    AuditFile file = new AuditFile(path, memory, unixMillis, threadName);
    try {
      file.openChannel().close();
    } catch (IOException e) {
      throw new StartupException(openFailureMessage(path, IoReason.of(e)));
    }
    file.start();
    return file;
  }

  /** Returns the startup error message for an audit log that cannot be opened. */
  public static String openFailureMessage(Path path, String reason) {
    return "audit-log: cannot append to %s (%s); its directory must exist and be writable"
        .formatted(path, reason);
  }

  void start() {
    writer.start();
  }

  /** Returns a new line that contains only the current time. */
  JsonObject newLine() {
    return new JsonObject().put("time", TIME.format(Instant.ofEpochMilli(unixMillis.getAsLong())));
  }

  /** Queues a line, or drops it if the queue is full. */
  void add(JsonObject line) {
    byte[] bytes = encode(line);
    // Only one free byte is required, so the last line accepted may exceed the limit.
    if (!memory.requestCapacity(1)) {
      dropped.incrementAndGet();
      return;
    }
    boolean wasEmpty = memory.acquire(bytes.length) == bytes.length;
    queue.add(bytes);
    if (wasEmpty) {
      LockSupport.unpark(writer);
    }
  }

  /** Returns the number of audit entries written. */
  public long writtenLines() {
    return written.get();
  }

  /** Returns the number of audit entries dropped. */
  public long droppedLines() {
    return dropped.get();
  }

  /** Flushes the queued lines and stops the writer thread. */
  @Override
  public void close() {
    closing = true;
    LockSupport.unpark(writer);
    try {
      writer.join(CLOSE_TIMEOUT_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (writer.isAlive()) {
      LOG.warn("timed out writing the last entries to audit log {}", path);
    }
  }

  private void writeUntilClosed() {
    while (!closing) {
      if (memory.usedBytes() > 0) {
        LockSupport.parkNanos(BATCH_DELAY_NS);
      } else if (dropped.get() > reportedDrops) {
        LockSupport.parkNanos(RETRY_NS);
      } else {
        LockSupport.park();
        continue;
      }
      writeQueued();
    }
    writeQueued();
  }

  private void writeQueued() {
    do {
      writeBatch();
    } while (!queue.isEmpty());
  }

  private void writeBatch() {
    ByteArrayOutputStream batch = new ByteArrayOutputStream();
    long unreportedDrops = dropped.get() - reportedDrops;
    if (unreportedDrops > 0) {
      batch.writeBytes(encode(newLine().put("dropped", unreportedDrops)));
    }
    int lineCount = 0;
    while (batch.size() < MAX_BATCH_BYTES && !queue.isEmpty()) {
      byte[] line = queue.remove();
      memory.release(line.length);
      batch.writeBytes(line);
      lineCount++;
    }
    if (batch.size() == 0) {
      return;
    }
    try {
      append(batch.toByteArray());
    } catch (IOException e) {
      dropped.addAndGet(lineCount);
      if (!failing) {
        LOG.error("cannot write to audit log {}; dropping entries: {}", path, e.toString());
      }
      failing = true;
      return;
    }
    written.addAndGet(lineCount);
    reportedDrops += unreportedDrops;
    if (failing) {
      LOG.info("resumed writing to audit log {}; {} entries were dropped", path, unreportedDrops);
    }
    failing = false;
  }

  /**
   * Appends all of the lines or none. A partial write, as on a full disk, would leave invalid JSON.
   */
  private void append(byte[] lines) throws IOException {
    try (FileChannel file = openChannel()) {
      long sizeBefore = file.size();
      try {
        if (mayEndWithPartialLine && sizeBefore > 0 && lastByte(sizeBefore) != '\n') {
          writeFully(file, new byte[] {'\n'});
        }
        writeFully(file, lines);
        mayEndWithPartialLine = false;
      } catch (IOException e) {
        mayEndWithPartialLine = true;
        if (file.size() > sizeBefore) {
          file.truncate(sizeBefore);
        }
        throw e;
      }
    }
  }

  private FileChannel openChannel() throws IOException {

    // Key and user names must not be world-readable.
    return FileChannel.open(path, Set.of(CREATE, WRITE, APPEND), FileModes.groupReadableFile());
  }

  private byte lastByte(long size) throws IOException {
    if (!Files.isReadable(path)) {
      return '\n'; // The file is write-only for this member.
    }
    try (FileChannel file = FileChannel.open(path)) {
      ByteBuffer last = ByteBuffer.allocate(1);
      return file.read(last, size - 1) == 1 ? last.get(0) : (byte) '\n';
    }
  }

  private static void writeFully(FileChannel file, byte[] bytes) throws IOException {
    ByteBuffer rest = ByteBuffer.wrap(bytes);
    while (rest.hasRemaining()) {
      file.write(rest);
    }
  }

  private static byte[] encode(JsonObject line) {
    return (line.encode() + "\n").getBytes(UTF_8);
  }
}
