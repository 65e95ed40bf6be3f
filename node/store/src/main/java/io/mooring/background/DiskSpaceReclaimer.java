package io.mooring.background;

import io.mooring.api.error.EtcdError;
import io.mooring.api.storage.MvccEngine;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.View;
import io.mooring.read.ReaderPool;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the engine release the disk space of compacted history while disk space is low. On its own,
 * a busy engine rewrites its files only after many more writes, for which a nearly full disk has no
 * room. Runs on the background event loop of every member that has space-based compaction enabled.
 */
public final class DiskSpaceReclaimer extends Periodic {

  private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceReclaimer.class);

  /** Disk space is low when the spare space is less than 4 times the size of the engine's files. */
  private static final int LOW_SPACE_FACTOR = 4;

  /** Defragment when the overhead exceeds 1/8 of the logical data size. */
  private static final int MAX_OVERHEAD_DIVISOR = 8;

  private final Loop loop;
  private final ReaderPool blockingPool;
  private final Supplier<View> view;
  private final LongSupplier spareBytes;
  private final LongSupplier freeBytes;

  private long releasedRevision;
  private boolean releasing;

  /**
   * Creates the task, which is idle until {@link #start}.
   *
   * @param spareBytes returns how much the engine's files may still grow; must not block
   * @param freeBytes returns the free disk space; must not block
   */
  public DiskSpaceReclaimer(
      Loop loop,
      ReaderPool readers,
      Supplier<View> view,
      LongSupplier spareBytes,
      LongSupplier freeBytes) {
    super(loop, AutoCompaction.SPACE_INTERVAL_NS);
    this.loop = loop;
    this.blockingPool = readers::offerCold;
    this.view = view;
    this.spareBytes = spareBytes;
    this.freeBytes = freeBytes;
  }

  @Override
  protected void tick() {
    MvccEngine engine = view.get().engine().base();
    long reclaimed = engine.reclaimedRevision();
    if (releasing
        || reclaimed <= releasedRevision
        || spareBytes.getAsLong() / LOW_SPACE_FACTOR >= engine.stats().diskBytes()) {
      return;
    }
    releasing = true;
    releasedRevision = reclaimed;
    blockingPool
        .submit(loop, () -> release(engine), EtcdError.TOO_MANY_REQUESTS)
        // Engines report their own faults. The engine may also just be closed or out of space.
        .onFailure(cause ->
            LOG.debug("the storage engine failed to release space: {}", cause.getMessage()))
        .onComplete(done -> releasing = false);
  }

  /**
   * Releases space, and defragments if the overhead is high. Defragmentation itself takes time and
   * space, so it cannot wait until the disk is full. Blocks.
   */
  private MvccEngine release(MvccEngine engine) {
    engine.releaseSpace(freeBytes.getAsLong());
    long dataBytes = engine.state().logicalBytes();
    if (engine.stats().diskBytesInUse() > dataBytes + dataBytes / MAX_OVERHEAD_DIVISOR) {
      engine.defragment();
    }
    return engine;
  }
}
