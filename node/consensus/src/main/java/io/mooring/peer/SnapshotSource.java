package io.mooring.peer;

import io.mooring.eventloop.Loop;
import io.mooring.raft.core.SnapshotMetadata;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** Provides snapshots of this member's state to send to peers. Called on the peer event loop. */
public interface SnapshotSource {

  /**
   * Takes a snapshot of the current state.
   *
   * @param caller the event loop on which the futures complete
   */
  Future<Outgoing> open(Loop caller);

  /** Called when a peer rejects a snapshot, possibly because it found corruption. */
  default void onRejected() {}

  /** An outgoing snapshot. It uses heap and disk space on this member until it is closed. */
  interface Outgoing extends AutoCloseable {

    /** Returns the snapshot's log position and Raft configuration. */
    SnapshotMetadata metadata();

    /** Returns a lower bound on the snapshot's size. */
    long minBytes();

    /**
     * Reads the next chunk. Call only after the previous read has completed.
     *
     * @return the chunk, which is never modified, or null after the last one
     */
    Future<byte @Nullable []> next();

    /** Releases the snapshot. A second call has no effect. */
    @Override
    void close();
  }
}
