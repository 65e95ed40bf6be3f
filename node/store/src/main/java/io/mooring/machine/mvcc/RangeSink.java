package io.mooring.machine.mvcc;

import java.nio.ByteBuffer;

/** Receives the key-values of a range, in the order of the reply. */
public interface RangeSink {

  /**
   * Receives one encoded {@code mvccpb.KeyValue}, between position and limit. The buffer is
   * borrowed: read-only, and valid only during the call; its position may be moved.
   */
  void keyValue(ByteBuffer encoded);
}
