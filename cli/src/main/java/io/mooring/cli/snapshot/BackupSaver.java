package io.mooring.cli.snapshot;

import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.base.StartupException;
import io.mooring.client.BlockingClient;
import io.mooring.client.MooringException;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.SnapshotDownload;
import io.mooring.member.bootstrap.RemoteCluster;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Saves a backup from a running Mooring or etcd member. The client's {@link SnapshotDownload}
 * writes the file. This class reports progress, and aborts if the member becomes unresponsive.
 */
final class BackupSaver implements SnapshotDownload.Progress {

  /**
   * How many "waiting" messages are printed per idle timeout while the member prepares the backup.
   */
  private static final int MESSAGES_PER_TIMEOUT = 12;

  private static final long PROGRESS_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
  private static final int MIB = 1 << 20;

  /** Waits for download activity. Tests substitute an implementation that skips the wait. */
  interface Wait {
    Wait REAL = (activity, timeoutNs) -> activity.tryAcquire(timeoutNs, TimeUnit.NANOSECONDS);

    /** Returns whether a permit was acquired before the timeout. */
    boolean tryAcquire(Semaphore activity, long timeoutNs) throws InterruptedException;
  }

  private final Path file;
  private final RemoteCluster connection;
  private final PrintStream err;
  private final Duration idleTimeout;
  private final Wait wait;
  private final LongConsumer makeRoom;
  private final SnapshotDownload download;

  /** Released for each received message, and when the download finishes. */
  private final Semaphore activity = new Semaphore(0);

  private volatile boolean receiving;
  private long lastProgressNs = System.nanoTime();

  private BackupSaver(
      Path file,
      RemoteCluster connection,
      PrintStream err,
      Duration idleTimeout,
      Wait wait,
      LongConsumer makeRoom) {
    this.makeRoom = makeRoom;
    this.file = file;
    this.connection = connection;
    this.err = err;
    this.idleTimeout = idleTimeout;
    this.wait = wait;
    download = new SnapshotDownload(connection.transport(), file, this);
  }

  /**
   * Saves a backup.
   *
   * @param file an absolute path
   * @param err receives progress messages
   * @param idleTimeout how long the member may stall once it has started sending
   * @param makeRoom called on another thread with the size in bytes, before anything is written
   * @throws StartupException if the backup cannot be completed; no file is left behind
   */
  static void run(
      Path file,
      RemoteCluster connection,
      PrintStream out,
      PrintStream err,
      Duration idleTimeout,
      Wait wait,
      LongConsumer makeRoom) {
    if (file.getParent() == null || Files.isDirectory(file)) {
      throw new StartupException("snapshot save: " + file + " is a directory");
    }
    if (!Files.isDirectory(file.getParent())) {
      throw new StartupException("snapshot save: " + file.getParent() + ": no such directory");
    }
    // The first message has no timeout, because the member may take many minutes to read a large
    // store. Instead, status calls check that the member is reachable, now and during the wait.
    connection.await(connection.client().cluster().status());
    BackupSaver saver = new BackupSaver(file, connection, err, idleTimeout, wait, makeRoom);
    Thread cleanupHook = new Thread(saver::removePartialFile, "remove-part");
    Runtime.getRuntime().addShutdownHook(cleanupHook);
    try {
      out.printf(Locale.ROOT, "saved %s: %.1f MiB%n", file, saver.awaitDownload() / (double) MIB);
    } finally {
      saver.removePartialFile();
      removeHook(cleanupHook);
    }
  }

  private static void removeHook(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The hook is already running.
    }
  }

  private void removePartialFile() {
    download.cancel().join();
  }

  /** Downloads the backup and returns its size in bytes. */
  private long awaitDownload() {
    CompletableFuture<Long> size = download.start();
    var _ = size.whenComplete((bytes, error) -> activity.release());
    try {
      while (!size.isDone()) {
        awaitActivity();
      }
      return size.get();
    } catch (ExecutionException e) {
      throw new StartupException("snapshot save: " + explain(e.getCause()));
    } catch (InterruptedException e) {
      throw new StartupException("interrupted");
    }
  }

  @Override
  public void onSize(long bytes) {
    makeRoom.accept(bytes);
  }

  @Override
  public void onWritten(long fileBytes, long remainingBytes) {
    receiving = true;
    activity.release();
    if (System.nanoTime() - lastProgressNs >= PROGRESS_INTERVAL_NS) {
      lastProgressNs = System.nanoTime();
      err.printf("%s of %s MiB%n", fileBytes / MIB, (fileBytes + remainingBytes) / MIB);
    }
  }

  private void awaitActivity() throws InterruptedException {
    // Read this before waiting. Otherwise a first message that arrives just as the wait ends would
    // look like a stalled download.
    boolean preparing = !receiving;
    long sliceNs = idleTimeout.toNanos() / MESSAGES_PER_TIMEOUT;
    for (int slicesWaited = 1;
        !wait.tryAcquire(activity, sliceNs) && !download.isWriting();
        slicesWaited++) {
      if (slicesWaited % MESSAGES_PER_TIMEOUT == 0 && !(preparing && isMemberResponsive())) {
        throw new StartupException(
            "snapshot save: received no data from the member for "
                + idleTimeout.toSeconds()
                + " s");
      }
      if (preparing) {
        err.println("waiting for the member to prepare the backup");
      }
    }
  }

  /** Returns whether the member responds to a status call, even if only with an error. */
  private boolean isMemberResponsive() {
    try {
      BlockingClient.await(
          connection
              .transport()
              .call(Call.of(Rpc.STATUS, StatusRequest.getDefaultInstance()).timeout(idleTimeout)));
      return true;
    } catch (MooringException e) {
      return e.reason() != MooringException.Reason.UNAVAILABLE;
    }
  }

  private String explain(@Nullable Throwable failure) {
    if (failure instanceof StartupException e) {
      return String.valueOf(e.getMessage());
    }
    if (failure instanceof UncheckedIOException e && e.getCause() != null) {
      return file
          + ": "
          + e.getCause().getClass().getSimpleName()
          + " "
          + e.getCause().getMessage();
    }
    if (failure instanceof MooringException e) {
      return e.getCause() instanceof DigestException
          ? "the downloaded backup is incomplete or corrupt"
          : String.valueOf(connection.explain(e).getMessage());
    }
    return String.valueOf(failure);
  }
}
