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
 * A snapshot that a client takes as the messages of etcd's Maintenance.Snapshot.
 *
 * <p>The client sets the pace. While it takes the file, the history of the snapshot cannot be
 * removed after a compaction, so its time is limited: to {@link Limits#SNAPSHOT_SECONDS}, and a
 * second more for each {@link Limits#SNAPSHOT_RATE_BYTES} that it has taken. Confined to the loop
 * of its call.
 */
public final class OutgoingDatabase implements AutoCloseable {

  /** Fails a call whose client is too slow. */
  public static final WireError TOO_SLOW =
      new TransportError(
          Code.DEADLINE_EXCEEDED, "mooring: the client is receiving the backup too slowly");

  private static final WireError STATE_REPLACED =
      new TransportError(
          Code.UNAVAILABLE,
          "mooring: this member installed a Raft snapshot during the backup; retry the backup");

  private static final long START_NS = TimeUnit.SECONDS.toNanos(Limits.SNAPSHOT_SECONDS);

  private final Loop loop;
  private final ReaderPool readers;
  private final DatabaseStream stream;
  private final Runnable onTaken;
  private long deadlineNs;
  private Loop.@Nullable Timer timer;
  private boolean reading;
  private boolean closed;

  /**
   * Begins to send a prepared file.
   *
   * @param onTaken runs when the last message was read
   */
  OutgoingDatabase(Loop loop, ReaderPool readers, DatabaseStream stream, Runnable onTaken) {
    this.loop = loop;
    this.readers = readers;
    this.stream = stream;
    this.onTaken = onTaken;
    this.deadlineNs = loop.nowNs() + START_NS;
    stream.extend(deadlineNs);
  }

  /** Consecutive encoded messages of the call. */
  public record Batch(List<WireBuffer> messages, boolean last) {}

  /** Sets what runs when the client is too slow, even if it takes nothing at all. */
  public void onTooSlow(Runnable action) {
    if (closed) {
      return; // the client left while the snapshot was prepared
    }
    long remainingNs = deadlineNs - loop.nowNs();
    if (remainingNs <= 0) {
      action.run();
    } else {
      timer = loop.timer(remainingNs, () -> onTooSlow(action));
    }
  }

  /** Reads the next batch. One at a time, and none after the last. */
  public Future<Batch> next() {
    reading = true;
    return readers
        .submit(loop, stream::next, EtcdError.TOO_MANY_REQUESTS)
        .map(this::taken)
        .recover(cause -> Future.failedFuture(reason(cause)))
        .onComplete(
            done -> {
              reading = false;
              if (closed) {
                closeStream();
              }
            });
  }

  /** Explains why the history of the snapshot is gone. */
  private Throwable reason(Throwable cause) {
    if (EtcdException.is(cause, EtcdError.COMPACTED)) {
      return (loop.nowNs() - deadlineNs >= 0 ? TOO_SLOW : STATE_REPLACED).exception();
    }
    return cause;
  }

  private Batch taken(Batch batch) {
    for (WireBuffer message : batch.messages()) {
      deadlineNs += TimeUnit.SECONDS.toNanos(message.size()) / Limits.SNAPSHOT_RATE_BYTES;
    }
    stream.extend(deadlineNs);
    if (batch.last()) {
      onTaken.run();
    }
    return batch;
  }

  /** Releases everything. Any number of times. */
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
