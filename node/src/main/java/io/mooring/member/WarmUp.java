package io.mooring.member;

import io.mooring.api.util.Threads;
import io.mooring.base.Check;
import io.mooring.member.datadir.Engines;
import io.mooring.metrics.Registrar;
import io.mooring.net.grpc.EtcdApi;
import io.vertx.core.json.Json;
import java.util.concurrent.CompletableFuture;

/**
 * Loads on a second thread what the first start in a JVM needs late and what takes long to load:
 * native libraries, the descriptors of the API, and the libraries for metrics and JSON. Netty is
 * not among them: its classes initialize each other, which two threads could do into a deadlock.
 */
public final class WarmUp {

  private WarmUp() {}

  /**
   * Starts the thread, which ends by itself.
   *
   * @param logging completes when loggers may be created; SLF4J drops lines while another thread
   *     initializes it
   */
  public static Thread begin(String engine, String threadName, CompletableFuture<?> logging) {
    Thread thread = Threads.daemon(threadName, () -> load(engine, logging));
    thread.start();
    return thread;
  }

  private static void load(String engine, CompletableFuture<?> logging) {
    try {
      Engines.find().provider(engine).warmUp();
      Registrar unused = new Registrar();
      unused.gauge("gauge", "", () -> 0);
      unused.counter("counter_total", "", () -> 0);
      logging.join();
      Check.present(Json.CODEC, "no codec for JSON");
      Check.that(!EtcdApi.METHODS.isEmpty(), "an API without methods");
    } catch (RuntimeException | LinkageError e) {
      // The start fails in the same way, and reports it.
    }
  }
}
