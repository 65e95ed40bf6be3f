package io.mooring.it.registry.model;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The health pages of the probed instances: one server, with a path for each. */
final class Targets implements AutoCloseable {

  private final Set<String> failing = ConcurrentHashMap.newKeySet();
  private final HttpServer server;

  Targets() {
    try {
      server = HttpServer.create(new InetSocketAddress(Instance.HOST, 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.createContext(
        "/",
        exchange -> {
          boolean fails = failing.contains(exchange.getRequestURI().getPath());
          exchange.sendResponseHeaders(fails ? 503 : 200, -1);
          exchange.close();
        });
    server.start();
  }

  String urlOf(Instance instance) {
    return "http://" + Instance.HOST + ":" + server.getAddress().getPort() + pathOf(instance);
  }

  void fail(Instance instance) {
    failing.add(pathOf(instance));
  }

  void recover(Instance instance) {
    failing.remove(pathOf(instance));
  }

  private static String pathOf(Instance instance) {
    return "/" + instance.id();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
