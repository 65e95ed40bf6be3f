package io.mooring.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import io.mooring.eventloop.LoopDelay;
import io.prometheus.metrics.instrumentation.jvm.JvmMetrics;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Process metrics: event loop delays, file descriptors and the JVM. */
public final class ProcessMetrics {

  /**
   * Shared by all members in a process, because it installs a JVM listener that cannot be removed.
   */
  private static final JvmCollector JVM = new JvmCollector();

  private ProcessMetrics() {}

  /**
   * Registers the metrics.
   *
   * @param loops each event loop's delay; loops may be added later
   */
  public static void register(MetricsRegistrar metrics, List<LoopDelay> loops) {
    metrics.histograms(
        "mooring_loop_delay_seconds",
        "Time that tasks wait before an event loop runs them.",
        MetricsRegistrar.SECONDS,
        new String[] {"loop"},
        all -> {
          for (LoopDelay loop : loops) {
            all.add(List.of(loop.delayNs()), loop.name());
          }
        });
    registerUnixGauge(
        metrics,
        "os_fd_used",
        "Number of open file descriptors.",
        UnixOperatingSystemMXBean::getOpenFileDescriptorCount);
    registerUnixGauge(
        metrics,
        "os_fd_limit",
        "Maximum number of open file descriptors.",
        UnixOperatingSystemMXBean::getMaxFileDescriptorCount);
    metrics.registry().register(JVM);
  }

  private static void registerUnixGauge(
      MetricsRegistrar metrics,
      String name,
      String help,
      ToLongFunction<UnixOperatingSystemMXBean> value) {
    metrics.gauges(
        name,
        help,
        new String[0],
        series -> {
          if (ManagementFactory.getOperatingSystemMXBean()
              instanceof UnixOperatingSystemMXBean os) {
            series.add(value.applyAsLong(os));
          }
        });
  }

  /**
   * JVM metrics, registered lazily on the first scrape. Registering them loads the JVM's management
   * classes, which would take a tenth of the startup time. Thread-safe.
   */
  private static final class JvmCollector implements MultiCollector {

    private final AtomicReference<@Nullable PrometheusRegistry> registry = new AtomicReference<>();

    @Override
    public MetricSnapshots collect() {
      PrometheusRegistry present = registry.get();
      if (present == null) {
        PrometheusRegistry created = new PrometheusRegistry();
        JvmMetrics.builder().register(created);
        // If two scrapes race, the first to get here wins.
        PrometheusRegistry other = registry.compareAndExchange(null, created);
        present = other == null ? created : other;
      }
      return present.scrape();
    }
  }
}
