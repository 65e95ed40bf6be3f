package io.mooring.watch;

import io.mooring.base.Histogram;
import java.util.concurrent.atomic.LongAdder;

/** Counters and times of a hub's responses, for metrics. Any thread reads it. */
public final class WatchMeter {

  /** Events written; an event for three watchers counts three times. */
  public final LongAdder events = new LongAdder();

  /** Time to write the events of one watcher in one turn. */
  public final Histogram eventsNs = Histogram.doubling(1_000_000, 14);

  /** Time to write the events of one watcher in one turn, divided by their number. */
  public final Histogram perEventNs = Histogram.doubling(1_000_000, 14);

  /** Time to answer the creation of a watcher. */
  public final Histogram controlNs = Histogram.doubling(1_000_000, 14);

  /** Time to write a progress notification. */
  public final Histogram progressNs = Histogram.doubling(1_000_000, 14);

  WatchMeter() {}

  void eventsSent(int count, long tookNs) {
    events.add(count);
    eventsNs.record(tookNs);
    perEventNs.record(tookNs / Math.max(1, count));
  }
}
