package io.mooring.console;

import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.admission.StoreCapacity;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.storage.EngineStats;
import io.mooring.background.HistoryStats;
import io.mooring.base.HealthWarnings;
import io.mooring.base.Histogram;
import io.mooring.base.MemberInfo;
import io.mooring.base.Resources;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.peer.PeerMeter;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RaftStatus;
import io.mooring.read.StoreStats;
import io.mooring.service.inquiry.PeerQueries;
import io.mooring.watch.WatchHub;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The statistics that a member reports about itself: the subset of its metrics that the console
 * shows. They contain no keys, and reading them never blocks. Thread-safe.
 *
 * @param peers the traffic meter for each other member
 * @param hubs one per client event loop
 * @param uptimeNs the time since the member started
 */
public record MemberStats(
    MemberInfo member,
    Consensus consensus,
    MemberLinks links,
    Map<Long, PeerMeter> peers,
    Storage storage,
    List<WatchHub> hubs,
    TrafficSampler traffic,
    LongSupplier uptimeNs,
    HealthWarnings warnings) {

  static final String TOPIC = "figures";

  /** The meters for the disk, key history, Raft log and storage engine. */
  public record Storage(
      StoreCapacity capacity,
      DiskSpaceMonitor disk,
      HistoryStats history,
      Histogram logSyncsNs,
      Histogram engineWritesNs) {}

  /** Registers the peer query handlers. Like the metrics, they require no authentication. */
  void registerQueryHandlers(PeerQueries peerQueries) {
    peerQueries.register(
        TOPIC, Privilege.NOTHING, (context, arguments) -> Future.succeededFuture(read()));
    peerQueries.register(
        TrafficSampler.TOPIC,
        Privilege.NOTHING,
        (context, arguments) -> Future.succeededFuture(traffic.samples()));
  }

  private JsonObject read() {
    RaftStatus raft = consensus.status();
    View view = consensus.view();
    Runtime runtime = Runtime.getRuntime();
    JsonObject stats =
        new JsonObject()
            .put("version", member.ownVersion())
            .put("uptimeSeconds", uptimeNs.getAsLong() / 1e9)
            .put("heapUsed", runtime.totalMemory() - runtime.freeMemory())
            .put("heapMax", Resources.PROCESS.heapBytes()) // both are process-wide
            .put("term", raft.term())
            .put("commitIndex", raft.commitIndex())
            .put("appliedIndex", raft.appliedIndex())
            .put("revision", view.revision())
            .put("compactRevision", Math.max(0, view.compactRevision()))
            .put("traffic", traffic.read())
            .put("dangers", activeWarnings());
    putStore(stats, view);
    putWatchers(stats);
    putPeers(stats, view);
    return stats;
  }

  private void putStore(JsonObject stats, View view) {
    StoreStats store = StoreStats.of(view);
    EngineStats engine = view.engine().stats();
    stats
        .put("engine", member.engine())
        .put("keys", store.keyCount())
        .put("dataSize", StoreStats.logicalBytes(view))
        .put("dbSize", store.allocatedBytes())
        .put("dbSizeInUse", store.inUseBytes())
        .put("engineFiles", engine.diskBytes())
        .put("engineFilesInUse", engine.diskBytesInUse())
        .put("engineHeap", store.heapBytes())
        .put("backlogEntries", store.backlogEntries())
        .put("backlogSize", store.backlogBytes())
        .put("openSnapshots", store.openSnapshots())
        .put("removedVersions", engine.removedVersions())
        .put("historySeconds", storage.history.ageSeconds().getAsDouble())
        .put("historyShare", storage.history.share().getAsDouble())
        .put("logSyncs", durations(storage.logSyncsNs))
        .put("engineWrites", durations(storage.engineWritesNs));
    long quota = storage.capacity.limitBytes(view);
    if (quota != StoreCapacity.UNKNOWN) {
      stats.put("quota", quota).put("quotaUsed", storage.capacity.usedBytes(view));
    }
    long free = storage.disk.freeBytes();
    if (free != Long.MAX_VALUE) {
      stats
          .put("diskFree", free)
          .put("diskSize", storage.disk.totalBytes())
          .put("diskFull", storage.disk.isNearlyFull());
    }
  }

  private JsonArray activeWarnings() {
    JsonArray raised = new JsonArray();
    for (HealthWarnings.HealthWarning warning : warnings.all()) {
      String advice = warning.advice();
      if (advice != null) {
        raised.add(JsonObject.of("id", warning.id(), "title", warning.title(), "advice", advice));
      }
    }
    return raised;
  }

  private void putWatchers(JsonObject stats) {
    int watchers = hubs.stream().mapToInt(WatchHub::watcherCount).sum();
    int synced = hubs.stream().mapToInt(WatchHub::syncedCount).sum();
    stats
        .put("watchers", watchers + traffic.catalogueWatchers())
        .put("slowWatchers", Math.max(0, watchers - synced));
  }

  private void putPeers(JsonObject stats, View view) {
    JsonObject matches = new JsonObject();
    JsonObject roundTrips = new JsonObject();
    JsonArray sending = new JsonArray();
    boolean receiving = false;
    for (Member other : view.members().list()) {
      String id = Long.toHexString(other.getID());
      long match = links.matchIndex(other.getID());
      if (match > 0) { // A new leader's match index for a member is 0 until that member responds.
        matches.put(id, match);
      }
      PeerMeter peer = peers.get(other.getID());
      if (peer == null) {
        continue;
      }
      roundTrips.put(id, durations(peer.roundTripsNs));
      if (peer.snapshotsSent.inFlight() > 0) {
        sending.add(new JsonObject().put("to", id).put("sent", peer.snapshotsSent.latestBytes()));
      }
      receiving |= peer.snapshotsReceived.inFlight() > 0;
    }
    stats
        .put("matchIndexes", matches)
        .put("roundTrips", roundTrips)
        .put("sendingSnapshots", sending)
        .put("receivingSnapshot", receiving);
  }

  /** Returns the count and sum of all durations since startup. */
  private static JsonObject durations(Histogram ns) {
    return new JsonObject().put("count", ns.count()).put("seconds", ns.sum() / 1e9);
  }
}
