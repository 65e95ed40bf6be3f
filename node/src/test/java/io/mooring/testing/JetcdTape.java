package io.mooring.testing;

import static io.mooring.testing.Jetcd.text;

import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/** Records what one jetcd watch receives. */
public final class JetcdTape implements Watch.Listener {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final List<WatchResponse> responses = new ArrayList<>();
  private final List<Throwable> errors = new ArrayList<>();
  private int completions;

  @Override
  public synchronized void onNext(WatchResponse response) {
    responses.add(response);
  }

  @Override
  public synchronized void onError(Throwable cause) {
    errors.add(cause);
  }

  @Override
  public synchronized void onCompleted() {
    completions++;
  }

  public synchronized List<WatchResponse> responses() {
    return List.copyOf(responses);
  }

  public synchronized List<Throwable> errors() {
    return List.copyOf(errors);
  }

  public synchronized int completions() {
    return completions;
  }

  public List<WatchEvent> events() {
    return responses().stream().flatMap(response -> response.getEvents().stream()).toList();
  }

  /**
   * Returns events as {@code PUT k=v @revision} and the like, with the previous value if it is
   * known.
   */
  public List<String> lines() {
    return events().stream()
        .map(event -> {
          KeyValue kv = event.getKeyValue();
          KeyValue previous = event.getPrevKV();
          String before = previous.getModRevision() == 0 ? "" : " was " + pair(previous);
          return event.getEventType() + " " + pair(kv) + " @" + kv.getModRevision() + before;
        })
        .toList();
  }

  private static String pair(KeyValue kv) {
    return text(kv.getKey()) + "=" + text(kv.getValue());
  }

  /** Waits until the watch has received this many events. */
  public List<String> await(int count) {
    Awaitility.await().atMost(LIMIT).until(() -> events().size() >= count);
    return lines();
  }

  public Throwable awaitError() {
    Awaitility.await().atMost(LIMIT).until(() -> !errors().isEmpty());
    return errors().get(0);
  }
}
