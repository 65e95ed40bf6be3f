package io.mooring.cli.importing;

import com.google.protobuf.UnsafeByteOperations;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.base.StartException;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringException;
import io.mooring.client.Watch;
import io.mooring.client.WatchEvent;
import io.mooring.client.WatchListener;
import io.mooring.client.WatchUpdate;
import io.mooring.client.Watcher;
import io.mooring.member.bootstrap.RemoteCluster;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Watches all keys of a cluster, and returns its changes one whole revision after the other. Used
 * by one thread, which waits for them.
 */
final class RevisionWatch implements AutoCloseable {

  /** Updates that may wait to be read. Then the listener blocks, and the client holds back. */
  private static final int AHEAD = 16;

  /**
   * All changes of one revision.
   *
   * @param events in the order in which they were made
   */
  record Revision(long number, List<Event> events) {}

  /** What the listener has got: the changes of whole revisions, or the end of the watch. */
  private record Received(List<WatchEvent> events, @Nullable MooringException error) {}

  private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();
  private final Semaphore capacity = new Semaphore(AHEAD);
  private final Queue<WatchEvent> unread = new ArrayDeque<>();
  private final RemoteCluster source;
  private final Watcher watcher;

  /**
   * Begins a watch.
   *
   * @param from the first revision to return; it may be in the future
   */
  RevisionWatch(RemoteCluster source, long from) {
    this.source = source;
    WatchListener listener =
        new WatchListener() {
          @Override
          public void onUpdate(WatchUpdate update) {
            capacity.acquireUninterruptibly();
            received.add(new Received(update.events(), null));
          }

          @Override
          public void onError(MooringException error) {
            received.add(new Received(List.of(), error));
          }
        };
    watcher = source.client().watch(Watch.of(KeyRange.all()).fromRevision(from), listener);
  }

  /**
   * Returns the next revision; null if there is none within the time.
   *
   * @throws RemoteCluster.UnavailableException when the watch has ended, and may be opened again
   * @throws StartException when the next revision is compacted, or must not be read
   */
  @Nullable Revision next(long limitMs) {
    if (unread.isEmpty()) {
      receive(limitMs);
    }
    if (unread.isEmpty()) {
      return null;
    }
    long number = unread.element().revision();
    List<Event> events = new ArrayList<>();
    while (!unread.isEmpty() && unread.element().revision() == number) {
      events.add(message(unread.remove()));
    }
    return new Revision(number, events);
  }

  private void receive(long limitMs) {
    Received next;
    try {
      next = received.poll(limitMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw new StartException("interrupted");
    }
    if (next == null) {
      return;
    }
    if (next.error != null) {
      throw next.error.reason() == MooringException.Reason.COMPACTED
          ? new StartException(
              "the source has compacted revisions that were not imported yet (%s). %s"
                  .formatted(next.error.getMessage(), ImportCommand.BEGIN_AGAIN))
          : source.explain(next.error);
    }
    unread.addAll(next.events);
    capacity.release();
  }

  private static Event message(WatchEvent event) {
    KeyValue.Builder change =
        KeyValue.newBuilder()
            .setKey(UnsafeByteOperations.unsafeWrap(event.key().toArray()))
            .setValue(UnsafeByteOperations.unsafeWrap(event.keyValue().value().toArray()))
            .setModRevision(event.revision())
            .setLease(event.keyValue().lease());
    boolean put = event.type() == WatchEvent.Type.PUT;
    return Event.newBuilder()
        .setType(put ? Event.EventType.PUT : Event.EventType.DELETE)
        .setKv(change)
        .build();
  }

  @Override
  public void close() {
    watcher.close();
    capacity.release(AHEAD); // for a call of the listener that is under way
  }
}
