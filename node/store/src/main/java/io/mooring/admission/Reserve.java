package io.mooring.admission;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.internalpb.Command;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.ClientWrite;
import io.mooring.raft.Consensus;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets a full store take the puts that belong to a removal, such as the move of a dead instance to
 * standby. They draw on the space that deletes have. The member decides which writes have a {@link
 * Claim}; no client can ask for one.
 *
 * <p>Every release refuses a put while the alarm NOSPACE is raised, when it applies the entry. A
 * new kind of entry would therefore be applied differently by older members, also years later from
 * the log. So the command goes between ordinary entries, which are proposed together:
 *
 * <pre>
 *   clear each alarm   the command   raise each alarm again
 * </pre>
 *
 * <p>Nothing depends on their being adjacent. If an alarm is raised between them, the command is
 * refused without effect, and proposed again. If the last entries are lost, {@link SpaceAlarms}
 * raises the alarm of a member that is still full. A client's put that lands between them has
 * passed the quota and the disk of its own member. An operator's alarm, which no member would raise
 * again, is never cleared.
 *
 * <p>One for each member. Any thread.
 */
public final class Reserve {

  /** How much of the reserve a write may use, from the least to the most. */
  public enum Claim {
    /** None: a full store refuses it. */
    NONE,

    /**
     * Half: it undoes a removal, as when a failed instance recovers. Instances that flap thus leave
     * the other half to those that die.
     */
    RECOVERY,

    /** All: it takes an instance out, ends a session or deletes a key. */
    REMOVAL
  }

  /** The store may grow by this part of the size at which it was first found full. */
  private static final int STORE_PART = 16;

  private static final long MIN_BYTES = 1 << 20;

  /** The alarms of several members may be raised, and cleared for other commands, at once. */
  private static final int ATTEMPTS = 5;

  private static final long NOT_FULL = -1;

  private final Consensus consensus;
  private final ClusterCapacity capacity;
  private final SpaceQuota quota;

  /** The size of the store when the first claim was made on this reserve. */
  private final AtomicLong fullAtBytes = new AtomicLong(NOT_FULL);

  Reserve(Consensus consensus, ClusterCapacity capacity, SpaceQuota quota) {
    this.consensus = consensus;
    this.capacity = capacity;
    this.quota = quota;
  }

  /** Makes the whole reserve available again, if no alarm is raised. Every write may call it. */
  void refillUnlessFull() {
    if (fullAtBytes.get() != NOT_FULL && !consensus.view().alarms().noSpace()) {
      fullAtBytes.set(NOT_FULL);
    }
  }

  /** Proposes a command, on the reserve if the store is full. */
  Future<Outcome> propose(
      Loop loop, Command command, long deadlineNs, ClientWrite write, Claim claim) {
    Future<Outcome> outcome = attempt(loop, command, deadlineNs, write, claim);
    for (int i = 1; i < ATTEMPTS; i++) {
      outcome =
          outcome.compose(
              applied ->
                  applied.refusal() == EtcdError.NO_SPACE
                      ? attempt(loop, command, deadlineNs, write, claim)
                      : Future.succeededFuture(applied));
    }
    return outcome;
  }

  private Future<Outcome> attempt(
      Loop loop, Command command, long deadlineNs, ClientWrite write, Claim claim) {
    View view = consensus.view();
    if (!view.alarms().noSpace()) {
      return consensus.propose(loop, command, deadlineNs, write);
    }
    List<Long> fullMembers =
        view.alarms().list(AlarmType.NOSPACE).stream().map(AlarmMember::getMemberID).toList();
    boolean raisedByOperator = fullMembers.stream().anyMatch(id -> view.members().get(id) == null);
    if (raisedByOperator || !covers(view, command.getSerializedSize(), claim)) {
      return Future.failedFuture(EtcdError.NO_SPACE.exception());
    }
    setAlarms(loop, fullMembers, AlarmAction.DEACTIVATE);
    Future<Outcome> outcome = consensus.propose(loop, command, deadlineNs, new InOrder(write));
    Future<?> raised = setAlarms(loop, fullMembers, AlarmAction.ACTIVATE);
    // The caller's next write must find the alarm again.
    return raised.transform(done -> outcome);
  }

  private boolean covers(View view, long bytes, Claim claim) {
    long usedBytes = quota.usedBytes(view);
    long baseBytes = fullAtBytes.updateAndGet(known -> known == NOT_FULL ? usedBytes : known);
    // Half of what the fullest disk has left stays for deletes and their compaction.
    long reserveBytes =
        Math.min(Math.max(MIN_BYTES, baseBytes / STORE_PART), capacity.availableDiskBytes() / 2);
    long allowedBytes = claim == Claim.REMOVAL ? reserveBytes : reserveBytes / 2;
    return Math.max(0, usedBytes - baseBytes) + bytes <= allowedBytes;
  }

  private Future<?> setAlarms(Loop loop, List<Long> memberIds, AlarmAction action) {
    return Future.join(
        memberIds.stream()
            .map(id -> consensus.propose(loop, SpaceAlarms.command(id, action), Long.MAX_VALUE))
            .toList());
  }

  /** A write that takes the queue of the alarms, and so keeps its place between them. */
  private static final class InOrder extends ClientWrite {
    private final ClientWrite write;

    InOrder(ClientWrite write) {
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
