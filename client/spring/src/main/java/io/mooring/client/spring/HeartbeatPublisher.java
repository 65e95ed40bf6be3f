package io.mooring.client.spring;

import java.lang.System.Logger.Level;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;

/**
 * Publishes a {@link HeartbeatEvent} with a new value after each burst of registry changes. Spring
 * Cloud Gateway rebuilds its routes on this event.
 */
final class HeartbeatPublisher implements SmartLifecycle, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(HeartbeatPublisher.class.getName());
  private static final long COALESCE_DELAY_MS = 200;

  private final ApplicationEventPublisher publisher;
  private final ScheduledExecutorService thread = Threads.scheduler("mooring-heartbeat");
  private final AtomicBoolean pending = new AtomicBoolean();
  private volatile boolean running;
  private long count;

  HeartbeatPublisher(ApplicationEventPublisher publisher) {
    this.publisher = publisher;
  }

  /**
   * Schedules an event without blocking. If the context has not started yet, the event is deferred
   * until it starts.
   */
  void onRegistryChanged() {
    if (!pending.getAndSet(true)) {
      schedule();
    }
  }

  @Override
  public void start() {
    running = true;
    schedule();
  }

  @Override
  public void stop() {
    running = false;
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public void close() {
    thread.shutdown();
  }

  private void schedule() {
    var _ = thread.schedule(this::publish, COALESCE_DELAY_MS, TimeUnit.MILLISECONDS);
  }

  private void publish() {
    if (running && pending.getAndSet(false)) {
      try {
        // Listeners ignore a value equal to the previous one. A plain number could collide with
        // Eureka's counter.
        publisher.publishEvent(new HeartbeatEvent(this, "mooring-" + ++count));
      } catch (RuntimeException e) {
        LOG.log(Level.WARNING, "A HeartbeatEvent listener failed", e);
      }
    }
  }
}
