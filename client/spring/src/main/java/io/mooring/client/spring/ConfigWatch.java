package io.mooring.client.spring;

import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Watch;
import io.mooring.client.WatchListener;
import io.mooring.client.WatchUpdate;
import io.mooring.client.Watcher;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/**
 * Triggers a {@link ConfigReload} whenever a key changes in an imported directory. Watch events
 * only signal that a reload is due, so a burst of events is coalesced into a few reloads.
 */
final class ConfigWatch implements SmartLifecycle {

  private static final System.Logger LOG = System.getLogger(ConfigWatch.class.getName());
  private static final int RETRY_DELAY_S = 2;
  private static final int MAX_RETRY_DELAY_S = 60;

  private final MooringClient client;
  private final ConfigReader.Imported imported;
  private final ConfigReload reload;

  /** Boot finds the application's files through the thread's context class loader. */
  private final @Nullable ClassLoader classLoader = Thread.currentThread().getContextClassLoader();

  private volatile @Nullable ActiveWatches active;

  ConfigWatch(MooringClient client, ConfigReader.Imported imported, ConfigReload reload) {
    this.client = client;
    this.imported = imported;
    this.reload = reload;
  }

  @Override
  public void start() {
    ActiveWatches started = new ActiveWatches();
    active = started;
    imported.directories().forEach(started::watch);
  }

  @Override
  public void stop() {
    ActiveWatches stopped = active;
    active = null;
    if (stopped != null) {
      stopped.close();
    }
  }

  @Override
  public boolean isRunning() {
    return active != null;
  }

  /**
   * The state between one start and stop: the watches, and the thread that applies changes to the
   * application.
   */
  private final class ActiveWatches {
    private final ScheduledExecutorService thread = Threads.scheduler("mooring-config");
    private final Map<String, Watcher> watchers = new HashMap<>();
    private final AtomicBoolean reloadScheduled = new AtomicBoolean();
    private volatile boolean failing;

    /** The scheduled retry of a rejected change. Confined to {@link #thread}. */
    private @Nullable Future<?> nextAttempt;

    synchronized void watch(String directory) {
      WatchListener listener =
          new WatchListener() {
            @Override
            public void onUpdate(WatchUpdate update) {
              scheduleReload();
            }

            @Override
            public void onError(MooringException error) {
              retry(error, () -> watch(directory));
            }
          };
      if (!thread.isShutdown()) {
        watchers.put(directory, client.watch(Watch.prefix(directory).withListing(), listener));
      }
    }

    synchronized void scheduleReload() {
      if (!thread.isShutdown() && reloadScheduled.compareAndSet(false, true)) {
        thread.execute(() -> {
          reloadScheduled.set(false);
          run(RETRY_DELAY_S);
        });
      }
    }

    private void run(int retryDelayS) {
      if (nextAttempt != null) {
        nextAttempt.cancel(false);
      }
      try {
        Thread.currentThread().setContextClassLoader(classLoader);
        update(retryDelayS);
        if (failing) {
          failing = false;
          LOG.log(Level.INFO, "Resumed watching the configuration");
        }
      } catch (MooringException e) {
        retry(e, this::scheduleReload);
      } catch (RuntimeException e) {
        LOG.log(Level.WARNING, "Cannot reload the configuration: " + ConfigRejection.reasonOf(e));
      }
    }

    private void update(int retryDelayS) {
      try {
        reload.update();
      } catch (ConfigRejection reported) {
        // A non-retryable rejection is not attempted again until a key changes.
        if (reported.isRetryable()) {
          Runnable again = () -> run(Math.min(2 * retryDelayS, MAX_RETRY_DELAY_S));
          nextAttempt = thread.schedule(again, retryDelayS, TimeUnit.SECONDS);
        }
      }
    }

    private void retry(MooringException error, Runnable task) {
      if (error.reason() == MooringException.Reason.CLOSED) {
        return;
      }
      if (!failing) {
        failing = true;
        String access = "read " + String.join(" and ", imported.directories());
        var _ =
            PartitionedReplica.diagnose(error, client, imported.settings().properties(), access)
                .thenAccept(cause -> {
                  if (failing && !thread.isShutdown()) {
                    LOG.log(Level.WARNING, "Cannot watch the configuration; retrying: " + cause);
                  }
                });
      }
      var _ = thread.schedule(task, RETRY_DELAY_S, TimeUnit.SECONDS);
    }

    synchronized void close() {
      thread.shutdown();
      watchers.values().forEach(Watcher::close);
    }
  }
}
