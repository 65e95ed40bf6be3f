package io.mooring.api.storage.transfer;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.api.storage.Snapshot;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * An entire store that can be read in the transfer format: either an open engine or a file. Its
 * methods block.
 */
public interface TransferSource extends AutoCloseable {

  /** Receives the chunks of a stream. */
  interface Receiver {
    void accept(byte[] chunk) throws IOException;
  }

  /**
   * Implemented by the provider of an engine that keeps its store on the heap and persists it as a
   * transfer stream.
   */
  interface Provider {
    /**
     * If the store exceeds the heap limit, returns a source that reads its verified file. Otherwise
     * returns null.
     */
    @Nullable TransferSource oversizedStore(EngineConfig config);
  }

  /** Returns the store's state. Its byte count may be an estimate. */
  EngineState state();

  /** Returns a lower bound on the number of versions. */
  default long minVersionCount() {
    return state().keyCount();
  }

  /** Passes every chunk to {@code receiver} and returns the content digest. */
  byte[] read(Receiver receiver) throws IOException;

  @Override
  default void close() {}

  /** Returns a source that reads from an engine. Closing the source closes the engine. */
  static TransferSource of(MvccEngine engine, int chunkBytes) {
    return new TransferSource() {
      @Override
      public EngineState state() {
        return engine.state();
      }

      @Override
      public long minVersionCount() {
        try (Snapshot snapshot = engine.snapshot()) {
          EngineState state = snapshot.state();
          long oldest = Math.max(1, state.compactRevision());
          return Math.max(
              state.keyCount(), RevisionGaps.of(snapshot).count(oldest, state.revision()));
        }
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
