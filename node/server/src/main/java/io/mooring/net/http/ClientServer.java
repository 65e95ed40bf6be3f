package io.mooring.net.http;

import io.mooring.eventloop.VertxLoop;
import io.mooring.net.vertx.VerticleLoops;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Starts and stops a member's {@link ClientVerticle}s, one per client event loop. */
public final class ClientServer {

  private final Vertx vertx;
  private final ClientConnections connections;
  private final List<ClientVerticle> verticles;
  private final List<Integer> ports;
  private final List<String> deployments;

  private ClientServer(
      Vertx vertx,
      ClientConnections connections,
      List<ClientVerticle> verticles,
      List<String> deployments) {
    this.vertx = vertx;
    this.connections = connections;
    this.verticles = verticles;
    this.ports = verticles.get(0).ports();
    this.deployments = deployments;
  }

  /**
   * Starts listening.
   *
   * @param vertx must use the transport from a {@link ConnectionAcceptor}
   * @param loopCount the number of client event loops, at least 1
   * @param connections limits and guards the accepted connections
   * @param handlerFactory builds an event loop's handlers; called once per loop, on that loop
   * @return the running server; if an address cannot be bound, fails with a message that names it
   */
  public static Future<ClientServer> start(
      Vertx vertx,
      List<ClientListener> listeners,
      int loopCount,
      ClientConnections connections,
      Function<VertxLoop, ClientHandlers> handlerFactory) {
    List<ClientVerticle> verticles = new ArrayList<>();
    List<Future<String>> deployed = new ArrayList<>();
    for (int i = 0; i < loopCount; i++) {
      ClientVerticle verticle = new ClientVerticle(listeners, connections, handlerFactory);
      verticles.add(verticle);
      deployed.add(VerticleLoops.deploy(vertx, verticle));
    }
    return Future.join(deployed)
        .map(all -> {
          connections.setListening(true);
          return new ClientServer(
              vertx, connections, verticles, deployed.stream().map(Future::result).toList());
        })
        .recover(cause -> undeploy(vertx, deployed).transform(done -> Future.failedFuture(cause)));
  }

  /** Returns the bound ports, in listener order. */
  public List<Integer> ports() {
    return ports;
  }

  /**
   * Stops listening, and moves the HTTP/2 clients away over up to 5 s; see {@link GradualShutdown}.
   * Call {@link #stop} next. The two calls together take at most 8 s.
   */
  public Future<Void> shedConnections() {
    vertx.setTimer(GradualShutdown.DEADLINE_MS, id -> connections.closeAll());
    return connections
        .closeListeners()
        .compose(closed ->
            Future.join(
                verticles.stream().map(each -> each.shedConnections(verticles.size())).toList()))
        .mapEmpty();
  }

  /**
   * Stops listening, waits up to 7 s for open calls, and closes every connection. The listeners
   * close first because Vert.x would keep accepting until its last event loop stops, so clients of
   * the first loop would reconnect to this member.
   */
  public Future<Void> stop() {
    return connections
        .closeListeners()
        .compose(closed -> Future.join(deployments.stream().map(vertx::undeploy).toList()))
        .mapEmpty();
  }

  private static Future<Void> undeploy(Vertx vertx, List<Future<String>> deployed) {
    List<Future<Void>> undeployed = new ArrayList<>();
    for (Future<String> deployment : deployed) {
      if (deployment.succeeded()) {
        undeployed.add(vertx.undeploy(deployment.result()));
      }
    }
    return Future.join(undeployed).mapEmpty();
  }
}
