package io.mooring.client.spring;

import io.mooring.client.ServiceInstance.Status;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;

/**
 * Reports this application's status: {@code UP} while it accepts traffic and its readiness probe
 * passes, and {@code DOWN} otherwise. Boot publishes an event when the application starts or stops
 * accepting traffic, but the probe must be polled.
 */
final class Readiness
    implements ApplicationListener<AvailabilityChangeEvent<ReadinessState>>,
        SmartLifecycle,
        AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Readiness.class.getName());

  private final ApplicationContext context;
  private final Duration interval;
  private final Duration timeout;
  private final Consumer<Status> listener;
  private final ScheduledExecutorService thread = Threads.scheduler("mooring-readiness");

  private @Nullable ReadinessProbe probe;
  private boolean running;
  private @Nullable ReadinessState state;
  private Status status = Status.STARTING;
  private @Nullable Future<?> polling;

  /** Incremented on each state change, so that the result of an earlier check is discarded. */
  private long epoch;

  Readiness(ApplicationContext context, MooringProperties properties, Consumer<Status> listener) {
    this.context = context;
    this.interval = properties.registration().readinessInterval();
    this.timeout = properties.timeout();
    this.listener = listener;
  }

  @Override
  public synchronized void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
    // Events from child contexts, such as the management server's, also arrive here.
    if (event.getSource() instanceof ApplicationContext source && !source.equals(context)) {
      return;
    }
    state = event.getState();
    reevaluate();
  }

  @Override
  public void start() {
    ReadinessProbe found = interval.toMillis() > 0 ? ReadinessProbe.find(context) : null;
    synchronized (this) {
      probe = found;
      running = true;
      reevaluate();
    }
  }

  @Override
  public synchronized void stop() {
    running = false;
    reevaluate();
  }

  @Override
  public synchronized boolean isRunning() {
    return running;
  }

  @Override
  public void close() {
    thread.shutdown();
  }

  private void reevaluate() {
    long checkEpoch = ++epoch;
    if (polling != null) {
      polling.cancel(false);
    }
    if (!running || state == null) {
      return;
    }
    ReadinessProbe polled = probe;
    if (state != ReadinessState.ACCEPTING_TRAFFIC) {
      report(checkEpoch, Status.DOWN, "the application is refusing traffic");
    } else if (polled == null) {
      report(checkEpoch, Status.UP, "the application is accepting traffic");
    } else {
      polling =
          thread.scheduleWithFixedDelay(
              () -> check(polled, checkEpoch), 0, interval.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private void check(ReadinessProbe polled, long checkEpoch) {
    CompletableFuture<Void> responded = new CompletableFuture<>();
    var _ =
        responded
            .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
            .exceptionally(late -> {
              report(checkEpoch, Status.DOWN, "the readiness probe timed out");
              return null;
            });
    Status result = Status.DOWN;
    String reason;
    try {
      result = polled.passes() ? Status.UP : Status.DOWN;
      reason = result == Status.UP ? "the readiness probe passed" : "the readiness probe failed";
    } catch (RuntimeException | Error e) { // An uncaught exception would stop the polling.
      reason = "the readiness probe threw " + e.getClass().getName();
    }
    responded.complete(null);
    report(checkEpoch, result, reason);
  }

  private synchronized void report(long checkEpoch, Status newStatus, String reason) {
    if (checkEpoch == epoch && newStatus != status) {
      LOG.log(Level.INFO, "Instance status is " + newStatus + ": " + reason);
      status = newStatus;
      listener.accept(newStatus);
    }
  }
}
