package io.mooring.net.http;

import io.mooring.eventloop.VertxLoop;
import io.mooring.net.vertx.VerticleLoops;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Starts and stops the {@link ClientVerticle} of every client loop of a member. */
public final class ClientServer {

  private final Vertx vertx;
  private final ClientConnections connections;
  private final List<Integer> ports;
  private final List<String> deployments;

  private ClientServer(
      Vertx vertx, ClientConnections connections, List<Integer> ports, List<String> deployments) {
    this.vertx = vertx;
    this.connections = connections;
    this.ports = ports;
    this.deployments = deployments;
  }

  /**
   * Starts listening.
   *
   * @param vertx must have the transport of a {@link ConnectionAcceptor}
   * @param loopCount client loops, 1 or more
   * @param connections protects the member from the connections that are accepted
   * @param handlersOf builds the handlers of a loop; called once for each loop, on that loop
   * @return the running server; fails with a message that names the address if one cannot be bound
   */
  public static Future<ClientServer> start(
      Vertx vertx,
      List<ClientListener> listeners,
      int loopCount,
      ClientConnections connections,
      Function<VertxLoop, ClientHandlers> handlersOf) {
    List<ClientVerticle> verticles = new ArrayList<>();
    List<Future<String>> deployed = new ArrayList<>();
    for (int i = 0; i < loopCount; i++) {
      ClientVerticle verticle = new ClientVerticle(listeners, connections, handlersOf);
      verticles.add(verticle);
      deployed.add(VerticleLoops.deploy(vertx, verticle));
    }
    return Future.join(deployed)
        .map(
            all -> {
              connections.setListening(true);
              return new ClientServer(
                  vertx,
                  connections,
                  verticles.get(0).ports(),
                  deployed.stream().map(Future::result).toList());
            })
        .recover(cause -> undeploy(vertx, deployed).transform(done -> Future.failedFuture(cause)));
  }

  /** The bound ports, in the order of the listeners. */
  public List<Integer> ports() {
    return ports;
  }

  /**
   * Stops listening, waits up to 7 s for open calls, and closes every connection. Vert.x alone
   * would keep accepting until its last loop stops, so clients of the first would reconnect to this
   * member.
   */
  public Future<Void> stop() {
    return connections
        .closeListeners()
        .compose(closed -> Future.join(deployments.stream().map(vertx::undeploy).toList()))
        .mapEmpty();
  }

  private static Future<Void> undeploy(Vertx vertx, List<Future<String>> deployed) {
    List<Future<Void>> undeployed = new ArrayList<>();
    for (Future<String> one : deployed) {
      if (one.succeeded()) {
        undeployed.add(vertx.undeploy(one.result()));
      }
    }
    return Future.join(undeployed).mapEmpty();
  }
}
