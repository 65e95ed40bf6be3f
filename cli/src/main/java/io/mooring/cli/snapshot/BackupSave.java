package io.mooring.cli.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.base.OwnerOnly;
import io.mooring.base.StartException;
import io.mooring.net.client.MemberConnection;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.grpc.client.GrpcClientResponse;
import io.vertx.grpc.common.GrpcStatus;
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
import java.util.Map;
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
final class BackupSave {

  /** Messages of 32 KiB that may wait to be written. */
  private static final int AHEAD = 64;

  /** While the member prepares the snapshot, the user sees that so many times in that time. */
  private static final int NOTES = 12;

  private static final long PROGRESS_NS = TimeUnit.SECONDS.toNanos(1);
  private static final int MIB = 1 << 20;

  /** What the member has sent: a message, or the end with its reason. */
  private record Event(@Nullable SnapshotResponse message, @Nullable String failure) {}

  private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final MessageDigest digest = newDigest();
  private final MemberConnection connection;
  private final PrintStream err;
  private final Duration silence;
  private long fileBytes;

  private BackupSave(MemberConnection connection, PrintStream err, Duration silence) {
    this.connection = connection;
    this.err = err;
    this.silence = silence;
  }

  /**
   * Saves a snapshot.
   *
   * @param file an absolute path
   * @param options of the connection
   * @param err takes the progress
   * @param silence how long the member may pause once it has begun to send
   * @throws StartException when there is no complete snapshot; no file is left behind
   */
  static void run(
      Path file, Map<String, String> options, PrintStream out, PrintStream err, Duration silence) {
    if (file.getParent() == null || Files.isDirectory(file)) {
      throw new StartException("snapshot save: " + file + " is a directory");
    }
    if (!Files.isDirectory(file.getParent())) {
      throw new StartException("snapshot save: " + file.getParent() + ": no such directory");
    }
    Path part = file.resolveSibling(file.getFileName() + "." + UUID.randomUUID() + ".part");
    Thread interrupted = new Thread(() -> deleteQuietly(part), "remove-part");
    Runtime.getRuntime().addShutdownHook(interrupted);
    try (MemberConnection connection = MemberConnection.open(options, Map.of())) {
      BackupSave save = new BackupSave(connection, err, silence);
      save.request();
      save.store(part);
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
  private void request() {
    connection.call(
        "Maintenance",
        "Status",
        StatusRequest.getDefaultInstance(),
        StatusResponse.getDefaultInstance());
    connection
        .client()
        .call(
            connection.target(),
            "Maintenance",
            "Snapshot",
            SnapshotRequest.getDefaultInstance(),
            SnapshotResponse.getDefaultInstance(),
            this::receive)
        .onFailure(cause -> events.add(new Event(null, MemberConnection.text(cause))));
  }

  private Future<Void> receive(GrpcClientResponse<Message, SnapshotResponse> response) {
    Context context = Vertx.currentContext();
    response.pause();
    response.handler(message -> events.add(new Event(message, null)));
    response.exceptionHandler(cause -> events.add(new Event(null, MemberConnection.text(cause))));
    response.endHandler(end -> events.add(new Event(null, reason(response))));
    more = () -> context.runOnContext(run -> response.fetch(1));
    response.fetch(AHEAD);
    return Future.succeededFuture();
  }

  /** Asks for one more message. */
  private Runnable more = () -> {};

  private static @Nullable String reason(GrpcClientResponse<?, ?> response) {
    GrpcStatus status = response.status();
    return status == null || status == GrpcStatus.OK
        ? null
        : status + " " + response.statusMessage();
  }

  /** Writes the file. The last message is the digest of all others. */
  private void store(Path part) throws IOException {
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
        more.run();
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
        if (limit && (fileBytes > 0 || !connection.responds(silence))) {
          throw new StartException(
              "snapshot save: the member has sent nothing for " + silence.toSeconds() + " s");
        }
        if (waited > 0 && fileBytes == 0) {
          err.println("the member prepares the snapshot");
        }
        event = events.poll(silence.toNanos() / NOTES, TimeUnit.NANOSECONDS);
      }
      if (event.failure != null) {
        throw new StartException("snapshot save: " + event.failure);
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
