package io.mooring.cli.importing;

import com.google.protobuf.UnsafeByteOperations;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.base.StartupException;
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
 * Watches all keys in a cluster, and returns the changes one complete revision at a time. Used by a
 * single thread, which blocks while waiting for changes.
 */
final class RevisionWatch implements AutoCloseable {

  /**
   * The maximum number of unread updates. Beyond that, the listener blocks and the client applies
   * backpressure.
   */
  private static final int MAX_UNREAD_UPDATES = 16;

  /**
   * All changes in one revision.
   *
   * @param events in their original order
   */
  record Revision(long number, List<Event> events) {}

  /**
   * An item from the listener: either the events of complete revisions, or the error that ended the
   * watch.
   */
  private record Received(List<WatchEvent> events, @Nullable MooringException error) {}

  private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();
  private final Semaphore capacity = new Semaphore(MAX_UNREAD_UPDATES);
  private final Queue<WatchEvent> unread = new ArrayDeque<>();
  private final RemoteCluster source;
  private final Watcher watcher;

  /**
   * Starts a watch.
   *
   * @param from the first revision to return, which may be in the future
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
   * Returns the next revision, or null if none arrives within the time limit.
   *
   * @throws RemoteCluster.UnavailableException if the watch has ended but can be reopened
   * @throws StartupException if the next revision has been compacted, or the user may not read it
   */
  @Nullable Revision next(long timeoutMs) {
    if (unread.isEmpty()) {
      receive(timeoutMs);
    }
    if (unread.isEmpty()) {
      return null;
    }
    long number = unread.element().revision();
    List<Event> events = new ArrayList<>();
    while (!unread.isEmpty() && unread.element().revision() == number) {
      events.add(toProto(unread.remove()));
    }
    return new Revision(number, events);
  }

  private void receive(long timeoutMs) {
    Received next;
    try {
      next = received.poll(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw new StartupException("interrupted");
    }
    if (next == null) {
      return;
    }
    if (next.error != null) {
      throw next.error.reason() == MooringException.Reason.COMPACTED
          ? new StartupException(
              "the source has compacted revisions that were not imported yet (%s). %s"
                  .formatted(next.error.getMessage(), ImportCommand.START_OVER))
          : source.explain(next.error);
    }
    unread.addAll(next.events);
    capacity.release();
  }

  private static Event toProto(WatchEvent event) {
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
    capacity.release(MAX_UNREAD_UPDATES); // unblocks a listener call that is in progress
  }
}
