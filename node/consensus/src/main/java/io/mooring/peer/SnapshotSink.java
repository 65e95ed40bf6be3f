package io.mooring.peer;

import io.mooring.eventloop.Loop;
import io.mooring.raft.core.Message;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** Loads and installs the snapshots of other members, one at a time. Called on the peer loop. */
public interface SnapshotSink {

  /**
   * Describes a stream of chunks.
   *
   * @param snapshot the message that Raft gets when the snapshot is complete
   * @param leastBytes lower bound of the snapshot's size; 0 when the sender does not know it
   * @param transferId equal for all streams of one snapshot
   * @param firstChunk number of the stream's first chunk, from 0
   */
  record Header(
      Message.InstallSnapshot snapshot, long leastBytes, long transferId, long firstChunk) {}

  /**
   * Begins to receive a snapshot, or resumes one. Its earlier stream has no effect from now on.
   *
   * @param caller loop on which the futures complete
   * @return null when another snapshot is being received or installed, or when this member no
   *     longer has the one to resume
   */
  @Nullable Arriving begin(Loop caller, Header header);

  /** One stream of a snapshot that is being received. */
  interface Arriving {

    /**
     * Loads the next chunk. To be called when the chunk before is loaded.
     *
     * @param bytes the chunk; never changed after the call
     * @return completes when the chunk is loaded, with true for the last one; fails when the
     *     snapshot is damaged or does not fit on the disk
     */
    Future<Boolean> chunk(byte[] bytes);

    /**
     * Installs the snapshot, after its last chunk.
     *
     * @return whether the snapshot was installed; false when this member no longer needs it
     */
    Future<Boolean> install();

    /**
     * Keeps what was received for some time, because the stream has broken and another one may
     * resume it. No effect after {@link #install}.
     */
    void suspend();

    /** Deletes what was received. No effect after {@link #install}. */
    void abandon();
  }
}
