package io.mooring.catalogue;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.Limits;
import io.mooring.eventloop.Loop;
import io.mooring.simulated.SimScheduler;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CatalogueCursorTest implements CatalogueReader, CatalogueCursor.ChangeConsumer {

  private final Keys keys = new Keys();
  private final List<Runnable> listeners = new ArrayList<>();
  private final SimScheduler clock = new SimScheduler(1);
  private final Loop loop = clock.loop("follower");
  private final CatalogueCursor cursor = new CatalogueCursor(this);
  private final List<String> delivered = new ArrayList<>();
  private CatalogueView view = CatalogueView.NOT_LOADED;
  private int capacity = Integer.MAX_VALUE;

  @Override
  public CatalogueView view() {
    return view;
  }

  @Override
  public long unixMs() {
    return 0;
  }

  @Override
  public void addListener(Runnable listener) {
    listeners.add(listener);
  }

  @Override
  public void reset(CatalogueView whole) {
    delivered.add("reset to " + whole.instanceCount());
  }

  @Override
  public void applyChange(Change change) {
    delivered.add(change.service().name());
  }

  @Override
  public boolean isFull() {
    return delivered.size() >= capacity;
  }

  /** Publishes one view, in which each service has gained an instance. */
  private void publish(String... services) {
    for (String service : services) {
      keys.register(service, "host:" + keys.revision);
    }
    view = keys.view();
    listeners.forEach(Runnable::run);
  }

  @Test
  void theFirstViewIsAResetAndEachLaterChangeComesOnce() {
    cursor.deliver(this);
    assertThat(delivered).as("before the catalogue is loaded").isEmpty();
    publish("a", "b");
    CatalogueView older = cursor.deliver(this);
    publish("c", "d");
    cursor.deliver(this);
    cursor.deliver(older, this);
    cursor.deliver(this);
    assertThat(delivered).containsExactly("reset to 2", "c", "d");
  }

  @Test
  void aFollowerThatLagsBeyondTheHistoryGetsOneReset() {
    publish();
    cursor.skipTo(view);
    for (int i = 0; i <= Limits.CATALOGUE_CHANGES; i++) {
      keys.register("a", "host:1").delete("/services/a/host:1");
    }
    publish("b");
    cursor.deliver(this);
    publish("c");
    cursor.deliver(this);
    assertThat(delivered).containsExactly("reset to 1", "c");
    assertThat(cursor.seekAfter(view, 1)).isFalse();
  }

  @Test
  void aFullFollowerGetsTheRestLater() {
    publish("a");
    long revision = view.revision();
    publish("b", "c", "d");
    assertThat(cursor.seekAfter(view, revision)).isTrue();
    capacity = 2;
    assertThat(cursor.isCaughtUp(cursor.deliver(this))).isFalse();
    capacity = 9;
    assertThat(cursor.isCaughtUp(cursor.deliver(this))).isTrue();
    cursor.rewind();
    cursor.deliver(this);
    assertThat(delivered).containsExactly("b", "c", "d", "reset to 4");
  }

  @Test
  void viewsShareAWakeUpAndAPausedCursorHasNone() {
    cursor.onChange(loop, 1_000_000, () -> delivered.add("woken at " + view.instanceCount()));
    publish("a");
    clock.advance(500_000);
    publish("b");
    clock.advance(5_000_000);
    cursor.pause();
    publish("c");
    clock.advance(5_000_000);
    cursor.resume();
    publish("d");
    clock.advance(5_000_000);
    assertThat(delivered).containsExactly("woken at 2", "woken at 4");
  }

  @Test
  void onlyARelevantChangeOrAResetWakes() {
    cursor.onRelevantChange(
        loop,
        change -> change.service().name().equals("wanted"),
        () -> delivered.add("woken at " + view.instanceCount()));
    for (List<String> services :
        List.of(List.of("a"), List.of("b"), List.of("wanted", "c"), List.of("d"))) {
      publish(services.toArray(String[]::new));
      clock.advance(1_000_000);
    }
    assertThat(delivered).containsExactly("woken at 1", "woken at 4");
  }
}
