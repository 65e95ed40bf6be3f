package io.mooring.it.client;

import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;

import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Watch;
import io.mooring.client.WatchEvent;
import io.mooring.client.WatchListener;
import io.mooring.client.WatchUpdate;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Records what a watch of the client delivers. */
class Recorder implements WatchListener {

  final Collection<WatchUpdate> updates = new ConcurrentLinkedQueue<>();
  final CompletableFuture<Void> end = new CompletableFuture<>();

  /** Records all events of a prefix from the first revision on, until {@link #before}. */
  static Recorder of(MooringClient client, String prefix) {
    Recorder recorder = new Recorder();
    var _ =
        recorder.end.thenRun(client.watch(Watch.prefix(prefix).fromRevision(1), recorder)::close);
    return recorder;
  }

  /** Writes a marker below the prefix, and returns its revision. */
  static long mark(MooringClient judge, String prefix) {
    return get(judge.put(prefix + "end", "")).revision();
  }

  /** Returns all that has happened below a prefix. */
  static List<WatchEvent> history(MooringClient judge, String prefix) {
    return of(judge, prefix).before(mark(judge, prefix));
  }

  @Override
  public void onUpdate(WatchUpdate update) {
    updates.add(update);
  }

  @Override
  public void onError(MooringException error) {
    end.completeExceptionally(error);
  }

  List<WatchEvent> events() {
    return updates.stream().flatMap(update -> update.events().stream()).toList();
  }

  int size() {
    return updates.stream().mapToInt(update -> update.events().size()).sum();
  }

  /** Waits for a number of events, and returns all as {@code key=value} or {@code -key}. */
  List<String> await(int count) {
    eventually(count + " events").until(() -> size() >= count || end.isDone());
    return events().stream()
        .map(event ->
            event.type() == WatchEvent.Type.PUT
                ? event.key() + "=" + event.keyValue().value()
                : "-" + event.key())
        .toList();
  }

  /** Waits for the event of a marker, ends the watch, and returns the events before the marker. */
  List<WatchEvent> before(long marker) {
    eventually("revision " + marker)
        .until(() -> end.isDone() || updates.stream().anyMatch(it -> it.revision() >= marker));
    end.complete(null);
    get(end);
    return events().stream().takeWhile(event -> event.revision() != marker).toList();
  }
}
