package io.mooring.cli.snapshot;

import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.base.StartException;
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
 * Stores a snapshot of a running member of Mooring or etcd. The client's {@link SnapshotDownload}
 * writes the file; this class shows the progress, and gives up a member that is silent.
 */
final class BackupSave implements SnapshotDownload.Progress {

  /** Notes that the member prepares the snapshot, within one period of allowed silence. */
  private static final int NOTES = 12;

  private static final long PROGRESS_NS = TimeUnit.SECONDS.toNanos(1);
  private static final int MIB = 1 << 20;

  /** How the command waits for a sign of life. A test lets the time pass at once. */
  interface Wait {
    Wait REAL = (activity, timeoutNs) -> activity.tryAcquire(timeoutNs, TimeUnit.NANOSECONDS);

    /** Returns whether it has got a permit before the timeout. */
    boolean tryAcquire(Semaphore activity, long timeoutNs) throws InterruptedException;
  }

  private final Path file;
  private final RemoteCluster connection;
  private final PrintStream err;
  private final Duration silence;
  private final Wait wait;
  private final LongConsumer makeRoom;
  private final SnapshotDownload download;

  /** Gets a permit for each message, and for the end. */
  private final Semaphore activity = new Semaphore(0);

  private volatile boolean receiving;
  private long shownNs = System.nanoTime();

  private BackupSave(
      Path file,
      RemoteCluster connection,
      PrintStream err,
      Duration silence,
      Wait wait,
      LongConsumer makeRoom) {
    this.makeRoom = makeRoom;
    this.file = file;
    this.connection = connection;
    this.err = err;
    this.silence = silence;
    this.wait = wait;
    download = new SnapshotDownload(connection.transport(), file, this);
  }

  /**
   * Saves a snapshot.
   *
   * @param file an absolute path
   * @param err takes the progress
   * @param silence how long the member may pause once it has begun to send
   * @param makeRoom gets the size in bytes before anything is written, on another thread
   * @throws StartException when there is no complete snapshot; no file is left behind
   */
  static void run(
      Path file,
      RemoteCluster connection,
      PrintStream out,
      PrintStream err,
      Duration silence,
      Wait wait,
      LongConsumer makeRoom) {
    if (file.getParent() == null || Files.isDirectory(file)) {
      throw new StartException("snapshot save: " + file + " is a directory");
    }
    if (!Files.isDirectory(file.getParent())) {
      throw new StartException("snapshot save: " + file.getParent() + ": no such directory");
    }
    // Nothing limits the time until the first message, because the member may read a large store
    // for many minutes. Other calls show whether there is a member at all, and still is.
    connection.await(connection.client().cluster().status());
    BackupSave save = new BackupSave(file, connection, err, silence, wait, makeRoom);
    Thread interrupted = new Thread(save::removePart, "remove-part");
    Runtime.getRuntime().addShutdownHook(interrupted);
    try {
      out.printf(Locale.ROOT, "saved %s: %.1f MiB%n", file, save.store() / (double) MIB);
    } finally {
      save.removePart();
      removeHook(interrupted);
    }
  }

  private static void removeHook(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The hook runs already.
    }
  }

  private void removePart() {
    download.cancel().join();
  }

  /** Returns the size of the file. */
  private long store() {
    CompletableFuture<Long> size = download.start();
    var unused = size.whenComplete((bytes, error) -> activity.release());
    try {
      while (!size.isDone()) {
        awaitActivity();
      }
      return size.get();
    } catch (ExecutionException e) {
      throw new StartException("snapshot save: " + explain(e.getCause()));
    } catch (InterruptedException e) {
      throw new StartException("interrupted");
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
    if (System.nanoTime() - shownNs >= PROGRESS_NS) {
      shownNs = System.nanoTime();
      err.printf("%s of %s MiB%n", fileBytes / MIB, (fileBytes + remainingBytes) / MIB);
    }
  }

  private void awaitActivity() throws InterruptedException {
    // Read before the wait: a first message at its very end must not count as the last one.
    boolean preparing = !receiving;
    long sliceNs = silence.toNanos() / NOTES;
    for (int waited = 1; !wait.tryAcquire(activity, sliceNs) && !download.isWriting(); waited++) {
      if (waited % NOTES == 0 && !(preparing && responds())) {
        throw new StartException(
            "snapshot save: received no data from the member for " + silence.toSeconds() + " s");
      }
      if (preparing) {
        err.println("waiting for the member to prepare the backup");
      }
    }
  }

  /** Whether the member answers another call, be it with a refusal. */
  private boolean responds() {
    try {
      BlockingClient.await(
          connection
              .transport()
              .call(Call.of(Rpc.STATUS, StatusRequest.getDefaultInstance()).timeout(silence)));
      return true;
    } catch (MooringException e) {
      return e.reason() != MooringException.Reason.UNAVAILABLE;
    }
  }

  private String explain(@Nullable Throwable failure) {
    if (failure instanceof StartException e) {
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
