package io.mooring.backup;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Limits;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.Loop;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A backup that is being streamed to a client as etcd's Maintenance.Snapshot messages.
 *
 * <p>The client sets the pace. While it downloads the file, compaction cannot remove the backup's
 * history, so the download has a time limit: {@link Limits#SNAPSHOT_SECONDS}, plus one second for
 * every {@link Limits#SNAPSHOT_RATE_BYTES} that the client has received. Confined to the call's
 * event loop.
 */
public final class OutgoingBackup implements AutoCloseable {

  /** The error for a client that exceeds the time limit. */
  public static final WireError TOO_SLOW =
      new TransportError(
          Code.DEADLINE_EXCEEDED, "mooring: the client is receiving the backup too slowly");

  private static final WireError STATE_REPLACED =
      new TransportError(
          Code.UNAVAILABLE,
          "mooring: this member installed a Raft snapshot during the backup; retry the backup");

  private static final long BASE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(Limits.SNAPSHOT_SECONDS);

  private final Loop loop;
  private final ReaderPool readers;
  private final BackupStream stream;
  private final Runnable onSent;
  private long deadlineNs;
  private Loop.@Nullable Timer timer;
  private boolean reading;
  private boolean closed;

  /**
   * Starts sending a prepared file.
   *
   * @param onSent runs once the last message has been read
   */
  OutgoingBackup(Loop loop, ReaderPool readers, BackupStream stream, Runnable onSent) {
    this.loop = loop;
    this.readers = readers;
    this.stream = stream;
    this.onSent = onSent;
    this.deadlineNs = loop.nowNs() + BASE_TIMEOUT_NS;
    stream.extendPin(deadlineNs);
  }

  /** Consecutive encoded response messages. */
  public record Batch(List<WireBuffer> messages, boolean last) {}

  /**
   * Sets the action to run if the client exceeds the time limit. It runs even if the client never
   * reads anything.
   */
  public void onTooSlow(Runnable action) {
    if (closed) {
      return; // the client disconnected while the backup was being prepared
    }
    long remainingNs = deadlineNs - loop.nowNs();
    if (remainingNs <= 0) {
      action.run();
    } else {
      timer = loop.timer(remainingNs, () -> onTooSlow(action));
    }
  }

  /** Reads the next batch. Only one read may be in progress, and none may follow the last batch. */
  public Future<Batch> next() {
    reading = true;
    return readers
        .submit(loop, stream::next, EtcdError.TOO_MANY_REQUESTS)
        .map(this::onBatchRead)
        .recover(cause -> Future.failedFuture(translateFailure(cause)))
        .onComplete(done -> {
          reading = false;
          if (closed) {
            closeStream();
          }
        });
  }

  /** Translates a compaction error into the reason why the backup's history is gone. */
  private Throwable translateFailure(Throwable cause) {
    if (EtcdException.is(cause, EtcdError.COMPACTED)) {
      return (loop.nowNs() - deadlineNs >= 0 ? TOO_SLOW : STATE_REPLACED).exception();
    }
    return cause;
  }

  private Batch onBatchRead(Batch batch) {
    for (WireBuffer message : batch.messages()) {
      deadlineNs += TimeUnit.SECONDS.toNanos(message.size()) / Limits.SNAPSHOT_RATE_BYTES;
    }
    stream.extendPin(deadlineNs);
    if (batch.last()) {
      onSent.run();
    }
    return batch;
  }

  /** Releases all resources. Idempotent. */
  @Override
  public void close() {
    if (!closed) {
      closed = true;
      if (timer != null) {
        timer.cancel();
      }
      if (!reading) {
        closeStream();
      }
    }
  }

  private void closeStream() {
    StoreScans.close(loop, readers, stream::close);
  }
}
