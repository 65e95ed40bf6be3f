package io.mooring.client;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.mooring.client.internal.Stats;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * Exposes a client's metrics as Micrometer meters named {@code mooring.client.*}. Only this class
 * needs Micrometer, which the application must provide.
 */
public final class ClientMetrics implements MeterBinder {

  private static final String PREFIX = "mooring.client.";

  private final Stats stats;
  private final Tags tags;

  /**
   * Creates the binder.
   *
   * @param tags alternating keys and values, which distinguish multiple clients
   */
  public ClientMetrics(MooringClient client, String... tags) {
    this.stats = client.transport().stats;
    this.tags = Tags.of(tags);
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    FunctionTimer.builder(
            PREFIX + "calls",
            stats,
            it -> it.calls.sum(),
            it -> it.callNanos.doubleValue(),
            TimeUnit.NANOSECONDS)
        .description("Duration of completed calls, including retries")
        .tags(tags)
        .register(registry);
    counter(registry, "failures", "Failed calls", stats.failures);
    counter(registry, "retries", "Retried attempts", stats.retries);
    counter(registry, "connections", "Switches to a new connection", stats.connections);
    counter(registry, "watch.events", "Watch events received", stats.watchEvents);
    counter(registry, "sessions.lost", "Lost sessions", stats.sessionsLost);
    gauge(registry, "pending", "Calls in flight", stats.pendingCalls);
    gauge(registry, "watches", "Active watches", stats.watches);
    gauge(registry, "sessions", "Open sessions", stats.sessions);
  }

  private void counter(MeterRegistry registry, String name, String description, LongAdder count) {
    FunctionCounter.builder(PREFIX + name, count, LongAdder::doubleValue)
        .description(description)
        .tags(tags)
        .register(registry);
  }

  private void gauge(MeterRegistry registry, String name, String description, AtomicInteger value) {
    Gauge.builder(PREFIX + name, value, AtomicInteger::doubleValue)
        .description(description)
        .tags(tags)
        .register(registry);
  }
}
