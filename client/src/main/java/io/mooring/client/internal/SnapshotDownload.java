package io.mooring.client.internal;

import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.util.Digests;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.DigestException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Downloads a backup into a {@link PartFile}, doing the file I/O in a mailbox. The stream's last
 * message is the SHA-256 of everything before it.
 */
public final class SnapshotDownload implements StreamingCall.Observer<SnapshotResponse> {

  /** Called on a callback thread. Throwing an exception aborts the download. */
  public interface Progress {
    /** Reports the size of the backup, excluding its hash, before anything is written. */
    default void onSize(long bytes) {}

    /** Called after each message has been written. */
    void onWritten(long fileBytes, long remainingBytes);
  }

  private interface Step {
    void run() throws IOException;
  }

  /** The maximum number of 32 KiB messages that may be waiting to be written. */
  private static final int MAX_BACKLOG = 64;

  private final Transport transport;
  private final Path file;
  private final Progress progress;
  private final CallbackMailbox mailbox;
  private final MessageDigest digest;
  private final CompletableFuture<Long> result = new CompletableFuture<>();
  private final StreamingCall<SnapshotRequest, SnapshotResponse> stream;
  private final AtomicInteger backlog = new AtomicInteger();
  private @Nullable PartFile partFile;
  private byte[] lastBlob = new byte[0];
  private long fileBytes;
  private boolean discarded;

  /** Prepares a download with no time limit. */
  public SnapshotDownload(Transport transport, Path file, Progress progress) {
    this.transport = transport;
    this.file = file.toAbsolutePath();
    this.progress = progress;
    mailbox = transport.newMailbox();
    stream = new StreamingCall<>(Rpc.SNAPSHOT, SnapshotRequest.getDefaultInstance(), this);
    stream.bind(transport);
    digest = Digests.sha256();
  }

  /**
   * Downloads with a time limit. Returns the future for the application; canceling or completing it
   * stops the download.
   */
  public static CompletableFuture<Long> save(Transport transport, Path file, Duration timeout) {
    long timeoutNs = ClientSettings.nanos("the timeout", timeout);
    SnapshotDownload download = new SnapshotDownload(transport, file, (written, remaining) -> {});
    return transport.start(caller ->
        transport.loop.execute(() -> download.applyTimeout(timeoutNs, caller))
            ? download.start()
            : CompletableFuture.failedFuture(Transport.closedError()));
  }

  private void applyTimeout(long timeoutNs, CompletableFuture<?> caller) {
    Runnable cancelTimer =
        transport.loop.schedule(
            timeoutNs,
            () ->
                stream.fail(
                    new MooringException(Reason.UNAVAILABLE, "the backup download timed out")));
    var _ =
        caller.whenComplete((size, error) -> {
          cancelTimer.run();
          var _ = cancel();
        });
  }

  /**
   * Creates the temporary file and then requests the backup.
   *
   * @return a future for the file size. It fails with an {@link UncheckedIOException} or a {@link
   *     MooringException}. A checksum mismatch is a {@code MooringException} caused by a {@link
   *     DigestException}.
   */
  public CompletableFuture<Long> start() {
    perform(() -> {
      partFile = PartFile.create(file);
      if (!transport.loop.execute(() -> transport.submit(stream))) {
        throw Transport.closedError();
      }
    });
    return result;
  }

  /** Returns whether the download is waiting for the disk rather than for the member. */
  public boolean isWriting() {
    return backlog.get() > 0;
  }

  /**
   * Stops an unfinished download, whose future then never completes. The returned future completes
   * once the temporary file has been deleted.
   */
  public CompletableFuture<Void> cancel() {
    perform(this::discard);
    return mailbox.drained();
  }

  @Override
  public void onMessage(SnapshotResponse chunk) {
    if (backlog.incrementAndGet() >= MAX_BACKLOG) {
      stream.pause();
    }
    perform(() -> {
      digest.update(lastBlob);
      lastBlob = chunk.getBlob().toByteArray();
      if (fileBytes == 0) {
        progress.onSize(lastBlob.length + chunk.getRemainingBytes());
      }
      Objects.requireNonNull(partFile).append(lastBlob);
      fileBytes += lastBlob.length;
      progress.onWritten(fileBytes, chunk.getRemainingBytes());
      if (backlog.decrementAndGet() == MAX_BACKLOG / 2) {
        stream.resume();
      }
    });
  }

  @Override
  public void onEnd(@Nullable MooringException error) {
    backlog.incrementAndGet();
    perform(() -> {
      if (error != null) {
        throw error;
      }
      if (!MessageDigest.isEqual(digest.digest(), lastBlob)) {
        throw new MooringException(
            Reason.UNAVAILABLE, "backup checksum mismatch", new DigestException());
      }
      Objects.requireNonNull(partFile).complete();
      result.complete(fileBytes);
    });
  }

  private void perform(Step step) {
    mailbox.execute(() -> {
      try {
        if (!discarded && !result.isDone()) {
          step.run();
        }
      } catch (IOException e) {
        fail(new UncheckedIOException("cannot write " + file + ": " + e, e));
      } catch (RuntimeException e) {
        fail(e);
      }
    });
  }

  private void fail(RuntimeException error) {
    try {
      discard();
    } catch (IOException e) {
      error.addSuppressed(e);
    }
    result.completeExceptionally(error);
  }

  private void discard() throws IOException {
    discarded = true;
    stream.cancel();
    if (partFile != null) {
      partFile.discard();
    }
  }
}
