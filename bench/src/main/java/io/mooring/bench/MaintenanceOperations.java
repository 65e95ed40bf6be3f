package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.bench.target.LocalServers;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Maintenance operations on a running cluster. Each method blocks until its operation completes.
 */
record MaintenanceOperations(ConnectedTarget cluster) {

  private static final int PROBE_PAUSE_MS = 100;

  private LocalServers servers() {
    return cluster.servers();
  }

  void saveBackup(int member) throws IOException {
    await(callMaintenance(servers().endpoints().get(member), "Snapshot"));
  }

  /**
   * Restarts a member gracefully, as a process supervisor would, and adds {@code flags}
   * permanently.
   */
  void restart(int member, String... flags) throws IOException {
    servers().stop(member);
    start(member, flags);
  }

  void killAndStart(int member, String... flags) throws IOException {
    servers().kill(member);
    start(member, flags);
  }

  /** Restarts a member without its data, so that the cluster replaces it. */
  void replace(int member) throws IOException {
    servers().stop(member);
    servers().deleteData(member);
    start(member);
  }

  private void start(int member, String... flags) throws IOException {
    servers().addFlags(member, List.of(flags));
    servers().startMember(member);
    cluster.awaitReady(RegistryScenario.TIMEOUT_SECONDS, /* isEmpty= */ false);
  }

  /** Compacts to a revision, and waits until every member's engine has reclaimed that history. */
  void compact(long revision) throws IOException {
    var request = CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    for (Endpoint member : servers().endpoints()) {
      try {
        await(cluster.admin.send(member, "/etcdserverpb.KV/Compact", request));
      } catch (IOException e) {
        // Expected after the first member. A member waits for its engine before returning this
        // error.
        if (!String.valueOf(e.getMessage()).contains("has been compacted")) {
          throw e;
        }
      }
    }
  }

  /**
   * Defragments all members concurrently, as happens when {@code etcdctl defrag --cluster} times
   * out.
   *
   * @return the latency of the slowest put to any member during that time, in microseconds
   */
  double defragmentAll() throws IOException {
    List<Endpoint> members = servers().endpoints();
    CompletableFuture<Void> all =
        Waits.all(members.stream().map(member -> callMaintenance(member, "Defragment")).toList());
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("bench-probe")).build();
    long slowestNs = 0;
    do {
      long beganNs = System.nanoTime();
      await(
          Waits.all(
              members.stream()
                  .map(member -> cluster.admin.send(member, "/etcdserverpb.KV/Put", put))
                  .toList()));
      slowestNs = Math.max(slowestNs, System.nanoTime() - beganNs);
      Waits.pause(PROBE_PAUSE_MS);
    } while (!all.isDone());
    await(all);
    return slowestNs / 1e3;
  }

  private CompletableFuture<?> callMaintenance(Endpoint member, String method) {
    return cluster.admin.send(
        member, "/etcdserverpb.Maintenance/" + method, Empty.getDefaultInstance());
  }
}
