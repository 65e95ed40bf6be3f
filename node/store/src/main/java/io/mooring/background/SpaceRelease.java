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
 * Has the engine give back the space of dropped history while the disk is short. A busy engine
 * rewrites its files only after many further writes, for which such a disk has no room. Runs on the
 * background loop of every member whose history is bounded by space.
 */
public final class SpaceRelease {

  private static final Logger LOG = LoggerFactory.getLogger(SpaceRelease.class);

  /** A disk is short unless it has room for so many times the engine's files. */
  private static final int FILES_FACTOR = 4;

  /** Files that exceed their keys and values by this part are rewritten. */
  private static final int GARBAGE_PART = 8;

  private final Loop loop;
  private final ReaderPool waiting;
  private final Supplier<View> view;
  private final LongSupplier spareBytes;
  private final LongSupplier freeBytes;
  private final Periodic timer;

  private long releasedRevision;
  private boolean releasing;

  /**
   * Prepares the checks; nothing runs before {@link #start}.
   *
   * @param spareBytes by how much the engine's files may grow; never blocks
   * @param freeBytes the free space of the disk; never blocks
   */
  public SpaceRelease(
      Loop loop,
      ReaderPool readers,
      Supplier<View> view,
      LongSupplier spareBytes,
      LongSupplier freeBytes) {
    this.loop = loop;
    this.waiting = readers::offerCold;
    this.view = view;
    this.spareBytes = spareBytes;
    this.freeBytes = freeBytes;
    this.timer = new Periodic(loop, AutoCompaction.SPACE_INTERVAL_NS, this::check);
  }

  /** Starts the checks. Any thread. */
  public void start() {
    timer.start();
  }

  /** Stops the checks. Any thread. */
  public void stop() {
    timer.stop();
  }

  private void check() {
    MvccEngine engine = view.get().engine().base();
    long reclaimed = engine.reclaimedRevision();
    if (releasing
        || reclaimed <= releasedRevision
        || spareBytes.getAsLong() / FILES_FACTOR >= engine.stats().diskBytes()) {
      return;
    }
    releasing = true;
    releasedRevision = reclaimed;
    waiting
        .submit(loop, () -> release(engine), EtcdError.TOO_MANY_REQUESTS)
        // An engine reports its faults itself; this one may also be closed, or lack the space.
        .onFailure(
            cause ->
                LOG.debug("the storage engine failed to release space: {}", cause.getMessage()))
        .onComplete(done -> releasing = false);
  }

  /** A rewrite takes time and space itself, so it cannot wait until the disk is full. Blocks. */
  private MvccEngine release(MvccEngine engine) {
    engine.releaseSpace(freeBytes.getAsLong());
    long dataBytes = engine.state().logicalBytes();
    if (engine.stats().diskBytesInUse() > dataBytes + dataBytes / GARBAGE_PART) {
      engine.defragment();
    }
    return engine;
  }
}
