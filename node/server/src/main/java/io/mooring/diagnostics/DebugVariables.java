package io.mooring.diagnostics;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RaftStatus;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

/**
 * The content of etcd's {@code /debug/vars} page, for inspecting a running member: Raft state, read
 * replicas, regions and heap size. The fields use etcd's and Go's names where those apply.
 * Thread-safe.
 */
public final class DebugVariables {

  private final long memberId;
  private final Consensus consensus;
  private final MemberLinks links;

  public DebugVariables(long memberId, Consensus consensus, MemberLinks links) {
    this.memberId = memberId;
    this.consensus = consensus;
    this.links = links;
  }

  /** Returns the current values. */
  public JsonObject read() {
    Runtime runtime = Runtime.getRuntime();
    long used = runtime.totalMemory() - runtime.freeMemory();
    return new JsonObject()
        // Omit the arguments, which may be sensitive.
        .put("cmdline", new JsonArray().add("mooring"))
        .put(
            "memstats",
            new JsonObject()
                .put("Alloc", used)
                .put("HeapAlloc", used)
                .put("HeapSys", runtime.totalMemory()))
        .put("raft.status", raftStatus())
        .put(
            "mooring.readReplicas",
            new JsonArray(links.replicas().stream().map(ReplicaJson::of).toList()))
        .put("mooring.regions", RegionJson.of(links.regions()));
  }

  private JsonObject raftStatus() {
    RaftStatus status = consensus.status();
    boolean isLeader = status.leaderId() == memberId;
    return new JsonObject()
        .put("id", Long.toHexString(memberId))
        .put("term", status.term())
        .put("commit", status.commitIndex())
        .put("lead", Long.toHexString(status.leaderId()))
        .put("raftState", isLeader ? "StateLeader" : "StateFollower")
        .put("applied", status.appliedIndex())
        .put("progress", isLeader ? progress() : new JsonObject());
  }

  private JsonObject progress() {
    JsonObject progress = new JsonObject();
    for (Member member : consensus.view().members().list()) {
      if (member.getID() != memberId) {
        long match = links.matchIndex(member.getID());
        progress.put(Long.toHexString(member.getID()), new JsonObject().put("match", match));
      }
    }
    return progress;
  }
}
