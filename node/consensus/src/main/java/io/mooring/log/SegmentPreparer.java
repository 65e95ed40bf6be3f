package io.mooring.log;

import io.mooring.base.FileStore;
import io.mooring.base.IoReason;
import io.mooring.eventloop.Loop;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the next segment in the background: a file full of zeros. A sync is much faster when it
 * overwrites zeros than when it grows a file, because the file system need not allocate blocks. The
 * file is written and synced in slices of 1 MiB, so that syncs of the log can run between them. Old
 * segments are also deleted here, since freeing their blocks takes time.
 */
final class SegmentPreparer {

  private static final Logger LOG = LoggerFactory.getLogger(SegmentPreparer.class);
  private static final int SLICE_BYTES = 1 << 20;

  /**
   * The size of one write. Linux caches a file in folios as large as its writes, and visits the
   * whole folio for each later write and sync of a few bytes in it.
   */
  private static final int WRITE_BYTES = 64 << 10;

  /** Shared by the logs of a process; each write takes a duplicate. */
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(WRITE_BYTES).asReadOnlyBuffer();

  /** Pause after which a failed deletion is repeated, and a preparation that found no space. */
  static final long RETRY_NS = 5_000_000_000L;

  private final FileStore store;
  private final Loop background;
  private final long segmentBytes;
  private final LogMeter meter;

  /** Hands a finished file, synced under a temporary name, to the log thread. */
  private final AtomicReference<@Nullable Prepared> done = new AtomicReference<>();

  /** Set at once, so that a log that was opened only to be read prepares no file. */
  private volatile boolean closing;

  // Confined to the background loop.
  private final ArrayDeque<String> undeleted = new ArrayDeque<>(); // oldest first

  private boolean retrying;
  private boolean closed;
  private FileStore.@Nullable File filling;

  /** A file of zeros. */
  record Prepared(String name, FileStore.File file) {}

  SegmentPreparer(FileStore store, Loop background, long segmentBytes, LogMeter meter) {
    this.store = store;
    this.background = background;
    this.segmentBytes = segmentBytes;
    this.meter = meter;
  }

  /**
   * Prepares a file, unless one is in progress or ready. The log calls this whenever it switches
   * segments, so a failed attempt is retried then; one that found no space also after a pause.
   *
   * @param number part of the temporary name; never reused
   */
  void begin(long number) {
    background.execute(() -> create("prepared-" + number + ".tmp"));
  }

  /** Returns the prepared file, or null if it is not ready yet; a later switch can then take it. */
  @Nullable Prepared take() {
    return done.getAndSet(null);
  }

  /**
   * Deletes a file, and makes that durable before it deletes the next one, in the order of the
   * calls. A failed deletion is repeated after a pause, and the files behind it wait.
   */
  void delete(String name) {
    background.execute(
        () -> {
          undeleted.add(name);
          if (undeleted.size() == 1) {
            deleteNext();
          }
          meter.undeletedSegments = undeleted.size();
        });
  }

  private void deleteNext() {
    while (!closed && !undeleted.isEmpty()) {
      String name = undeleted.element();
      try {
        store.delete(name);
      } catch (IOException e) {
        LOG.warn("Raft log {}: cannot delete the segment: {}", name, IoReason.of(e));
        background.timer(RETRY_NS, this::deleteNext);
        return;
      }
      try {
        // Otherwise a crash could keep an older segment and lose a newer one.
        store.syncDirectory();
      } catch (IOException e) {
        // Another sync could succeed without a change on the disk (S2), so the rest stays.
        LOG.warn(
            "Raft log {}: no more segments will be deleted until the next restart: {}",
            name,
            IoReason.of(e));
        return;
      }
      undeleted.remove();
      meter.undeletedSegments = undeleted.size();
    }
  }

  /** Closes the prepared file; the next start deletes it. */
  void close() {
    closing = true;
    background.execute(
        () -> {
          closed = true;
          closeQuietly(filling);
          filling = null;
          Prepared prepared = done.getAndSet(null);
          closeQuietly(prepared == null ? null : prepared.file());
        });
  }

  private void create(String name) {
    if (closing || filling != null || done.get() != null) {
      return;
    }
    if (store.freeBytes() < 2 * segmentBytes) {
      // What is left is more useful to the engine: the log can do without a prepared file.
      retryLater(name);
      return;
    }
    try {
      filling = store.create(name);
      fill(name, filling, 0);
    } catch (IOException e) {
      failed(name, e);
    }
  }

  private void fill(String name, FileStore.File file, long from) {
    if (closed) {
      return;
    }
    try {
      long next = Math.min(from + SLICE_BYTES, segmentBytes);
      for (long at = from; at < next; at += WRITE_BYTES) {
        int bytes = (int) Math.min(WRITE_BYTES, next - at);
        FileStore.writeFully(file, ZEROS.duplicate().clear().limit(bytes), at);
      }
      file.sync();
      if (next < segmentBytes) {
        background.execute(() -> fill(name, file, next));
      } else {
        filling = null;
        meter.lacksSpace = false;
        done.set(new Prepared(name, file));
      }
    } catch (IOException e) {
      failed(name, e);
    }
  }

  /** A full disk is not fatal here: the current segment still has room for a while. */
  private void failed(String name, IOException e) {
    LOG.warn("Raft log {}: cannot prepare the next segment: {}", name, e.getMessage());
    if (IoReason.isFullDisk(e)) {
      meter.lacksSpace = true;
      retryLater(name);
    }
    closeQuietly(filling);
    filling = null;
    try {
      store.delete(name);
    } catch (IOException ignored) {
      // It is a temporary file; the next start deletes it.
    }
  }

  private void retryLater(String name) {
    if (!retrying) {
      retrying = true;
      background.timer(
          RETRY_NS,
          () -> {
            retrying = false;
            create(name);
          });
    }
  }

  private static void closeQuietly(FileStore.@Nullable File file) {
    if (file == null) {
      return;
    }
    try {
      file.close();
    } catch (IOException e) {
      LOG.warn("Raft log: failed to close a preallocated segment: {}", e.getMessage());
    }
  }
}
