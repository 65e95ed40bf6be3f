package io.mooring.storage.memory;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.transfer.TransferReader;
import io.mooring.api.storage.transfer.TransferSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A checkpoint that has been verified but not loaded.
 *
 * @param heapBytes the approximate heap size of its store once loaded
 */
record Checkpoint(Path file, EngineState state, long heapBytes) implements TransferSource {

  /** The transfer format's overhead per version, in addition to the key and value. */
  private static final int RECORD_OVERHEAD_BYTES = 45;

  /**
   * Verifies and measures a file in one pass, without retaining its data. Throws the same
   * exceptions as {@link CheckpointFiles#read}.
   */
  static Checkpoint measure(Path file) throws IOException {
    try (TransferReader reader = TransferReader.verifying()) {
      EngineState state = CheckpointFiles.read(file, reader);
      long logicalBytes =
          Math.max(0, Files.size(file) - reader.recordCount() * RECORD_OVERHEAD_BYTES);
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
