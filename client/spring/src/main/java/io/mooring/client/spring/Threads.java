package io.mooring.client.spring;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/**
 * Creates threads for running the application's listeners and health indicators, which may block
 * and so must not run on the client's threads.
 */
final class Threads {
  private Threads() {}

  /**
   * Returns a scheduler with one daemon thread, which starts with the first task. After shutdown,
   * delayed and newly submitted tasks are discarded.
   */
  static ScheduledExecutorService scheduler(String name) {
    CustomizableThreadFactory factory = new CustomizableThreadFactory(name + "-");
    factory.setDaemon(true);
    ScheduledThreadPoolExecutor scheduler =
        new ScheduledThreadPoolExecutor(1, factory, new ThreadPoolExecutor.DiscardPolicy());
    scheduler.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return scheduler;
  }
}
