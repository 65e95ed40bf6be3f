package io.mooring.watch;

import io.mooring.base.Histogram;
import java.util.concurrent.atomic.LongAdder;

/** Counters and times of a hub's responses, for metrics. Any thread reads it. */
public final class WatchMeter {

  private final LongAdder events = new LongAdder();
  private final Histogram eventsNs = Histogram.doubling(1_000_000, 14);
  private final Histogram perEventNs = Histogram.doubling(1_000_000, 14);
  private final Histogram controlNs = Histogram.doubling(1_000_000, 14);
  private final Histogram progressNs = Histogram.doubling(1_000_000, 14);

  WatchMeter() {}

  void eventsSent(int count, long tookNs) {
    events.add(count);
    eventsNs.record(tookNs);
    perEventNs.record(tookNs / Math.max(1, count));
  }

  void controlSent(long tookNs) {
    controlNs.record(tookNs);
  }

  void progressSent(long tookNs) {
    progressNs.record(tookNs);
  }

  /** Events written; an event for three watchers counts three times. */
  public long events() {
    return events.sum();
  }

  /** Time to write the events of one watcher in one turn. */
  public Histogram eventsNs() {
    return eventsNs;
  }

  /** Time to write the events of one watcher in one turn, divided by their number. */
  public Histogram perEventNs() {
    return perEventNs;
  }

  /** Time to answer the creation of a watcher. */
  public Histogram controlNs() {
    return controlNs;
  }

  /** Time to write a progress notification. */
  public Histogram progressNs() {
    return progressNs;
  }
}
