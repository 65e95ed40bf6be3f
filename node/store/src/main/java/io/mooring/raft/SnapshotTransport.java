package io.mooring.raft;

import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.raft.core.SnapshotMetadata;
import io.vertx.core.Future;

/**
 * Sends the machine's whole state to members that need entries which are no longer in memory, and
 * installs a received state. Called on the raft loop; enqueues and returns.
 *
 * <pre>
 *   durable on the receiver's disk                        by
 *   1. a new engine with the received snapshot, before    {@link RaftDriver#received}
 *   2. a note that this engine is complete                {@link #load}
 *   3. a new log that begins behind it                    the driver
 *   4. that engine in place of the live one               {@link #install}
 * </pre>
 *
 * Each step is durable before the next begins (R24). Step 3 decides: a restart before it finds the
 * old state, a restart after it the new one.
 */
public interface SnapshotTransport {

  /** The transport of a cluster with one member, which no other member can be behind. */
  SnapshotTransport NONE =
      new SnapshotTransport() {
        @Override
        public void send(long memberId, long term) {
          throw new IllegalStateException("a snapshot for member " + memberId + " of no cluster");
        }

        @Override
        public void cancelSends() {}

        @Override
        public Future<Void> load(Loop caller, SnapshotMetadata snapshot) {
          return Future.failedFuture("no snapshot was received");
        }

        @Override
        public Future<View> install(Loop caller, SnapshotMetadata snapshot) {
          return Future.failedFuture("no snapshot is loaded");
        }
      };

  /**
   * Sends this member's state to another. {@link RaftDriver#snapshotSent} reports the end, also
   * after a failure.
   *
   * @param term in which this member leads
   */
  void send(long memberId, long term);

  /**
   * Cancels all sends, without reports: this member no longer leads, so the receivers would refuse
   * its snapshots in the end.
   */
  void cancelSends();

  /**
   * Ends the loading of the received snapshot: checks its engine, and durably marks it complete.
   *
   * @param caller the loop that the future resumes on
   * @return fails when the snapshot cannot be loaded; nothing has changed then
   */
  Future<Void> load(Loop caller, SnapshotMetadata snapshot);

  /**
   * Replaces the live engine with the loaded one, durably, and moves the machine to it. Everything
   * committed before has been applied, and nothing is applied until this has ended. A failure stops
   * the member.
   *
   * @param caller the loop that the future resumes on
   * @return the published view of the new state
   */
  Future<View> install(Loop caller, SnapshotMetadata snapshot);
}
