package io.mooring.peer;

import io.mooring.eventloop.Loop;
import io.mooring.raft.core.Message;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * Loads and installs snapshots from other members, one at a time. Called on the peer event loop.
 */
public interface SnapshotSink {

  /**
   * Describes a stream of chunks.
   *
   * @param snapshot the message to pass to Raft once the snapshot is complete
   * @param minBytes a lower bound on the snapshot's size, or 0 if the sender doesn't know it
   * @param transferId the same for all streams of one snapshot
   * @param firstChunk the zero-based number of the stream's first chunk
   */
  record Header(
      Message.InstallSnapshot snapshot, long minBytes, long transferId, long firstChunk) {}

  /**
   * Starts or resumes receiving a snapshot. Resuming invalidates the snapshot's previous stream.
   *
   * @param caller the event loop on which the futures complete
   * @return null if another snapshot is being received or installed, or this member has discarded
   *     the partial snapshot to be resumed
   */
  @Nullable Incoming begin(Loop caller, Header header);

  /** One stream of an incoming snapshot. */
  interface Incoming {

    /**
     * Loads the next chunk. Call only after the previous chunk has been loaded.
     *
     * @param bytes the chunk, which must not be modified afterward
     * @return completes once the chunk is loaded, with true if it was the last; fails if the
     *     snapshot is corrupt or does not fit on the disk
     */
    Future<Boolean> loadChunk(byte[] bytes);

    /**
     * Installs the snapshot after its last chunk has been loaded.
     *
     * @return whether the snapshot was installed; false if this member no longer needs it
     */
    Future<Boolean> install();

    /**
     * Keeps the received data for a while after the stream breaks, so that a new stream can resume
     * the transfer. Has no effect after {@link #install}.
     */
    void suspend();

    /** Deletes the received data. Has no effect after {@link #install}. */
    void abandon();
  }
}
