package io.mooring.testing;

import com.google.protobuf.ByteString;
import io.mooring.api.mvccpb.Event;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One write request of a crash test, in the form in which watchers must receive it.
 *
 * @param changes the changes in the order of their events; values are unique, so equal changes come
 *     from the same request
 * @param revision the revision in the answer, or 0 if it is unknown whether the write was applied
 */
public record Write(List<Change> changes, long revision) {

  /**
   * One event.
   *
   * @param value the new value, or null for a delete
   * @param leaseId the lease, or 0 for none
   */
  public record Change(ByteString key, @Nullable ByteString value, long leaseId) {

    public boolean isSeenAs(Event event) {
      if (!event.getKv().getKey().equals(key)) {
        return false;
      }
      return value == null
          ? event.getType() == Event.EventType.DELETE
          : event.getType() == Event.EventType.PUT
              && event.getKv().getValue().equals(value)
              && event.getKv().getLease() == leaseId;
    }
  }

  public static Change put(ByteString key, ByteString value) {
    return new Change(key, value, 0);
  }

  public static Change delete(ByteString key) {
    return new Change(key, null, 0);
  }

  /** Returns the same request with the revision from its answer. */
  Write at(long answered) {
    return new Write(changes, answered);
  }

  public boolean isSeenAs(List<Event> events) {
    if (events.size() != changes.size()) {
      return false;
    }
    for (int i = 0; i < events.size(); i++) {
      if (!changes.get(i).isSeenAs(events.get(i))) {
        return false;
      }
    }
    return true;
  }
}
