package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.sim.KeySpace;
import io.mooring.sim.WorkloadRequests;

/**
 * Asks a member with a small heap to delete keys that it has not applied yet. Together, the keys
 * are too large for its heap, so the member must catch up and reject the delete (M16). A member
 * that relied on its stale state would see an empty range and admit the delete.
 */
final class LaggingDelete {

  private static final int KEYS = 4;
  private static final String PADDING = "-".repeat(SimulatedCapacity.SMALL_HEAP_BYTES / KEYS);

  /**
   * Long enough for the puts to complete, but short enough for the delete to get a response before
   * it times out.
   */
  private static final long LAG_NS = Settings.SECOND;

  private final World world;
  private final Incarnation lagging;
  private final String prefix;
  private int acknowledged;

  LaggingDelete(Incarnation lagging) {
    this.world = lagging.world;
    this.lagging = lagging;
    this.prefix = "lagging/" + world.nowNs() + "/";
  }

  /** Hangs the member's engine, and meanwhile writes the keys through another member. */
  void start() {
    world.countFault("hung disk");
    world.trace.recordEvent(
        "engine disk of member %d hangs for %d ms", lagging.member.id, LAG_NS / Settings.MS);
    lagging.hangEngine(LAG_NS);
    world.members().stream()
        .filter(member -> member != lagging.member && member.isUp())
        .findFirst()
        .ifPresent(this::putKeys);
  }

  private void putKeys(SimulatedMember writer) {
    for (int i = 0; i < KEYS; i++) {
      PutRequest request = WorkloadRequests.put(prefix + i + PADDING, "value", false);
      world.transport.call(
          writer,
          (incarnation, context) -> incarnation.kv.put(context, request),
          PutResponse.parser(),
          response -> {
            acknowledged += response.ok() ? 1 : 0;
            if (acknowledged == KEYS) {
              deleteKeys();
            }
          });
    }
  }

  private void deleteKeys() {
    DeleteRangeRequest request =
        DeleteRangeRequest.newBuilder()
            .setKey(KeySpace.bytes(prefix))
            .setRangeEnd(KeySpace.prefixEnd(prefix))
            .build();
    world.count("delete at a lagging member");
    world.transport.call(
        lagging.member,
        (incarnation, context) -> incarnation.kv.deleteRange(context, request),
        DeleteRangeResponse.parser(),
        response -> {
          boolean restarted = lagging.member.incarnation() != lagging; // perhaps with a larger heap
          that(
              !response.ok() || restarted,
              () -> "M16 " + lagging.member + " admitted a delete that exceeds its heap");
        });
  }
}
