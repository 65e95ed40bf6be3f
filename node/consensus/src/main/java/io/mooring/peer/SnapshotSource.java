package io.mooring.peer;

import io.mooring.eventloop.Loop;
import io.mooring.raft.core.SnapshotMetadata;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** Provides snapshots of this member's state for other members. Called on the peer loop. */
public interface SnapshotSource {

  /**
   * Takes a snapshot of the current state.
   *
   * @param caller loop on which the futures complete
   */
  Future<Opened> open(Loop caller);

  /** Called when a member has refused a snapshot, perhaps because it has found damage in it. */
  default void refused() {}

  /** A snapshot that is being sent. It uses heap and disk of this member until it is closed. */
  interface Opened extends AutoCloseable {

    /** The log position and the configuration that the snapshot includes. */
    SnapshotMetadata metadata();

    /** A lower bound of the snapshot's size. */
    long leastBytes();

    /**
     * Reads the next chunk. To be called when the one before has completed.
     *
     * @return the chunk, which never changes, or null after the last one
     */
    Future<byte @Nullable []> next();

    /** Releases the snapshot. A second call has no effect. */
    @Override
    void close();
  }
}
