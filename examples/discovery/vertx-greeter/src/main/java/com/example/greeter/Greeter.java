package com.example.greeter;

import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import java.time.Duration;

/** A Vert.x service that answers with its name. Start as many as you like. */
public final class Greeter {
  private Greeter() {}

  public static void main(String[] args) {
    if (args.length < 1 || args.length > 2) {
      System.err.println("usage: java -jar vertx-greeter.jar NAME [MOORING_ENDPOINTS]");
      System.exit(2);
    }
    String name = args[0];
    MooringClient mooring =
        MooringClient.builder()
            .endpoints(args.length > 1 ? args[1] : "localhost:2379")
            .timeout(Duration.ofMinutes(1))
            .build();
    // A closed client leaves the registry at once; a killed one when its session expires.
    Runtime.getRuntime().addShutdownHook(new Thread(mooring::close));

    // Over HTTP/2, a client without a read timeout may wait forever for a server that was killed.
    HttpServer server =
        Vertx.vertx()
            .createHttpServer(new HttpServerOptions().setHttp2ClearTextEnabled(false))
            .requestHandler(request -> request.response().end("Hello from " + name + "\n"))
            .listen(0, "127.0.0.1")
            .await();

    String url = "http://127.0.0.1:" + server.actualPort();
    mooring
        .registry()
        .register(ServiceInstance.builder("greeter", url).build())
        .whenComplete(
            (registration, failure) -> {
              if (failure != null) {
                System.err.println("cannot register: " + failure.getMessage());
                System.exit(1);
              }
              System.out.println(name + " is registered at " + url);
            });
  }
}
