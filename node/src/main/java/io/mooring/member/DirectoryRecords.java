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
 * Keeps the {@link DirectoryFile} of a running member up to date. A write that fails, as on a full
 * disk, does not stop the member, and is repeated. Any thread; never blocks.
 */
final class DirectoryRecords {

  private static final Logger LOG = LoggerFactory.getLogger(DirectoryRecords.class);

  private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(10);

  private final DataDirectory directory;
  private final Loop files;
  private final CoalescingTask retry;

  /** Changed on the thread for files. */
  private volatile DirectoryFile current;

  // Confined to the thread for files.
  private DirectoryFile written;

  /**
   * Reads the file, or creates it. Blocks.
   *
   * @param files a thread that may block
   */
  DirectoryRecords(DataDirectory directory, Loop files) throws IOException {
    this.directory = directory;
    this.files = files;
    this.retry = CoalescingTask.after(files, RETRY_NS, this::write);
    this.current = directory.directories();
    this.written = current;
  }

  DirectoryFile file() {
    return current;
  }

  /**
   * Records a start that has passed its checks, before any other change. Blocks.
   *
   * @param forced whether this start has made the member a cluster of one, and so a voter
   * @throws IOException only with force-new-cluster, which must not seem new to the next start
   */
  void started(Location location, boolean flagSet, boolean forced) throws IOException {
    DirectoryFile before = forced ? current.joined() : current;
    current = before.startedAt(location, PreviousStart.of(flagSet));
    if (flagSet && !current.equals(written)) {
      directory.store(current);
      written = current;
    }
    files.execute(this::write);
  }

  /** See {@link DirectoryFile#refusedAsCopy}. */
  void refusedAsCopy() {
    files.execute(
        () -> {
          current = current.refused();
          write();
        });
  }

  DirectoryIds ids() {
    return current.ids();
  }

  void store(DirectoryIds ids) {
    files.execute(
        () -> {
          current = current.withIds(ids);
          write();
        });
  }

  /** See {@link DirectoryFile#joining}. */
  boolean isJoining() {
    return current.joining();
  }

  /** Records that the member may vote from now on. Fails while that is not stored. */
  Future<Void> endJoining(Loop caller) {
    Promise<Void> stored = caller.promise();
    files.execute(
        () -> {
          current = current.joined();
          write();
          if (written.joining()) {
            stored.fail("cannot write to the data directory");
          } else {
            stored.complete();
          }
        });
    return stored.future();
  }

  /** Completes when all earlier changes are written, or have failed once. */
  Future<Void> flush(Loop caller) {
    Promise<Void> flushed = caller.promise();
    files.execute(flushed::complete);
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
