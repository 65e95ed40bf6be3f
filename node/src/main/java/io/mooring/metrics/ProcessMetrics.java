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
    metrics.registry().register(JVM);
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
        MetricsRegistrar created = new MetricsRegistrar();
        registerFileDescriptors(created);
        JvmMetrics.builder().register(created.registry());
        // If two scrapes race, the first to get here wins.
        PrometheusRegistry other = registry.compareAndExchange(null, created.registry());
        present = other == null ? created.registry() : other;
      }
      return present.scrape();
    }

    private static void registerFileDescriptors(MetricsRegistrar metrics) {
      if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
        metrics.gauge(
            "os_fd_used", "Number of open file descriptors.", unix::getOpenFileDescriptorCount);
        metrics.gauge(
            "os_fd_limit",
            "Maximum number of open file descriptors.",
            unix::getMaxFileDescriptorCount);
      }
    }
  }
}
