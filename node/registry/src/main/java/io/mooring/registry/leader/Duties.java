package io.mooring.registry.leader;

import io.mooring.raft.RaftStatus;
import java.util.function.Supplier;

/** Decides whether this member is responsible for a duty. Any thread. */
public final class Duties {

  /** The duty of probing instances. That of a dialect has the dialect's name. */
  public static final String PROBES = "probes";

  private final long memberId;
  private final Supplier<RaftStatus> status;

  public Duties(long memberId, Supplier<RaftStatus> status) {
    this.memberId = memberId;
    this.status = status;
  }

  /**
   * Returns Raft's term if this member is responsible; otherwise {@link LeaderTask#STANDING_BY}.
   */
  public long termOf(String duty) {
    RaftStatus now = status.get();
    return now.leaderId() == memberId ? now.term() : LeaderTask.STANDING_BY;
  }
}
