package io.mooring.catalogue.store;

import io.mooring.api.mvccpb.Event;
import io.mooring.service.local.LocalClient;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;

/** Reports which keys change, without their values. Confined to its loop; its owner closes it. */
public final class KeyWatch {

  /** A put or a delete of a key. */
  public record Change(String key, long revision, boolean deleted) {}

  /**
   * Receives the changes. It is called in the middle of the work of the member's watches: it may
   * close the watch at once, but must leave all other requests to a later turn of the loop.
   */
  public interface Listener {

    /** Returns whether further changes must wait until {@link KeyWatch#resume}. */
    default boolean isFull() {
      return false;
    }

    /**
     * Handles one or more changes, in order. Bytes of a key that are not UTF-8 arrive as U+FFFD.
     *
     * @param revision that of the store when they were sent
     */
    void onChanges(long revision, List<Change> changes);

    /** Called if the watch ends by itself, as when a compaction has removed the next changes. */
    void onEnd();
  }

  private final LocalClient.Watch watch;

  private KeyWatch(LocalClient.Watch watch) {
    this.watch = watch;
  }

  /** Watches keys from a revision above 0. Fails unless the requester may read them. */
  public static Future<KeyWatch> open(
      LocalClient client, Requester requester, Keys keys, long fromRevision, Listener listener) {
    return client
        .open(requester.context(), keys.range())
        .map(session -> session.watch(keys.range(), fromRevision, new Adapter(listener)))
        .map(KeyWatch::new);
  }

  /** Continues after the listener was {@linkplain Listener#isFull full}. */
  public void resume() {
    watch.drained();
  }

  /** Ends the watch. Further calls have no effect. */
  public void close() {
    watch.close();
  }

  private record Adapter(Listener listener) implements LocalClient.WatchListener {

    @Override
    public boolean full() {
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
    public void onEnd(String refusal) {
      listener.onEnd();
    }
  }
}
