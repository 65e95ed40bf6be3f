package io.mooring.background;

import io.mooring.api.storage.PinRegistry;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Breaks pins that have expired, so that a slow or lost reader holds back the removal of old
 * revisions only for a limited time. Runs on the background loop of every member.
 *
 * <p>Where history is bounded by space, a reader may also hold it back only within that space. Its
 * pin is broken once writes have taken three quarters of the room that the member had when a
 * compaction passed the pin. A store that is full already keeps its pins, or no backup of it could
 * complete.
 */
public final class PinExpiry {

  private static final Logger LOG = LoggerFactory.getLogger(PinExpiry.class);

  /** Interval between checks, and so the longest time for which an expired pin survives. */
  static final long CHECK_INTERVAL_NS = 1_000_000_000;

  /** This part of the room is left for the time that the engine needs to free the history. */
  private static final int LAST_PART = 4;

  private static final long NOT_HELD_BACK = Long.MIN_VALUE;

  private final Loop loop;
  private final PinRegistry pins;
  private Periodic timer;

  /** The room when a pin began to hold back a compaction. */
  private long firstRoomBytes = NOT_HELD_BACK;

  /** Prepares the check; nothing runs before {@link #start}. */
  public PinExpiry(Loop loop, PinRegistry pins) {
    this.loop = loop;
    this.pins = pins;
    this.timer = new Periodic(loop, CHECK_INTERVAL_NS, () -> pins.expire(loop.nowNs()));
  }

  /**
   * Also breaks the pins that would fill the store. Call it before {@link #start}.
   *
   * @param roomBytes by how much the store may grow; never blocks
   */
  public void withinSpace(LongSupplier compactRevision, LongSupplier roomBytes) {
    timer =
        new Periodic(
            loop,
            AutoCompaction.SPACE_INTERVAL_NS,
            () -> {
              pins.expire(loop.nowNs());
              breakForSpace(compactRevision.getAsLong(), roomBytes.getAsLong());
            });
  }

  private void breakForSpace(long compactRevision, long roomBytes) {
    if (pins.lowest() >= compactRevision) {
      firstRoomBytes = NOT_HELD_BACK;
    } else if (firstRoomBytes == NOT_HELD_BACK) {
      firstRoomBytes = roomBytes;
    } else if (firstRoomBytes > 0 && roomBytes < firstRoomBytes / LAST_PART) {
      LOG.warn(
          "releasing compacted history from revision {} to make space for new writes; any backup,"
              + " Raft snapshot or slow read that still needs it will fail",
          pins.lowest());
      pins.breakBelow(compactRevision);
      firstRoomBytes = NOT_HELD_BACK;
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
