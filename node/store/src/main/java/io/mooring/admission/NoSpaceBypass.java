package io.mooring.admission;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Budget.Priority;
import io.mooring.base.SpaceReserve;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.ClientWrite;
import io.mooring.raft.Consensus;
import io.vertx.core.Future;
import java.util.List;

/**
 * Lets a full store accept the puts that are part of a removal, such as moving a dead instance to
 * standby. These puts draw on the space reserved for deletes. The member decides which writes have
 * a {@link Priority}, and clients cannot request one.
 *
 * <p>Every release rejects a put at apply time while the NOSPACE alarm is raised. Older members
 * would apply a new kind of entry differently, even when replaying the log years later. The command
 * is therefore bracketed by ordinary entries, which are all proposed together:
 *
 * <pre>
 *   clear each alarm   the command   raise each alarm again
 * </pre>
 *
 * <p>The entries need not be adjacent in the log. If an alarm is raised between them, the command
 * is rejected without effect and proposed again. If the final entries are lost, {@link SpaceAlarms}
 * raises the alarm again on any member that is still full. A client's put that lands between them
 * has passed its own member's quota and disk checks. An operator's alarm is never cleared, because
 * no member would raise it again.
 *
 * <p>One instance per member. Any thread.
 */
public final class NoSpaceBypass {

  /**
   * Several attempts may be needed, because other members can raise their alarms at any time, and
   * concurrent commands can clear them.
   */
  private static final int MAX_ATTEMPTS = 5;

  private final Consensus consensus;
  private final ClusterCapacity capacity;
  private final SpaceQuota quota;

  private final SpaceReserve reserve = new SpaceReserve();

  NoSpaceBypass(Consensus consensus, ClusterCapacity capacity, SpaceQuota quota) {
    this.consensus = consensus;
    this.capacity = capacity;
    this.quota = quota;
  }

  /**
   * Makes the whole reserve available again unless an alarm is raised. Cheap enough to call on
   * every write.
   */
  void refillUnlessFull() {
    if (reserve.isInUse() && !consensus.view().alarms().noSpace()) {
      reserve.refill();
    }
  }

  /** Proposes a command, using the reserve if the store is full. */
  Future<Outcome> propose(
      Loop loop, Command command, long deadlineNs, ClientWrite write, Priority priority) {
    Future<Outcome> outcome = attempt(loop, command, deadlineNs, write, priority);
    for (int i = 1; i < MAX_ATTEMPTS; i++) {
      outcome =
          outcome.compose(applied ->
              applied.rejection() == EtcdError.NO_SPACE
                  ? attempt(loop, command, deadlineNs, write, priority)
                  : Future.succeededFuture(applied));
    }
    return outcome;
  }

  private Future<Outcome> attempt(
      Loop loop, Command command, long deadlineNs, ClientWrite write, Priority priority) {
    View view = consensus.view();
    if (!view.alarms().noSpace()) {
      return consensus.propose(loop, command, deadlineNs, write);
    }
    List<Long> fullMembers =
        view.alarms().list(AlarmType.NOSPACE).stream().map(AlarmMember::getMemberID).toList();
    boolean raisedByOperator = fullMembers.stream().anyMatch(id -> view.members().get(id) == null);
    if (raisedByOperator || !fitsReserve(view, command.getSerializedSize(), priority)) {
      return Future.failedFuture(EtcdError.NO_SPACE.exception());
    }
    setAlarms(loop, fullMembers, AlarmAction.DEACTIVATE);
    Future<Outcome> outcome =
        consensus.propose(loop, command, deadlineNs, new PrivilegedWrite(write));
    Future<?> raised = setAlarms(loop, fullMembers, AlarmAction.ACTIVATE);
    // Wait until the alarm is raised again, so that the caller's next write sees it.
    return raised.transform(done -> outcome);
  }

  private boolean fitsReserve(View view, long bytes, Priority priority) {
    // Half of the space left on the fullest disk is kept for deletes and the compaction that
    // follows.
    return reserve.admits(
        quota.usedBytes(view), bytes, priority, capacity.availableDiskBytes() / 2);
  }

  private Future<?> setAlarms(Loop loop, List<Long> memberIds, AlarmAction action) {
    return Future.join(
        memberIds.stream()
            .map(id -> consensus.propose(loop, SpaceAlarms.command(id, action), Long.MAX_VALUE))
            .toList());
  }

  /** Sends a write through the same queue as the alarm commands, so that it stays between them. */
  private static final class PrivilegedWrite extends ClientWrite {
    private final ClientWrite write;

    PrivilegedWrite(ClientWrite write) {
      this.write = write;
    }

    @Override
    public boolean isAbandoned() {
      return write.isAbandoned();
    }

    @Override
    public boolean isPrivileged() {
      return true;
    }
  }
}
