package io.mooring.background;

import io.mooring.api.storage.PinRegistry;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.snapshot.SnapshotService;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Breaks (invalidates) expired revision pins, so that a slow or abandoned reader can delay the
 * removal of old revisions only for a limited time. Runs on the background event loop of every
 * member.
 *
 * <p>The delay is also limited by space, regardless of who requested the compaction. A pin is
 * broken once writes have used three quarters of the space that the member had left when a
 * compaction passed that pin. A store that is already full keeps its pins, because otherwise no
 * backup of it could complete, except for those of read replicas (R39).
 *
 * <p>Raft snapshots, verification and defragmentation release history as they go. They finish if
 * they can read the live data before writes use up that space, and can read history faster than it
 * is written.
 */
public final class PinExpiry {

  private static final Logger LOG = LoggerFactory.getLogger(PinExpiry.class);

  /** Interval between checks, which is also the longest that an expired pin survives. */
  static final long CHECK_INTERVAL_NS = AutoCompaction.SPACE_INTERVAL_NS;

  /**
   * Pins that delay a compaction are broken once the remaining space falls below 1/4 of what it was
   * when the delay began. That quarter is for the writes that arrive while the engine reclaims the
   * history.
   */
  private static final int RESERVE_DIVISOR = 4;

  private static final long NO_COMPACTION_DELAYED = Long.MIN_VALUE;

  private final PinRegistry pins;
  private final Periodic timer;

  /** The remaining space at the time when a pin first delayed a compaction. */
  private long initialRemainingBytes = NO_COMPACTION_DELAYED;

  /**
   * Creates the task, which is idle until {@link #start}. No supplier may block.
   *
   * @param remainingBytes returns how much the store may still grow
   * @param noSpace returns whether the NOSPACE alarm is active
   */
  public PinExpiry(
      Loop loop,
      PinRegistry pins,
      LongSupplier compactRevision,
      LongSupplier remainingBytes,
      BooleanSupplier noSpace) {
    this.pins = pins;
    this.timer =
        Periodic.of(
            loop,
            CHECK_INTERVAL_NS,
            () -> {
              pins.expire(loop.nowNs());
              if (noSpace.getAsBoolean()) {
                pins.breakBelow(compactRevision.getAsLong(), SnapshotService.REPLICA_PIN_OWNER);
              }
              breakForSpace(compactRevision.getAsLong(), remainingBytes.getAsLong());
            });
  }

  private void breakForSpace(long compactRevision, long remainingBytes) {
    if (pins.lowest() >= compactRevision) {
      initialRemainingBytes = NO_COMPACTION_DELAYED;
    } else if (initialRemainingBytes == NO_COMPACTION_DELAYED) {
      initialRemainingBytes = remainingBytes;
    } else if (initialRemainingBytes > 0
        && remainingBytes < initialRemainingBytes / RESERVE_DIVISOR) {
      LOG.warn(
          "releasing compacted history from revision {} to make space for new writes; any backup,"
              + " Raft snapshot or slow read that still needs it will fail",
          pins.lowest());
      pins.breakBelow(compactRevision);
      initialRemainingBytes = NO_COMPACTION_DELAYED;
    }
  }

  /** Starts the check. Any thread. */
  public void start() {
    timer.start();
  }

  /** Stops the check. Any thread. */
  public void stop() {
    timer.stop();
  }
}
