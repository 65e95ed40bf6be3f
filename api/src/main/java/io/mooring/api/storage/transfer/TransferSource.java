package io.mooring.api.storage.transfer;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Snapshot;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A whole store that can be read in the transfer format: an open engine, or a file. Blocks. */
public interface TransferSource extends AutoCloseable {

  /** Takes the chunks of a stream. */
  interface Receiver {
    void accept(byte[] chunk) throws IOException;
  }

  /** The provider of an engine that keeps its store on the heap, and saves it as a stream. */
  interface Provider {
    /** Returns the verified file of a store that exceeds its limit of heap; null for any other. */
    @Nullable TransferSource oversizedStore(EngineConfig config);
  }

  /** Returns the state of the store. Its count of bytes may be an estimate. */
  EngineState state();

  /** Passes on all chunks, and returns the digest of the content. */
  byte[] read(Receiver receiver) throws IOException;

  @Override
  default void close() {}

  /** Returns the source of an engine, which it closes with itself. */
  static TransferSource of(MvccEngine engine, int chunkBytes) {
    return new TransferSource() {
      @Override
      public EngineState state() {
        return engine.state();
      }

      @Override
      public byte[] read(Receiver receiver) throws IOException {
        try (Snapshot snapshot = engine.snapshot()) {
          TransferWriter stream = new TransferWriter(snapshot, chunkBytes);
          for (byte[] chunk = stream.nextChunk(); chunk != null; chunk = stream.nextChunk()) {
            receiver.accept(chunk);
          }
          return stream.contentDigest();
        }
      }

      @Override
      public void close() {
        engine.close();
      }
    };
  }
}
