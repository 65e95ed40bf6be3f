package io.mooring.api.storage.transfer;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.WriteBatch;
import org.jspecify.annotations.Nullable;

/**
 * Loads a stream into an empty engine, in batches of bounded size. All batches but the last commit
 * with applied index 0, so a half-loaded store is never mistaken for a complete one.
 *
 * <p>The changes of one main revision stay in one batch, as they did when they were applied,
 * because the disk engines store only whole revisions.
 */
final class EngineLoader implements TransferSink {

  private static final long MAX_BATCH_BYTES = 4L << 20;

  private final MvccEngine engine;
  private @Nullable WriteBatch batch;
  private long batchBytes;
  private long compactRevision = -1;
  private long newestMain = 1;
  private long lastChangeMain;

  EngineLoader(MvccEngine engine) {
    if (!engine.state().equals(EngineState.EMPTY)) {
      throw new IllegalStateException("a transfer can only be loaded into an empty engine");
    }
    this.engine = engine;
  }

  @Override
  public void begin(EngineState state) {
    compactRevision = state.compactRevision();
    newestMain = Math.max(1, compactRevision);
  }

  @Override
  public void row(Table table, byte[] key, byte[] value) {
    batchFor(key.length + value.length).tablePut(table, key, value);
  }

  @Override
  public void seed(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload) {
    batchFor(key.length + payload.length).seed(at, key, createRevision, version, leaseId, payload);
  }

  @Override
  public void put(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload) {
    batchFor(at, key.length + payload.length)
        .put(at, key, createRevision, version, leaseId, payload);
  }

  @Override
  public void tombstone(Revision at, byte[] key) {
    batchFor(at, key.length).delete(at, key);
  }

  @Override
  public void end(EngineState state) {
    EngineState loaded =
        batchFor(0)
            .commit(
                state.appliedIndex(),
                state.appliedTerm(),
                state.revision(),
                state.compactRevision());
    batch = null;
    if (loaded.keyCount() != state.keyCount()) {
      throw TransferFormat.corrupt(
          "key count mismatch: expected " + state.keyCount() + ", loaded " + loaded.keyCount());
    }
  }

  @Override
  public void abandon() {
    if (batch != null) {
      batch.discard();
      batch = null;
    }
  }

  private WriteBatch batchFor(Revision change, long bytes) {
    WriteBatch open = change.main() == lastChangeMain ? currentBatch(bytes) : batchFor(bytes);
    lastChangeMain = change.main();
    newestMain = Math.max(newestMain, lastChangeMain);
    return open;
  }

  private WriteBatch batchFor(long bytes) {
    if (batch != null && batchBytes > MAX_BATCH_BYTES) {
      batch.commit(0, 0, newestMain, compactRevision);
      batch = null;
    }
    return currentBatch(bytes);
  }

  private WriteBatch currentBatch(long bytes) {
    if (batch == null) {
      batch = engine.begin();
      batchBytes = 0;
    }
    batchBytes += bytes + 64;
    return batch;
  }
}
