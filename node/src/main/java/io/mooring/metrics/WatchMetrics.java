package io.mooring.metrics;

import io.mooring.base.Histogram;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchMeter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** Watch metrics, summed over the hubs of all client event loops. */
public final class WatchMetrics {

  private static final String[] NO_LABELS = {};

  private final MetricsRegistrar metrics;
  private final List<WatchHub> hubs;

  private WatchMetrics(MetricsRegistrar metrics, List<WatchHub> hubs) {
    this.metrics = metrics;
    this.hubs = hubs;
  }

  /**
   * Registers the metrics.
   *
   * @param hubs one for each client event loop; hubs may be added later
   */
  public static void register(MetricsRegistrar metrics, List<WatchHub> hubs) {
    new WatchMetrics(metrics, hubs).register();
  }

  private void register() {
    gauge("watch_stream_total", "Number of open watch streams.", WatchHub::streamCount);
    gauge("watcher_total", "Number of watchers.", WatchHub::watcherCount);
    gauge(
        "slow_watcher_total",
        "Number of slow watchers, which are not receiving events in real time.",
        hub -> hub.watcherCount() - hub.syncedCount());
    gauge(
        "pending_events_total",
        "Number of events waiting to be dispatched to watchers.",
        WatchHub::queuedEvents);
    metrics.counter(
        "etcd_debugging_mvcc_events_total",
        "Total number of events sent, counted once per watcher.",
        () -> sum(hub -> hub.meter().events.sum()));
    metrics.gauge(
        "mooring_watch_queued_bytes",
        "Size of the events waiting to be dispatched to watchers.",
        () -> sum(WatchHub::queuedBytes));
    histogram(
        "watch_stream_duration_seconds",
        "Time spent sending a batch of events to a watcher.",
        meter -> meter.eventsNs);
    histogram(
        "watch_stream_duration_per_event_seconds",
        "Time spent sending events to watchers, per event.",
        meter -> meter.perEventNs);
    histogram(
        "control_stream_duration_seconds",
        "Time spent responding to watch creation requests.",
        meter -> meter.controlNs);
    histogram(
        "progress_duration_seconds",
        "Time spent sending watch progress notifications.",
        meter -> meter.progressNs);
  }

  private void gauge(String name, String help, ToLongFunction<WatchHub> value) {
    metrics.gauge("etcd_debugging_mvcc_" + name, help, () -> sum(value));
  }

  private long sum(ToLongFunction<WatchHub> value) {
    long sum = 0;
    for (WatchHub hub : hubs) {
      sum += value.applyAsLong(hub);
    }
    return sum;
  }

  private void histogram(String name, String help, Function<WatchMeter, Histogram> part) {
    metrics.histograms(
        "etcd_debugging_server_watch_send_loop_" + name,
        help,
        MetricsRegistrar.SECONDS,
        NO_LABELS,
        all -> {
          List<Histogram> parts = new ArrayList<>();
          for (WatchHub hub : hubs) {
            parts.add(part.apply(hub.meter()));
          }
          all.add(parts);
        });
  }
}
