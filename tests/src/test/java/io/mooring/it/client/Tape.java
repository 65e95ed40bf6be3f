package io.mooring.it.client;

import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Watch;
import io.mooring.client.WatchEvent;
import io.mooring.client.WatchListener;
import io.mooring.client.WatchUpdate;
import io.mooring.client.Watcher;
import java.util.ArrayList;
import java.util.List;

/** Records all events of a prefix, from the first revision on. */
final class Tape implements WatchListener {

  private final List<WatchEvent> events = new ArrayList<>();
  private final List<MooringException> errors = new ArrayList<>();
  private final Watcher watcher;

  Tape(MooringClient client, String prefix) {
    watcher = client.watch(Watch.prefix(prefix).fromRevision(1), this);
  }

  /** Writes a marker below the prefix, and returns its revision. */
  static long mark(MooringClient judge, String prefix) {
    return get(judge.put(prefix + "end", "")).revision();
  }

  /** Returns all that has happened below a prefix. */
  static List<WatchEvent> history(MooringClient judge, String prefix) {
    return new Tape(judge, prefix).before(mark(judge, prefix));
  }

  @Override
  public synchronized void onUpdate(WatchUpdate update) {
    events.addAll(update.events());
  }

  @Override
  public synchronized void onError(MooringException error) {
    errors.add(error);
  }

  synchronized int size() {
    return events.size();
  }

  /** Waits for the event of a marker, ends the watch, and returns the events before the marker. */
  List<WatchEvent> before(long marker) {
    eventually("revision " + marker).until(() -> hasReached(marker));
    watcher.close();
    synchronized (this) {
      return events.stream().takeWhile(event -> event.revision() != marker).toList();
    }
  }

  private synchronized boolean hasReached(long revision) {
    assertThat(errors).isEmpty();
    return !events.isEmpty() && events.get(events.size() - 1).revision() >= revision;
  }
}
