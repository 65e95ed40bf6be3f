package io.mooring.storage.memory;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.EngineStats;
import io.mooring.api.storage.FileCheck;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Peek;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.heap.ReaderEpoch;
import io.mooring.api.storage.heap.RowChecksum;
import io.mooring.api.storage.transfer.HeapLimit;
import io.mooring.api.storage.transfer.TransferReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An engine that keeps the whole store in persistent trees on the heap. Each commit creates a new
 * {@link Root}, and a snapshot is just a reference to a root, so it costs nothing. After a crash,
 * most of the store is restored from the newest checkpoint and the rest from the Raft log.
 */
final class MemoryEngine implements MvccEngine {

  static final String NAME = "memory";

  /** A store of up to this size is checkpointed on close, which takes about 200 ms. */
  private static final long MAX_CHECKPOINT_ON_CLOSE_BYTES = 64L << 20;

  /**
   * Once the store uses more than 1/5 of the heap, each batch first reclaims a slice of compacted
   * versions.
   */
  private static final int PRESSURE_HEAP_DIVISOR = 5;

  private static final Logger LOG = LoggerFactory.getLogger(MemoryEngine.class);

  private final EngineConfig config;
  private final EngineListener listener;
  private final CheckpointFiles files;
  private final CheckpointWriter writer;
  private final Reclaimer reclaimer;
  private final LongAdder openSnapshots = new LongAdder();
  private volatile Root root = Root.empty(EngineState.EMPTY);
  private volatile boolean closed;

  // Apply thread only.
  private boolean batchOpen;
  private boolean loadingCheckpoint;

  private MemoryEngine(EngineConfig config, CheckpointFiles files) {
    this.config = config;
    this.files = files;
    listener = config.listener();
    reclaimer = new Reclaimer(config.pins());
    writer = new CheckpointWriter(this, files, listener);
  }

  /**
   * Loads the newest checkpoint in a directory, or an older one if the newest is corrupt. The
   * caller must check that the Raft log reaches back to the loaded applied index.
   */
  static MemoryEngine open(EngineConfig config, CheckpointDisk disk) {
    CheckpointFiles files = new CheckpointFiles(config.directory(), disk);
    try {
      files.removeTemporaries();
    } catch (IOException e) {
      throw unreadable(config, e);
    }
    return loadNewest(config, files);
  }

  /** Like {@link #open}, but modifies no file unless a batch is committed. */
  static MemoryEngine openReadOnly(EngineConfig config) {
    return loadNewest(config, new CheckpointFiles(config.directory(), new CheckpointDisk()));
  }

  private static MemoryEngine loadNewest(EngineConfig config, CheckpointFiles files) {
    try {
      List<Path> found = files.list();
      if (found.isEmpty()) {
        MemoryEngine empty = new MemoryEngine(config, files);
        empty.writer.start(new CheckpointWriter.Durable(0, 0));
        return empty;
      }
      StringBuilder corruption = new StringBuilder();
      for (Path file : found) {
        try {
          return load(config, files, file);
        } catch (EngineException e) {
          if (e.kind() == Kind.FULL) {
            // The failed load measured only part of the store, so measure the whole file.
            throw HeapLimit.PROCESS.exceededError(
                Math.max(HeapLimit.PROCESS.maxBytes(), Checkpoint.measure(file).heapBytes()));
          }
          if (e.kind() != Kind.CORRUPT) {
            throw e;
          }
          LOG.error("snapshot file is corrupted; trying an older one: {}", e.getMessage());
          corruption.append("; ").append(e.getMessage());
        }
      }
      throw new EngineException(
          Kind.CORRUPT, "no usable snapshot file in " + config.directory() + corruption, null);
    } catch (IOException e) {
      throw unreadable(config, e);
    }
  }

  private static EngineException unreadable(EngineConfig config, IOException cause) {
    return new EngineException(Kind.IO, "cannot read " + config.directory() + ": " + cause, cause);
  }

  /**
   * Loads one file into a new engine. If the file is corrupt, the engine is simply discarded, since
   * it has not started any threads yet.
   */
  private static MemoryEngine load(EngineConfig config, CheckpointFiles files, Path file)
      throws IOException {
    MemoryEngine engine = new MemoryEngine(config, files);
    engine.loadingCheckpoint = true;
    try (TransferReader loader = TransferReader.into(engine)) {
      CheckpointFiles.read(file, loader);
    }
    engine.loadingCheckpoint = false;
    Root loaded = engine.root;
    engine.reclaimer.markReclaimedBelow(loaded.state().compactRevision());
    engine.writer.start(
        new CheckpointWriter.Durable(loaded.state().appliedIndex(), loaded.committedBytes()));
    return engine;
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public EngineState state() {
    return root.state();
  }

  @Override
  public long durableIndex() {
    return writer.durable().appliedIndex();
  }

  @Override
  public long fallbackIndex() {
    return writer.fallbackIndex();
  }

  @Override
  public WriteBatch begin() {
    checkWritable();
    if (batchOpen) {
      throw new IllegalStateException("a batch is already open");
    }
    if (!loadingCheckpoint && heapUsed(root) > config.heapBytes() / PRESSURE_HEAP_DIVISOR) {
      // During log replay, batches are applied faster than the maintain() calls between them can
      // keep up.
      maintain();
    }
    batchOpen = true;
    return new MemoryBatch(this, root);
  }

  /**
   * Whether a checkpoint is being loaded. Nothing reads the store during the load, so the changes
   * are inserted into the trees only by the final commit, which is the first with a nonzero applied
   * index.
   */
  boolean isLoadingCheckpoint() {
    return loadingCheckpoint;
  }

  /** Publishes the root of a committed batch. */
  void publish(Root next) {
    ReaderEpoch before = root.epoch();
    root = next;
    batchOpen = false;
    if (next.epoch() != before) {
      reclaimer.onEpochEnded(before);
    }
    limitReplay(next);
  }

  /**
   * Limits how much of the Raft log a restart must replay, which is everything since the newest
   * checkpoint. The log may grow to the size of the store, so that a large store is not rewritten
   * for every few megabytes of changes. At twice that size, the commit waits for the checkpoint
   * writer.
   */
  private void limitReplay(Root next) {
    if (next.state().appliedIndex() == 0) {
      return; // the store is still being loaded, so there is no log to replay yet
    }
    long maxReplayBytes = Math.max(config.maxBacklogBytes(), next.state().logicalBytes());
    CheckpointWriter.Durable durable = writer.durable();
    long bytesSinceCheckpoint = next.committedBytes() - durable.committedBytes();
    if (bytesSinceCheckpoint > maxReplayBytes && !writer.isBusy()) {
      writer.request(next.state().appliedIndex());
    } else if (bytesSinceCheckpoint > 2 * maxReplayBytes) {
      writer.await(durable.appliedIndex() + 1);
    }
  }

  void onDiscarded() {
    batchOpen = false;
  }

  @Override
  public Snapshot snapshot() {
    checkOpen();
    return openSnapshot();
  }

  /** Opens a snapshot. The checkpoint writer may do this even while the engine is closing. */
  MemorySnapshot openSnapshot() {
    return new MemorySnapshot(this, enterEpoch());
  }

  /**
   * Enters the epoch of the newest root. The second check closes a race: between reading the root
   * and entering its epoch, that epoch may end with no readers. In that case it is no longer the
   * current epoch, and the loop retries.
   */
  private Root enterEpoch() {
    while (true) {
      Root current = root;
      current.epoch().enter();
      if (root.epoch() == current.epoch()) {
        openSnapshots.increment();
        return current;
      }
      current.epoch().leave();
    }
  }

  void leaveEpoch(Root entered) {
    entered.epoch().leave();
    openSnapshots.decrement();
  }

  @Override
  public Peek peek(byte[] key, long atRevision) {
    Root current = root;
    checkOpen(); // after reading the root, since close() empties it
    if (atRevision < current.state().compactRevision()) {
      return Peek.UNKNOWN;
    }
    LinkedRow newest = current.live().get(key);
    if (newest != null && newest.main <= atRevision) {
      return new Peek(true, newest.toVersion(true));
    }
    if (newest == null && current.dead().get(key) == null) {
      return Peek.ABSENT;
    }
    return peekOlderVersion(key, atRevision);
  }

  private Peek peekOlderVersion(byte[] key, long atRevision) {
    try (Snapshot snapshot = snapshot()) {
      if (atRevision < snapshot.state().compactRevision()) {
        return Peek.UNKNOWN;
      }
      Version version = snapshot.get(key, atRevision, true);
      return version == null ? Peek.ABSENT : new Peek(true, version);
    }
  }

  @Override
  public boolean heapResident() {
    return true;
  }

  @Override
  public boolean maintain() {
    checkOpen();
    if (batchOpen) {
      throw new IllegalStateException("maintain() was called while a batch is open");
    }
    long before = reclaimer.reclaimedRevision();
    Root next = reclaimer.runSlice(root);
    if (next == null) {
      return false;
    }
    root = next;
    long after = reclaimer.reclaimedRevision();
    if (after != before) {
      listener.reclaimed(after);
    }
    return reclaimer.hasWork(next);
  }

  @Override
  public boolean needsMaintenance() {
    return reclaimer.hasWork(root);
  }

  @Override
  public long reclaimedRevision() {
    return reclaimer.reclaimedRevision();
  }

  @Override
  public long sync() {
    checkWritable();
    checkpoint();
    return durableIndex();
  }

  private void checkpoint() {
    long applied = root.state().appliedIndex();
    writer.request(applied);
    writer.await(applied);
  }

  /**
   * Writes a checkpoint if the store would take less than half of the free space. The new, smaller
   * file replaces an older one, and the Raft log before it is no longer needed.
   */
  @Override
  public void releaseSpace(long freeBytes) {
    if (root.state().logicalBytes() < freeBytes / 2) {
      sync();
    }
  }

  /** Checks the checkpoint that the next startup would load. */
  @Override
  public FileCheck checkFiles() {
    long index = durableIndex();
    return index == 0
        ? FileCheck.NONE
        : files.check(index, () -> writer.isBusy() || durableIndex() != index);
  }

  @Override
  public EngineStats stats() {
    Root current = root;
    CheckpointWriter.Durable durable = writer.durable();
    long disk = files.bytesOnDisk();
    return new EngineStats(
        disk,
        disk,
        Math.max(0, current.state().logicalBytes() - files.unfinishedBytes()),
        heapUsed(current),
        current.state().appliedIndex() - durable.appliedIndex(),
        current.committedBytes() - durable.committedBytes(),
        reclaimer.removedVersions(),
        openSnapshots.intValue());
  }

  private static long heapUsed(Root root) {
    return root.heap().bytes(root.state().logicalBytes());
  }

  /**
   * If the row has been corrupted in memory since it was written, stops the engine and throws. May
   * be called on any thread.
   */
  void verify(LinkedRow row) {
    if (!row.isIntact()) {
      EngineException fault = RowChecksum.mismatch(row);
      writer.fail(fault);
      throw fault;
    }
  }

  void checkOpen() {
    if (closed) {
      throw new EngineException(Kind.CLOSED, "memory engine was used after close", null);
    }
  }

  private void checkWritable() {
    checkOpen();
    EngineException failure = writer.failure();
    if (failure != null) {
      throw new EngineException(
          failure.kind(), "memory engine has stopped: " + failure.getMessage(), failure);
    }
  }

  /**
   * Closes the engine without waiting for open snapshots. They use only heap memory, and all later
   * calls on them fail. A small store is written to a checkpoint. Checkpointing a large store would
   * delay shutdown, so its newest commits remain only in the Raft log, whose length is bounded.
   */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    try {
      if (writer.failure() == null
          && root.state().logicalBytes() <= MAX_CHECKPOINT_ON_CLOSE_BYTES) {
        checkpoint();
      }
    } catch (EngineException e) {
      LOG.error(
          "closing without writing the latest commits to a snapshot file: {}", e.getMessage());
    } finally {
      closed = true;
      writer.stop();
      root = Root.empty(root.state()); // an old view may keep this engine reachable
    }
  }

  EngineListener listener() {
    return listener;
  }
}
