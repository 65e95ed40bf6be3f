package io.mooring.cli.cluster;

import io.mooring.api.registry.OverrideValue;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.ServiceName;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.util.List;
import java.util.Map;

/**
 * The demo's health-checked instances: two loopback sockets in this process that simulate
 * databases. The demo probes nothing else. The replica goes down briefly every two minutes.
 */
final class DemoDatabases implements AutoCloseable {

  /** The server flag that allows the members to probe these sockets. */
  static final String ALLOW_PROBES_FLAG = "--health-check-networks=127.0.0.1";

  private static final long UP_MS = 90_000;
  private static final long DOWN_MS = 30_000;

  private final RemoteCluster cluster;
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));

  DemoDatabases(RemoteCluster cluster) {
    this.cluster = cluster;
  }

  /** Opens the sockets and registers them as instances. Blocks. */
  void start() {
    register("primary", listen(0).await());
    NetServer replica = listen(0).await();
    register("replica", replica);
    scheduleOutage(replica, replica.actualPort());
  }

  private Future<NetServer> listen(int port) {
    return vertx.createNetServer().connectHandler(NetSocket::close).listen(port, "127.0.0.1");
  }

  private void register(String id, NetServer server) {
    String address = "127.0.0.1:" + server.actualPort();
    Probe probe =
        new Probe("tcp://" + address, 2_000, Probe.DEFAULT_TIMEOUT_MS, 1, 1, Probe.Options.DEFAULT);
    InstanceName name = new InstanceName(ServiceName.of("orders-db"), id);
    InstanceDraft draft =
        InstanceDraft.of(name, "api", List.of("postgres://" + address), Map.of("role", id))
            .putCheck(new HealthCheck("tcp", probe, 0, 0, 0, HealthCheck.State.PASSING, ""));
    cluster.await(
        cluster.client().put(name.servingKey(), draft.toStored(OverrideValue.NONE).encode()));
  }

  private void scheduleOutage(NetServer server, int port) {
    var _ =
        vertx
            .timer(UP_MS)
            .compose(due -> server.close())
            .compose(closed -> vertx.timer(DOWN_MS))
            .compose(due -> listen(port))
            .onSuccess(again -> scheduleOutage(again, port));
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
