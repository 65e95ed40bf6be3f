package io.mooring.api.storage.transfer;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;

/**
 * Receives the records of a stream that is valid so far, and takes ownership of their arrays. The
 * records do not take effect until {@link #end}.
 */
interface TransferSink {

  /**
   * Receives the state that the stream declares. The stream does not record {@code logicalBytes},
   * so that field is 0.
   */
  void begin(EngineState state);

  void row(Table table, byte[] key, byte[] value);

  void seed(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload);

  void put(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload);

  void tombstone(Revision at, byte[] key);

  /** Called when the stream is complete and valid. */
  void end(EngineState state);

  /** Called when the stream is corrupt or has been abandoned. */
  void abandon();

  /** Discards all records, for a stream that is only being validated. */
  TransferSink DISCARDING =
      new TransferSink() {
        @Override
        public void begin(EngineState state) {}

        @Override
        public void row(Table table, byte[] key, byte[] value) {}

        @Override
        public void seed(
            Revision at,
            byte[] key,
            long createRevision,
            long version,
            long leaseId,
            byte[] payload) {}

        @Override
        public void put(
            Revision at,
            byte[] key,
            long createRevision,
            long version,
            long leaseId,
            byte[] payload) {}

        @Override
        public void tombstone(Revision at, byte[] key) {}

        @Override
        public void end(EngineState state) {}

        @Override
        public void abandon() {}
      };
}
