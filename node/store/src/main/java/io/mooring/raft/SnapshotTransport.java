package io.mooring.raft;

import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.raft.core.SnapshotMetadata;
import io.vertx.core.Future;

/**
 * Sends Raft snapshots to members whose next entries are no longer available, and installs received
 * snapshots. Called on the Raft event loop; its methods only enqueue work.
 *
 * <pre>
 *   made durable on the receiver's disk                   by
 *   1. a new engine with the received snapshot, before    {@link RaftDriver#receive}
 *   2. a marker that this engine is complete              {@link #load}
 *   3. a new log that starts after the snapshot           the driver
 *   4. the switch from the live engine to the new one     {@link #install}
 * </pre>
 *
 * <p>Each step is durable before the next begins (R24). Step 3 is the commit point: a restart
 * before it finds the old state, and a restart after it finds the new one.
 */
public interface SnapshotTransport {

  /**
   * Sends this member's state to another member. Completion, including failure, is reported through
   * {@link RaftDriver#reportSnapshotSent}.
   *
   * @param term the term in which this member is leader
   */
  void send(long memberId, long term);

  /**
   * Cancels all transfers without reporting their completion. This member is no longer the leader,
   * so the receivers would ultimately reject its snapshots.
   */
  void cancelSends();

  /**
   * Finishes loading the received snapshot: verifies its engine, and durably marks it as complete.
   *
   * @param caller the loop on which the future completes
   * @return a future that fails if the snapshot cannot be loaded, in which case nothing has changed
   */
  Future<Void> load(Loop caller, SnapshotMetadata snapshot);

  /**
   * Durably replaces the live engine with the loaded one, and switches the state machine to it. All
   * previously committed entries have been applied by then, and nothing more is applied until this
   * has finished. A failure stops the member.
   *
   * @param caller the loop on which the future completes
   * @return the published view of the new state
   */
  Future<View> install(Loop caller, SnapshotMetadata snapshot);
}
