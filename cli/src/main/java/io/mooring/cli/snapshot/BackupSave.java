package io.mooring.cli.snapshot;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.base.OwnerOnly;
import io.mooring.base.StartException;
import io.mooring.client.BlockingClient;
import io.mooring.client.MooringException;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.Stream;
import io.mooring.member.bootstrap.RemoteCluster;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Stores a snapshot of a running member of Mooring or etcd.
 *
 * <p>The file gets its name when it is complete, has the right digest and is on the disk. Until
 * then it has a name of its own that ends with {@code .part}. So a backup job never finds half a
 * snapshot, and two commands may save to the same file.
 */
final class BackupSave implements Stream.Observer<SnapshotResponse> {

  /** Messages of 32 KiB that may wait to be written. */
  private static final int AHEAD = 64;

  /** While the member prepares the snapshot, the user sees that so many times in that time. */
  private static final int NOTES = 12;

  private static final long PROGRESS_NS = TimeUnit.SECONDS.toNanos(1);
  private static final int MIB = 1 << 20;

  /** What the member has sent: a message, or the end with its reason. */
  private record Event(@Nullable SnapshotResponse message, @Nullable MooringException failure) {}

  private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final MessageDigest digest = newDigest();
  private final RemoteCluster connection;
  private final PrintStream err;
  private final Duration silence;
  private volatile @Nullable Stream<?, ?> stream;
  private long fileBytes;

  private BackupSave(RemoteCluster connection, PrintStream err, Duration silence) {
    this.connection = connection;
    this.err = err;
    this.silence = silence;
  }

  /**
   * Saves a snapshot.
   *
   * @param file an absolute path
   * @param err takes the progress
   * @param silence how long the member may pause once it has begun to send
   * @throws StartException when there is no complete snapshot; no file is left behind
   */
  static void run(
      Path file, RemoteCluster connection, PrintStream out, PrintStream err, Duration silence) {
    if (file.getParent() == null || Files.isDirectory(file)) {
      throw new StartException("snapshot save: " + file + " is a directory");
    }
    if (!Files.isDirectory(file.getParent())) {
      throw new StartException("snapshot save: " + file.getParent() + ": no such directory");
    }
    Path part = file.resolveSibling(file.getFileName() + "." + UUID.randomUUID() + ".part");
    Thread interrupted = new Thread(() -> deleteQuietly(part), "remove-part");
    Runtime.getRuntime().addShutdownHook(interrupted);
    try {
      BackupSave save = new BackupSave(connection, err, silence);
      save.store(save.request(), part);
      Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
      try (FileChannel directory = FileChannel.open(file.getParent())) {
        directory.force(true);
      }
      out.printf("saved %s: %.1f MiB%n", file, save.fileBytes / (double) MIB);
    } catch (IOException e) {
      throw new StartException(
          "snapshot save: " + file + ": " + e.getClass().getSimpleName() + " " + e.getMessage());
    } finally {
      deleteQuietly(part);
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

  private static void deleteQuietly(Path part) {
    try {
      Files.deleteIfExists(part);
    } catch (IOException e) {
      // The failure of the command itself is what the user needs to see.
    }
  }

  /**
   * Begins the call. The member's messages arrive in the queue, no more than fit.
   *
   * <p>Nothing limits the time until the first one, because the member may read a large store for
   * many minutes before. Other calls show whether there is a member at all, and still is.
   */
  private Stream<?, ?> request() {
    connection.await(connection.client().cluster().status());
    return connection.transport().stream(Rpc.SNAPSHOT, SnapshotRequest.getDefaultInstance(), this);
  }

  @Override
  public void onMessage(SnapshotResponse message) {
    events.add(new Event(message, null));
    Stream<?, ?> known = stream;
    if (known != null && events.size() >= AHEAD) {
      known.pause();
    }
  }

  @Override
  public void onEnd(@Nullable MooringException failure) {
    events.add(new Event(null, failure));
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

  /** Writes the file. The last message is the digest of all others. */
  private void store(Stream<?, ?> from, Path part) throws IOException {
    stream = from;
    try (FileChannel to =
        FileChannel.open(
            part,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            OwnerOnly.FILE)) {
      ByteString last = ByteString.EMPTY;
      long shownNs = System.nanoTime();
      for (SnapshotResponse message = next(); message != null; message = next()) {
        digest.update(last.asReadOnlyByteBuffer());
        last = message.getBlob();
        for (ByteBuffer bytes = last.asReadOnlyByteBuffer(); bytes.hasRemaining(); ) {
          fileBytes += to.write(bytes);
        }
        if (System.nanoTime() - shownNs >= PROGRESS_NS) {
          shownNs = System.nanoTime();
          long total = fileBytes + message.getRemainingBytes();
          err.printf("%d of %d MiB%n", fileBytes / MIB, total / MIB);
        }
        if (events.size() <= AHEAD / 2) {
          from.resume();
        }
      }
      if (!Arrays.equals(digest.digest(), last.toByteArray())) {
        throw new StartException("snapshot save: the snapshot arrived incomplete or damaged");
      }
      to.force(true);
    }
  }

  /** Waits for the next message; null at the end. */
  private @Nullable SnapshotResponse next() {
    try {
      Event event = null;
      for (int waited = 0; event == null; waited++) {
        boolean limit = waited > 0 && waited % NOTES == 0;
        if (limit && (fileBytes > 0 || !responds())) {
          throw new StartException(
              "snapshot save: the member has sent nothing for " + silence.toSeconds() + " s");
        }
        if (waited > 0 && fileBytes == 0) {
          err.println("the member prepares the snapshot");
        }
        event = events.poll(silence.toNanos() / NOTES, TimeUnit.NANOSECONDS);
      }
      if (event.failure != null) {
        throw new StartException(
            "snapshot save: " + connection.explain(event.failure).getMessage());
      }
      return event.message;
    } catch (InterruptedException e) {
      throw new StartException("interrupted");
    }
  }

  private static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every Java platform has SHA-256", e);
    }
  }
}
