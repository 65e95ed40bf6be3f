package io.mooring.catalogue.store;

import io.mooring.api.mvccpb.Event;
import io.mooring.service.local.LocalClient;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;

/**
 * A watch that reports changed keys without their values. Confined to its event loop. The owner
 * must close it.
 */
public final class KeyWatch {

  /** A put or a delete of a key. */
  public record Change(String key, long revision, boolean deleted) {}

  /**
   * Receives the changes. It is called while the member is dispatching watch events, so it may
   * close the watch immediately, but must defer all other requests to a later event loop task.
   */
  public interface Listener {

    /** Returns true to pause delivery until {@link KeyWatch#resume} is called. */
    default boolean isFull() {
      return false;
    }

    /**
     * Handles one or more changes, in order. Invalid UTF-8 in a key is replaced with U+FFFD.
     *
     * @param revision the store's revision when the changes were sent
     */
    void onChanges(long revision, List<Change> changes);

    /**
     * Called if the server cancels the watch, for example because its next changes have been
     * compacted.
     */
    void onCanceled();
  }

  private final LocalClient.Watch watch;

  private KeyWatch(LocalClient.Watch watch) {
    this.watch = watch;
  }

  /**
   * Starts watching at {@code fromRevision}, which must be positive. Fails unless the requester may
   * read the keys.
   */
  public static Future<KeyWatch> open(
      LocalClient client, Requester requester, Keys keys, long fromRevision, Listener listener) {
    return client
        .open(requester.context(), keys.range())
        .map(session -> session.watch(keys.range(), fromRevision, new Adapter(listener)))
        .map(KeyWatch::new);
  }

  /** Resumes delivery after the listener was {@linkplain Listener#isFull full}. */
  public void resume() {
    watch.onDrained();
  }

  /** Cancels the watch. Idempotent. */
  public void close() {
    watch.close();
  }

  private record Adapter(Listener listener) implements LocalClient.WatchListener {

    @Override
    public boolean isFull() {
      return listener.isFull();
    }

    @Override
    public void onEvents(long revision, List<Event> events) {
      List<Change> changes = new ArrayList<>(events.size());
      for (Event event : events) {
        changes.add(
            new Change(
                event.getKv().getKey().toStringUtf8(),
                event.getKv().getModRevision(),
                event.getType() == Event.EventType.DELETE));
      }
      listener.onChanges(revision, changes);
    }

    @Override
    public void onEnd(String rejection) {
      listener.onCanceled();
    }
  }
}
