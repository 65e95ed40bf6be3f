package io.mooring.background;

import io.mooring.api.error.EtcdException;
import io.mooring.api.internalpb.CheckState;
import io.mooring.api.internalpb.Command;
import io.mooring.base.TimeoutPolicy;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.hash.StateHash;
import io.mooring.raft.Consensus;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the state of all members. While this member leads it proposes each new {@link
 * StateHash.Checkpoint} of its own state. Every member compares that hash with its own, and stops
 * if they differ. This costs one small entry for every {@link StateHash#CHECKPOINT_ENTRIES}. Runs
 * on the background loop.
 */
public final class CorruptionCheck {

  private static final Logger LOG = LoggerFactory.getLogger(CorruptionCheck.class);
  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private final Loop loop;
  private final Periodic timer;
  private final Consensus consensus;
  private final long memberId;
  private long checkedIndex;
  private boolean inFlight;

  /** Prepares the check; nothing runs before {@link #start}. */
  public CorruptionCheck(Loop loop, Consensus consensus, long memberId) {
    this.loop = loop;
    this.timer = new Periodic(loop, CHECK_INTERVAL_NS, this::check);
    this.consensus = consensus;
    this.memberId = memberId;
  }

  /** Starts the check. Any thread. */
  public void start() {
    timer.start();
  }

  /** Stops the check. Any thread. */
  public void stop() {
    timer.stop();
  }

  private void check() {
    StateHash.Checkpoint checkpoint = consensus.view().hashCheckpoint();
    boolean leads = consensus.status().leaderId() == memberId;
    if (leads && !inFlight && checkpoint.index() > checkedIndex) {
      propose(checkpoint);
    }
  }

  private void propose(StateHash.Checkpoint checkpoint) {
    inFlight = true;
    CheckState check =
        CheckState.newBuilder()
            .setMember(memberId)
            .setIndex(checkpoint.index())
            .setHash(checkpoint.hash())
            .setConstruction(StateHash.CONSTRUCTION)
            .build();
    consensus
        .propose(
            loop,
            Command.newBuilder().setCheckState(check).build(),
            loop.nowNs() + TimeoutPolicy.DEFAULT_REQUEST_TIMEOUT_NS)
        .onComplete(
            done -> {
              inFlight = false;
              if (done.succeeded()) {
                checkedIndex = checkpoint.index();
              } else if (!(done.cause() instanceof EtcdException)) {
                LOG.warn("comparing states at index {} failed", checkpoint.index(), done.cause());
              }
            });
  }
}
