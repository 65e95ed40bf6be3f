package io.mooring.peer;

import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.net.URI;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** A proxy that can stop forwarding without closing connections, as a partition does. */
public final class FreezableProxy {

  private final NetServer server;

  /** Vert.x closes a client that is no longer referenced, with its connections. */
  private final NetClient client;

  private final Queue<NetSocket> ends = new ConcurrentLinkedQueue<>();
  private final AtomicInteger connectionsClosedByTarget = new AtomicInteger();
  private final Set<NetSocket> frozenEnds = ConcurrentHashMap.newKeySet();
  private volatile boolean frozen;

  public FreezableProxy(Vertx vertx, URI target) {
    client = vertx.createNetClient();
    server =
        PeerCluster.await(
            vertx
                .createNetServer()
                .connectHandler(
                    near -> {
                      near.pause();
                      client
                          .connect(target.getPort(), target.getHost())
                          .onSuccess(
                              far -> {
                                join(near, far, new AtomicInteger());
                                join(far, near, connectionsClosedByTarget);
                                near.resume();
                              });
                    })
                .listen(0, "127.0.0.1"));
  }

  public URI url() {
    return URI.create("http://127.0.0.1:" + server.actualPort());
  }

  /** Stops forwarding, on open connections and on new ones. */
  public void freeze() {
    frozen = true;
  }

  /** Stops forwarding on the connections that are open. New ones work. */
  void freezeOpenConnections() {
    frozenEnds.addAll(ends);
  }

  /** Closes the frozen connections and forwards on new ones again. */
  public void unfreeze() {
    frozen = false;
    ends.forEach(NetSocket::close);
  }

  /** Connections that the target has closed while the proxy was frozen. */
  int connectionsClosedByTarget() {
    return connectionsClosedByTarget.get();
  }

  private void join(NetSocket from, NetSocket to, AtomicInteger closedWhileFrozen) {
    ends.add(from);
    from.handler(
        bytes -> {
          if (!frozen && !frozenEnds.contains(from)) {
            to.write(bytes);
          }
        });
    from.closeHandler(
        closed -> {
          if (frozen) {
            closedWhileFrozen.incrementAndGet();
          } else {
            to.close();
          }
        });
  }
}
