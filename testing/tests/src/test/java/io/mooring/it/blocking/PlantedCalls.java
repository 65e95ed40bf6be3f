package io.mooring.it.blocking;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.locks.LockSupport;

/** Makes each kind of blocking call on an event loop, and one on a worker, where it is allowed. */
final class PlantedCalls {

  private PlantedCalls() {}

  public static void main(String[] arguments) throws Exception {
    Path directory = Path.of(arguments[0]);
    List<MvccEngine> engines = new ArrayList<>();
    for (EngineProvider provider : ServiceLoader.load(EngineProvider.class)) {
      Path own = Files.createDirectory(directory.resolve(provider.name()));
      engines.add(provider.open(EngineConfig.of(own, cause -> {}, new PinRegistry())));
    }
    Deployable blocking =
        context -> {
          Files.writeString(directory.resolve("file"), "planted");
          Thread.sleep(1);
          LockSupport.parkNanos(1);
          InetAddress.getAllByName("localhost");
          engines.forEach(PlantedCalls::read);
          return Future.succeededFuture();
        };
    Vertx vertx = Vertx.vertx();
    vertx.deployVerticle(blocking).await();
    vertx.executeBlocking(() -> Files.getLastModifiedTime(directory)).await();
    engines.forEach(MvccEngine::close);
    vertx.close().await();
  }

  private static void read(MvccEngine engine) {
    try (Snapshot snapshot = engine.snapshot();
        var keys = snapshot.range(new byte[1], null, 1)) {
      keys.next();
    }
  }
}
