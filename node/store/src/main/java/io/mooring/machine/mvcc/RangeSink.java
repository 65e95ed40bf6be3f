package io.mooring.machine.mvcc;

import java.nio.ByteBuffer;

/** Receives the key-values of a range, in response order. */
public interface RangeSink {

  /**
   * Receives one encoded {@code mvccpb.KeyValue}, between the buffer's position and limit. The
   * buffer is borrowed: it is read-only and valid only during the call, but its position may be
   * changed.
   */
  void onKeyValue(ByteBuffer encoded);
}
