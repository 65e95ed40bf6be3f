package io.mooring.background;

import io.mooring.base.HealthWarnings;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.raft.Consensus;
import java.util.concurrent.TimeUnit;

/** Raises a health warning while this process is lagging. Runs on the background event loop. */
public final class LagWarning extends Periodic {

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private final Consensus consensus;
  private final HealthWarnings.HealthWarning warning;

  /** Declares the health warning. Nothing is checked until {@link #start}. */
  public LagWarning(Loop loop, Consensus consensus, HealthWarnings warnings) {
    super(loop, CHECK_INTERVAL_NS);
    this.consensus = consensus;
    this.warning = warnings.declare("lagging-member", "This member is lagging behind the leader");
  }

  @Override
  protected void tick() {
    if (consensus.lagNs() == 0) {
      warning.clear();
    } else {
      warning.raise(
          "Until it catches up, it handles reads as if it had no leader. Check its network"
              + " connection to the leader, its disk and its CPU.");
    }
  }
}
