package io.mooring.member;

import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DirectoryFile;
import io.mooring.membership.CopyDecision.Location;
import io.mooring.membership.ForceDecision.PreviousStart;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a running member's {@link DirectoryFile} up to date. A failed write, for example on a full
 * disk, is retried and does not stop the member. Thread-safe, and nonblocking unless a method says
 * otherwise.
 */
final class DirectoryFileWriter {

  private static final Logger LOG = LoggerFactory.getLogger(DirectoryFileWriter.class);

  private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(10);

  private final DataDirectory directory;
  private final Loop filesLoop;
  private final CoalescingTask retry;

  /** Updated on the log-files thread. */
  private volatile DirectoryFile current;

  // Confined to the log-files thread.
  private DirectoryFile written;

  /**
   * Starts with the file as it is on disk.
   *
   * @param filesLoop a thread that may block
   */
  DirectoryFileWriter(DataDirectory directory, DirectoryFile stored, Loop filesLoop) {
    this.directory = directory;
    this.filesLoop = filesLoop;
    this.retry = CoalescingTask.after(filesLoop, RETRY_NS, this::write);
    this.current = stored;
    this.written = current;
  }

  DirectoryFile file() {
    return current;
  }

  /**
   * Records a startup that has passed its checks. Must be called before any other update. Blocks.
   *
   * @param forced whether this startup forced a single-member cluster, which makes the member a
   *     voter
   * @throws IOException if the write fails while force-new-cluster is set, because the next startup
   *     must know that the flag was already set. Other failed writes are retried
   */
  void recordStartup(Location location, boolean forceNewClusterSet, boolean forced)
      throws IOException {
    DirectoryFile before = forced ? current.withJoinCompleted() : current;
    current = before.withStartup(location, PreviousStart.of(forceNewClusterSet));
    if (forceNewClusterSet && !current.equals(written)) {
      directory.store(current);
      written = current;
    }
    filesLoop.execute(this::write);
  }

  /** See {@link DirectoryFile#rejectedAsCopy}. */
  void markRejectedAsCopy() {
    filesLoop.execute(() -> {
      current = current.withRejectedAsCopy();
      write();
    });
  }

  DirectoryIds ids() {
    return current.ids();
  }

  void store(DirectoryIds ids) {
    filesLoop.execute(() -> {
      current = current.withIds(ids);
      write();
    });
  }

  /** See {@link DirectoryFile#joining}. */
  boolean isJoining() {
    return current.joining();
  }

  /** Records that the member may now vote. The future fails if that is not yet on disk. */
  Future<Void> endJoining(Loop caller) {
    Promise<Void> stored = caller.promise();
    filesLoop.execute(() -> {
      current = current.withJoinCompleted();
      write();
      if (written.joining()) {
        stored.fail("cannot write to the data directory");
      } else {
        stored.complete();
      }
    });
    return stored.future();
  }

  /** Completes when all earlier updates have been written or have failed once. */
  Future<Void> flush(Loop caller) {
    Promise<Void> flushed = caller.promise();
    filesLoop.execute(flushed::complete);
    return flushed.future();
  }

  private void write() {
    if (retry.isScheduled() || current.equals(written)) {
      return;
    }
    try {
      directory.store(current);
      written = current;
    } catch (IOException e) {
      LOG.warn(
          "data-dir: {}: failed to save the data directory IDs: {}",
          directory.root(),
          e.getMessage());
      retry.schedule();
    }
  }
}
