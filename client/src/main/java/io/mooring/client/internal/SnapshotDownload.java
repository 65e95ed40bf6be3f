package io.mooring.client.internal;

import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes a snapshot to a temporary file, and renames that when it is whole. The stream's last
 * message is the SHA-256 of all before it. The file is written in a mailbox, and the stream waits
 * for each write.
 */
public final class SnapshotDownload implements Stream.Observer<SnapshotResponse> {

  private final Transport transport;
  private final Path file;
  private final Mailbox mailbox;
  private final MessageDigest digest;
  private final CompletableFuture<Long> result = new CompletableFuture<>();
  private final Stream<SnapshotRequest, SnapshotResponse> stream;
  private @Nullable Path temporary;
  private @Nullable FileChannel channel;
  private byte[] last = new byte[0];

  private interface Step {
    void run() throws IOException;
  }

  private SnapshotDownload(Transport transport, Path file) {
    this.transport = transport;
    this.file = file.toAbsolutePath();
    mailbox = transport.newMailbox();
    stream = new Stream<>(Rpc.SNAPSHOT, SnapshotRequest.getDefaultInstance(), this);
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }

  /** Returns a future for the size of the file. */
  public static CompletableFuture<Long> start(Transport transport, Path file, Duration timeout) {
    long timeoutNs = Settings.nanos("the timeout", timeout);
    SnapshotDownload download = new SnapshotDownload(transport, file);
    return transport.start(
        caller ->
            transport.loop.execute(() -> download.begin(timeoutNs, caller))
                ? download.result
                : CompletableFuture.failedFuture(Transport.closedError()));
  }

  private void begin(long timeoutNs, CompletableFuture<?> caller) {
    Runnable cancel =
        transport.loop.schedule(
            timeoutNs,
            () ->
                stream.fail(
                    new MooringException(Reason.UNAVAILABLE, "the download has timed out")));
    var unused = result.whenComplete((size, error) -> cancel.run());
    transport.submit(stream);
    var unusedCancel =
        caller.whenComplete((size, error) -> perform(() -> fail(Transport.cancelledError())));
  }

  @Override
  public void onMessage(SnapshotResponse chunk) {
    stream.pause();
    perform(
        () -> {
          digest.update(last);
          last = chunk.getBlob().toByteArray();
          FileChannel out = open();
          for (ByteBuffer bytes = ByteBuffer.wrap(last); bytes.hasRemaining(); ) {
            out.write(bytes);
          }
          stream.resume();
        });
  }

  @Override
  public void onEnd(@Nullable MooringException error) {
    perform(
        () -> {
          if (error != null) {
            throw error;
          }
          if (!MessageDigest.isEqual(digest.digest(), last)) {
            throw new MooringException(Reason.UNAVAILABLE, "the snapshot's checksum is wrong");
          }
          long size;
          try (FileChannel out = open()) {
            out.force(true);
            size = out.size();
          }
          Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
          syncDirectory();
          result.complete(size);
        });
  }

  private FileChannel open() throws IOException {
    if (channel == null) {
      temporary = Files.createTempFile(file.getParent(), ".snapshot", ".part");
      channel = FileChannel.open(temporary, StandardOpenOption.WRITE);
    }
    return channel;
  }

  private void syncDirectory() throws IOException {
    // Windows cannot open a directory.
    if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      try (FileChannel directory = FileChannel.open(file.getParent())) {
        directory.force(true);
      }
    }
  }

  private void perform(Step step) {
    mailbox.execute(
        () -> {
          try {
            if (!result.isDone()) {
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
    stream.cancel();
    try {
      if (channel != null) {
        channel.close();
      }
      if (temporary != null) {
        Files.deleteIfExists(temporary);
      }
    } catch (IOException e) {
      error.addSuppressed(e);
    }
    result.completeExceptionally(error);
  }
}
