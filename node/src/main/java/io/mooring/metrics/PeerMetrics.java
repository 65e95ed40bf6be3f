package io.mooring.metrics;

import io.mooring.machine.View;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.peer.PeerMeter;
import io.mooring.peer.PeerMeter.SnapshotMeter;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** Peer transport metrics. Each series is labeled with the peer's ID in hexadecimal. */
public final class PeerMetrics {

  private static final String[] TO = {"To"};
  private static final String[] FROM = {"From"};
  private static final String[] LOCAL_AND_REMOTE = {"Local", "Remote"};

  private final MetricsRegistrar metrics;
  private final Supplier<View> view;
  private final Map<Long, PeerMeter> meters;

  private PeerMetrics(MetricsRegistrar metrics, Supplier<View> view, Map<Long, PeerMeter> meters) {
    this.metrics = metrics;
    this.view = view;
    this.meters = meters;
  }

  /**
   * Registers the metrics.
   *
   * @param memberId this member's ID
   * @param view supplies the latest state, which lists the removed members
   * @param meters traffic by peer ID; peers may be added later
   */
  public static void register(
      MetricsRegistrar metrics, long memberId, Supplier<View> view, Map<Long, PeerMeter> meters) {
    PeerMetrics peers = new PeerMetrics(metrics, view, meters);
    peers.registerMessages();
    peers.registerSnapshots("send", "sent to", TO, meter -> meter.snapshotsSent);
    peers.registerSnapshots("receive", "received from", FROM, meter -> meter.snapshotsReceived);
    peers.registerLinks(hex(memberId));
  }

  private void registerMessages() {
    registerPeerCounter(
        "sent_bytes", "Total bytes sent to peers.", TO, meter -> meter.sentBytes.sum());
    registerPeerCounter(
        "sent_failures",
        "Total number of outgoing peer messages dropped.",
        TO,
        meter -> meter.sendFailures.sum());
    registerPeerCounter(
        "received_bytes",
        "Total bytes received from peers.",
        FROM,
        meter -> meter.receivedBytes.sum());
    registerPeerCounter(
        "received_failures",
        "Total number of incoming peer messages dropped.",
        FROM,
        meter -> meter.receiveFailures.sum());
    metrics.histograms(
        "etcd_network_peer_round_trip_time_seconds",
        "Round-trip time between peers.",
        MetricsRegistrar.SECONDS,
        TO,
        all -> forEachPeer((to, meter) -> all.add(List.of(meter.roundTripsNs), to)));
  }

  private void registerLinks(String local) {
    metrics.counters(
        "etcd_network_disconnected_peers_total",
        "Total number of peer connections lost.",
        LOCAL_AND_REMOTE,
        series ->
            forEachPeer((remote, meter) -> series.add(meter.disconnects.sum(), local, remote)));
    metrics.gauges(
        "etcd_network_active_peers",
        "Number of active peer connections.",
        LOCAL_AND_REMOTE,
        series ->
            forEachPeer((remote, meter) -> series.add(meter.isActive() ? 1 : 0, local, remote)));
    metrics.gauges(
        "etcd_network_known_peers",
        "1 for each cluster member, including this one, and 0 for each removed member.",
        LOCAL_AND_REMOTE,
        series -> {
          MemberTable members = view.get().members();
          members.list().forEach(member -> series.add(1, local, hex(member.getID())));
          members.removed().forEach(id -> series.add(0, local, hex(id)));
        });
  }

  /**
   * Registers the Raft snapshot metrics for one direction. The byte counter has a Mooring name,
   * because etcd has no equivalent.
   */
  private void registerSnapshots(
      String direction,
      String helpPhrase,
      String[] label,
      Function<PeerMeter, SnapshotMeter> snapshotMeter) {
    String name = "etcd_network_snapshot_" + direction;
    metrics.counters(
        name + "_success",
        "Total number of Raft snapshots " + helpPhrase + " peers.",
        label,
        series ->
            forEachPeer((id, meter) -> series.add(snapshotMeter.apply(meter).succeeded.sum(), id)));
    metrics.counters(
        name + "_failures",
        "Total number of Raft snapshots that failed while being " + helpPhrase + " peers.",
        label,
        series ->
            forEachPeer((id, meter) -> series.add(snapshotMeter.apply(meter).failed.sum(), id)));
    metrics.gauges(
        name + "_inflights_total",
        "Number of Raft snapshots currently being " + helpPhrase + " peers.",
        label,
        series ->
            forEachPeer((id, meter) -> series.add(snapshotMeter.apply(meter).inFlight(), id)));
    metrics.histograms(
        name + "_total_duration_seconds",
        "Time to transfer and install Raft snapshots " + helpPhrase + " peers.",
        MetricsRegistrar.SECONDS,
        label,
        all ->
            forEachPeer(
                (id, meter) -> all.add(List.of(snapshotMeter.apply(meter).durationsNs), id)));
    metrics.counters(
        "mooring_network_snapshot_" + direction + "_bytes_total",
        "Total bytes of Raft snapshots " + helpPhrase + " peers.",
        label,
        series ->
            forEachPeer((id, meter) -> series.add(snapshotMeter.apply(meter).bytes.sum(), id)));
  }

  private void registerPeerCounter(
      String name, String help, String[] label, ToDoubleFunction<PeerMeter> value) {
    metrics.counters(
        "etcd_network_peer_" + name + "_total",
        help,
        label,
        series -> forEachPeer((id, meter) -> series.add(value.applyAsDouble(meter), id)));
  }

  private interface Visitor {
    void visit(String id, PeerMeter meter);
  }

  /** Visits all peers except those that were removed from the cluster. */
  private void forEachPeer(Visitor visitor) {
    MemberTable members = view.get().members();
    meters.forEach((id, meter) -> {
      if (!members.wasRemoved(id)) {
        visitor.visit(hex(id), meter);
      }
    });
  }

  private static String hex(long id) {
    return Long.toHexString(id);
  }
}
