package io.mooring.watch;

import io.mooring.base.Histogram;
import java.util.concurrent.atomic.LongAdder;

/** Counters and timings for a hub's responses, for metrics. Any thread may read it. */
public final class WatchMeter {

  /** The number of events written. An event sent to three watchers counts three times. */
  public final LongAdder events = new LongAdder();

  /** Time to write one batch of events to one watcher. */
  public final Histogram eventsNs = Histogram.doubling(1_000_000, 14);

  /** Time to write one batch of events to one watcher, divided by the number of events. */
  public final Histogram perEventNs = Histogram.doubling(1_000_000, 14);

  /** Time to write the response that confirms a watcher's creation. */
  public final Histogram controlNs = Histogram.doubling(1_000_000, 14);

  /** Time to write a progress notification. */
  public final Histogram progressNs = Histogram.doubling(1_000_000, 14);

  WatchMeter() {}

  void recordEventsSent(int count, long tookNs) {
    events.add(count);
    eventsNs.record(tookNs);
    perEventNs.record(tookNs / Math.max(1, count));
  }
}
