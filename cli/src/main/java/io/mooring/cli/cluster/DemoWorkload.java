package io.mooring.cli.cluster;

import io.mooring.client.BlockingClient;
import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The demo's simulated applications: a storefront that discovers the other services and stores
 * shopping carts, jobs that compete for a lock, an election, configuration, and a test namespace.
 */
final class DemoWorkload implements AutoCloseable {

  private static final long TICK_MS = 50;
  private static final long LOCK_HOLD_MS = 4_000;
  private static final int CARTS = 200;
  private static final int JOBS = 3;

  private final MooringClient production;
  private final MooringClient test;
  private final ScheduledExecutorService scheduler =
      Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("demo-shop", true));
  private final SplittableRandom random = new SplittableRandom(1);

  /** Limits the number of calls in flight, which reduces the load on a slow machine. */
  private final Semaphore callPermits = new Semaphore(100);

  private long ticks;

  /** Creates the workload for a comma-separated list of client URLs. */
  DemoWorkload(String endpoints) {
    ClientBuilder builder =
        MooringClient.builder().endpoints(endpoints).timeout(Duration.ofSeconds(30));
    production = builder.build();
    test = builder.namespace("test").build();
  }

  /** Writes the initial keys, which blocks, and then starts the background workload. */
  void start() {
    BlockingClient store = production.blocking();
    store.put("/config/application/application.yml", "logging:\n  level:\n    root: info\n");
    store.put("/config/payment/application.yml", "payment:\n  provider: acme\n  timeout: 2s\n");
    store.put("/config/payment,canary/payment/timeout", "5s");
    store.put("/namespaces/test/config/payment/application.yml", "payment:\n  provider: sandbox\n");
    var _ = store.register(ServiceInstance.builder("storefront", "http://10.0.5.1:8080").build());
    DemoServices.NAMES.forEach(production.registry()::discover);
    for (String name : List.of("cart", "payment")) {
      var _ =
          test.blocking()
              .register(
                  ServiceInstance.builder(name, "http://10.9.0.1:8080")
                      .version("2.0.0-rc")
                      .build());
    }
    for (int job = 1; job <= JOBS; job++) {
      competeForLock();
      var _ = production.election("/elections/scheduler").campaign("scheduler-" + job);
    }
    schedule(TICK_MS, this::tick);
  }

  private void competeForLock() {
    var _ =
        production
            .lock("/locks/invoices")
            .acquire()
            .whenComplete((hold, error) ->
                schedule(
                    LOCK_HOLD_MS,
                    () -> {
                      if (hold != null) {
                        var _ = hold.closeAsync();
                      }
                      competeForLock();
                    }));
  }

  /** Generates a few hundred requests per second, at a rate that rises and falls. */
  private void tick() {
    schedule(TICK_MS, this::tick);
    double wave = 1 + 0.4 * Math.sin(ticks++ / 150.0);
    for (int i = 0; i < 10 * wave && callPermits.tryAcquire(); i++) {
      String key = "/shop/carts/" + random.nextInt(CARTS);
      CompletableFuture<?> call =
          random.nextInt(5) == 0
              ? production.put(key, "{\"items\":" + random.nextInt(1, 9) + "}")
              : production.get(key);
      var _ = call.whenComplete((result, error) -> callPermits.release());
    }
  }

  private void schedule(long ms, Runnable task) {
    try {
      var _ = scheduler.schedule(task, ms, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException closed) {
      // The demo is shutting down.
    }
  }

  @Override
  public void close() {
    scheduler.shutdown();
    production.close();
    test.close();
  }
}
