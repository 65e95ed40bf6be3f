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
 * Preallocates the next segment in the background by filling a file with zeros. An fsync is much
 * faster after overwriting zeros than after growing a file, because the file system has no blocks
 * to allocate. The file is written and synced in 1 MiB slices, so that the log's own fsyncs can run
 * in between.
 *
 * <p>Obsolete segments are deleted here as well, because freeing their blocks takes time.
 */
final class SegmentPreallocator {

  private static final Logger LOG = LoggerFactory.getLogger(SegmentPreallocator.class);
  private static final int SLICE_BYTES = 1 << 20;

  /**
   * The size of each write. Linux caches a file in folios (runs of pages) as large as the writes
   * that created them, and then processes the whole folio whenever a few of its bytes are written
   * and synced.
   */
  private static final int WRITE_BYTES = 64 << 10;

  /** Shared by all logs in the process. Each write uses a duplicate. */
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(WRITE_BYTES).asReadOnlyBuffer();

  /** Delay before retrying a failed deletion, or a preallocation that ran out of space. */
  static final long RETRY_DELAY_NS = 5_000_000_000L;

  private final FileStore store;
  private final Loop background;
  private final long segmentBytes;
  private final LogMeter meter;

  /** Hands a finished file, synced under a temporary name, to the log thread. */
  private final AtomicReference<@Nullable Preallocated> ready = new AtomicReference<>();

  /**
   * Set synchronously by {@link #close}, so that a log that was opened only for reading
   * preallocates nothing.
   */
  private volatile boolean closing;

  // Confined to the background loop.
  private final ArrayDeque<String> pendingDeletes = new ArrayDeque<>(); // oldest first

  private boolean retrying;
  private boolean closed;
  private FileStore.@Nullable File fileBeingFilled;

  /** A zero-filled temporary file. */
  record Preallocated(String name, FileStore.File file) {}

  SegmentPreallocator(FileStore store, Loop background, long segmentBytes, LogMeter meter) {
    this.store = store;
    this.background = background;
    this.segmentBytes = segmentBytes;
    this.meter = meter;
  }

  /**
   * Preallocates a file, unless one is in progress or ready. The log calls this on every segment
   * switch, which also retries a failed attempt. An attempt that ran out of space is additionally
   * retried after {@link #RETRY_DELAY_NS}.
   *
   * @param number part of the temporary file name; never reused
   */
  void preallocate(long number) {
    background.execute(() -> create("prepared-" + number + ".tmp"));
  }

  /**
   * Returns the preallocated file, or null if it is not ready, in which case a later segment switch
   * can take it.
   */
  @Nullable Preallocated take() {
    return ready.getAndSet(null);
  }

  /**
   * Queues a file for deletion. Files are deleted in order, and each deletion is made durable
   * before the next begins. A failed deletion is retried after {@link #RETRY_DELAY_NS}, and blocks
   * the later ones.
   */
  void delete(String name) {
    background.execute(() -> {
      pendingDeletes.add(name);
      if (pendingDeletes.size() == 1) {
        deleteNext();
      }
      meter.undeletedSegments = pendingDeletes.size();
    });
  }

  private void deleteNext() {
    while (!closed && !pendingDeletes.isEmpty()) {
      String name = pendingDeletes.element();
      try {
        store.delete(name);
      } catch (IOException e) {
        LOG.warn("Raft log {}: cannot delete the segment: {}", name, IoReason.of(e));
        background.timer(RETRY_DELAY_NS, this::deleteNext);
        return;
      }
      try {
        // Otherwise a crash could preserve an older segment but lose a newer one.
        store.syncDirectory();
      } catch (IOException e) {
        // A retried fsync could succeed without persisting anything (S2), so stop deleting.
        LOG.warn(
            "Raft log {}: no more segments will be deleted until the next restart: {}",
            name,
            IoReason.of(e));
        return;
      }
      pendingDeletes.remove();
      meter.undeletedSegments = pendingDeletes.size();
    }
  }

  /** Closes the preallocated file, which is deleted at the next startup. */
  void close() {
    closing = true;
    background.execute(() -> {
      closed = true;
      closeQuietly(fileBeingFilled);
      fileBeingFilled = null;
      Preallocated prepared = ready.getAndSet(null);
      closeQuietly(prepared == null ? null : prepared.file());
    });
  }

  private void create(String name) {
    if (closing || fileBeingFilled != null || ready.get() != null) {
      return;
    }
    if (store.freeBytes() < 2 * segmentBytes) {
      // Leave the remaining space to the engine. The log works without a preallocated file.
      retryLater(name);
      return;
    }
    try {
      fileBeingFilled = store.create(name);
      fill(name, fileBeingFilled, 0);
    } catch (IOException e) {
      onPreallocationFailed(name, e);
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
        fileBeingFilled = null;
        meter.diskFull = false;
        ready.set(new Preallocated(name, file));
      }
    } catch (IOException e) {
      onPreallocationFailed(name, e);
    }
  }

  /**
   * Handles a failed preallocation. A full disk is not fatal here, because the active segment still
   * has some space.
   */
  private void onPreallocationFailed(String name, IOException e) {
    LOG.warn("Raft log {}: cannot prepare the next segment: {}", name, e.getMessage());
    if (IoReason.isDiskFull(e)) {
      meter.diskFull = true;
      retryLater(name);
    }
    closeQuietly(fileBeingFilled);
    fileBeingFilled = null;
    try {
      store.delete(name);
    } catch (IOException ignored) {
      // Temporary files are deleted at the next startup.
    }
  }

  private void retryLater(String name) {
    if (!retrying) {
      retrying = true;
      background.timer(
          RETRY_DELAY_NS,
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
