package io.mooring.storage.memory;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.transfer.TransferReader;
import io.mooring.api.storage.transfer.TransferSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A verified checkpoint that is not loaded.
 *
 * @param heapBytes about what its store takes when it is loaded
 */
record Checkpoint(Path file, EngineState state, long heapBytes) implements TransferSource {

  /** What the transfer format adds to the key and the value of a version. */
  private static final int RECORD_BYTES = 45;

  /** Reads a file once, and keeps nothing of it. It throws as {@link CheckpointFiles#read} does. */
  static Checkpoint measure(Path file) throws IOException {
    try (TransferReader reader = TransferReader.verifying()) {
      EngineState state = CheckpointFiles.read(file, reader);
      long logicalBytes = Math.max(0, Files.size(file) - reader.recordCount() * RECORD_BYTES);
      return new Checkpoint(
          file,
          state.withLogicalBytes(logicalBytes),
          new Root.HeapUse(reader.recordCount(), 0, 0, 0, 0).bytes(logicalBytes));
    }
  }

  @Override
  public byte[] read(Receiver receiver) throws IOException {
    try (TransferReader reader = TransferReader.digesting()) {
      CheckpointFiles.read(file, reader, receiver);
      return reader.contentDigest();
    }
  }
}
