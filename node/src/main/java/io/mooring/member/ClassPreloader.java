package io.mooring.member;

import io.mooring.api.util.Threads;
import io.mooring.base.Check;
import io.mooring.member.datadir.Engines;
import io.mooring.net.grpc.EtcdApi;
import io.vertx.core.json.Json;
import java.util.concurrent.CompletableFuture;

/**
 * Preloads, on a background thread, the slow-loading parts that a JVM's first startup doesn't need
 * until later: native libraries, the API's protobuf descriptors, and the JSON library. Netty is
 * excluded, because its classes initialize each other and two threads could deadlock.
 */
public final class ClassPreloader {

  private ClassPreloader() {}

  /**
   * Starts the thread, which exits when it is done.
   *
   * @param logging completes when loggers may be created; SLF4J drops messages while another thread
   *     is initializing it
   */
  public static Thread start(String engine, String threadName, CompletableFuture<?> logging) {
    Thread thread = Threads.daemon(threadName, () -> load(engine, logging));
    thread.start();
    return thread;
  }

  private static void load(String engine, CompletableFuture<?> logging) {
    try {
      Engines.find().provider(engine).warmUp();
      logging.join();
      Check.present(Json.CODEC, "the JSON codec is missing");
      Check.that(!EtcdApi.METHODS.isEmpty(), "the etcd API has no methods");
    } catch (RuntimeException | LinkageError e) {
      // Startup will hit the same failure and report it.
    }
  }
}
