package io.mooring.member;

import io.mooring.base.IoReason;
import io.mooring.base.LogThrottle;
import io.mooring.damage.HashMismatch;
import io.mooring.damage.StateComparison;
import io.mooring.eventloop.Loop;
import io.mooring.member.datadir.DataDirectory;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the results of state hash comparisons in the data directory, so they survive restarts.
 */
final class StateComparisonStore implements StateComparison.StoreMetadata {

  private static final Logger LOG = LoggerFactory.getLogger(StateComparisonStore.class);

  private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);

  private final DataDirectory directory;
  private final Loops loops;

  /** The latest value, which may not be on disk yet. */
  private volatile HashMismatch hashMismatch;

  // Confined to the log-files thread.
  private final LogThrottle failureLogThrottle = new LogThrottle(TimeUnit.MINUTES.toNanos(10));
  private HashMismatch recordedHashMismatch;
  private Loop.Timer retry = () -> {};

  /** Reads the persisted state. Blocks. */
  StateComparisonStore(DataDirectory directory, Loops loops) {
    this.directory = directory;
    this.loops = loops;
    recordedHashMismatch = directory.hashMismatchFile().read();
    hashMismatch = recordedHashMismatch;
  }

  @Override
  public boolean isInherited() {
    return directory.engines().isInherited();
  }

  @Override
  public void confirm(long index) {
    if (isInherited()) {
      loops.transfer().execute(() -> recordConfirmation(index));
    }
  }

  @Override
  public HashMismatch storedHashMismatch() {
    return hashMismatch;
  }

  @Override
  public void store(HashMismatch changed) {
    hashMismatch = changed;
    loops.files().execute(this::recordHashMismatch);
  }

  private void recordConfirmation(long index) {
    try {
      directory.engines().confirm(index);
    } catch (IOException e) {
      LOG.debug(
          "failed to record the state hash check; it will be repeated after the next restart", e);
    }
  }

  private void recordHashMismatch() {
    retry.cancel();
    HashMismatch newest = hashMismatch;
    try {
      if (!newest.equals(recordedHashMismatch)) {
        directory.hashMismatchFile().write(newest);
        recordedHashMismatch = newest;
      }
    } catch (IOException e) {
      if (failureLogThrottle.tryAcquire(System.nanoTime())) {
        LOG.warn(
            "data-dir: {}: failed to record the state hash mismatch: {}",
            directory.root(),
            IoReason.of(e));
      }
      retry = loops.files().timer(RETRY_NS, this::recordHashMismatch);
    }
  }
}
