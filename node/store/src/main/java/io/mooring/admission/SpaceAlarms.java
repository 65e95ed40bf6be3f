package io.mooring.admission;

import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Limits;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.View;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises and clears this member's NOSPACE alarm. The alarm is raised when the store reaches its
 * quota or a disk is nearly full. The per-write check is not enough for that, because a write
 * through another member is checked only against that member's quota and disks.
 *
 * <p>Members may have different quotas and disks, so free space on one member says nothing about
 * another. If every member cleared all alarms, the alarms would flap. A member therefore clears
 * only:
 *
 * <ul>
 *   <li>its own alarm, once its disks have space and part of its quota has been free for {@link
 *       #CLEAR_DELAY_NS};
 *   <li>while it is the leader, the alarms of members that were removed, or that have been
 *       unreachable or lagging for {@link #UNREACHABLE_CLEAR_DELAY_NS}. A member is lagging if its
 *       log doesn't contain its own alarm yet. Such members cannot clear their alarms themselves,
 *       and will raise them again if they return with a full store.
 * </ul>
 *
 * <p>An alarm with any other member ID was raised by an operator, and stays until the operator
 * disarms it. Runs on every member's background loop.
 */
public final class SpaceAlarms extends Periodic {

  private static final Logger LOG = LoggerFactory.getLogger(SpaceAlarms.class);

  /** Interval between checks. A check reads only a few numbers. */
  static final long CHECK_INTERVAL_NS = 100_000_000;

  /**
   * How long space must be available before a member clears its own alarm. Scripts written for etcd
   * compact, defragment and then disarm, and expect the alarm to still be there.
   */
  static final long CLEAR_DELAY_NS = 1_000_000_000;

  /**
   * The clear delay that replaces {@link #CLEAR_DELAY_NS} during a defragmentation, and for {@link
   * #CLEAR_DELAY_NS} afterward. The alarm thus outlasts a short defragmentation, but a long one
   * doesn't block writes.
   */
  static final long DEFRAGMENTING_CLEAR_DELAY_NS = 5_000_000_000L;

  /** How long a member must be unreachable or lagging before its alarm is cleared. */
  static final long UNREACHABLE_CLEAR_DELAY_NS = 10_000_000_000L;

  /**
   * At least 1/16 of the quota must be free before the alarm is cleared. A write that does not fit
   * can raise the alarm while the free space is only just below the write's size, so a smaller
   * margin would make the alarm flap. A small quota therefore needs a larger fraction: space for
   * {@link Limits#REQUEST_BYTES}, up to half of the quota.
   */
  static final long CLEAR_MARGIN_DIVISOR = 16;

  private final Loop loop;
  private final Consensus consensus;
  private final MemberLinks links;
  private final long memberId;
  private final AlarmMember ownAlarm;
  private final long quotaBytes;
  private final LongSupplier usedBytes;
  private final BooleanSupplier diskFull;
  private final BooleanSupplier defragmenting;

  /**
   * For each member with an alarm, when the alarm first appeared obsolete. This member's alarm
   * appears obsolete once it has space again, and another member's while that member is unreachable
   * or lagging.
   */
  private final Map<Long, Long> obsoleteSinceNs = new HashMap<>();

  /** For each member with an alarm, the applied index at which this member first saw the alarm. */
  private final Map<Long, Long> raisedAtIndex = new HashMap<>();

  /**
   * Number of proposals in flight. Later checks propose nothing until all of them have completed.
   */
  private int inFlight;

  /** Checks remaining until {@link #CLEAR_DELAY_NS} has passed since the last defragmentation. */
  private long checksAfterDefragmentation;

  /** Whether this member's alarm was raised at the last check. */
  private boolean wasRaised;

  /**
   * Creates the task. Nothing runs until {@link #start}.
   *
   * @param memberId this member's ID
   * @param quotaBytes this member's quota, or 0 for none
   * @param usedBytes the size of its store; never blocks
   * @param diskFull whether its disks have no space for more data; never blocks
   * @param defragmenting whether it is replacing its store with a copy; never blocks
   */
  public SpaceAlarms(
      Loop loop,
      Consensus consensus,
      MemberLinks links,
      long memberId,
      long quotaBytes,
      LongSupplier usedBytes,
      BooleanSupplier diskFull,
      BooleanSupplier defragmenting) {
    super(loop, CHECK_INTERVAL_NS);
    this.loop = loop;
    this.consensus = consensus;
    this.links = links;
    this.memberId = memberId;
    this.ownAlarm = alarmOf(memberId);
    this.quotaBytes = quotaBytes;
    this.usedBytes = usedBytes;
    this.diskFull = diskFull;
    this.defragmenting = defragmenting;
  }

  @Override
  protected void tick() {
    checksAfterDefragmentation =
        defragmenting.getAsBoolean()
            ? CLEAR_DELAY_NS / CHECK_INTERVAL_NS
            : Math.max(0, checksAfterDefragmentation - 1);
    View view = consensus.view();
    boolean quotaReached = quotaBytes > 0 && usedBytes.getAsLong() >= quotaBytes;
    boolean raised = view.alarms().contains(ownAlarm);
    if (inFlight == 0 && !raised && (quotaReached || diskFull.getAsBoolean())) {
      propose(memberId, AlarmAction.ACTIVATE);
    }
    logQuotaAlarm(raised);
    raisedAtIndex.keySet().removeIf(id -> !view.alarms().contains(alarmOf(id)));
    if (!view.alarms().noSpace()) {
      obsoleteSinceNs.clear();
      return;
    }
    if (inFlight > 0) {
      return;
    }
    for (AlarmMember alarm : view.alarms().list(AlarmType.NOSPACE)) {
      if (shouldClear(view, alarm.getMemberID())) {
        propose(alarm.getMemberID(), AlarmAction.DEACTIVATE);
      }
    }
  }

  /**
   * Logs a warning if the quota caused this member's alarm. {@link DiskSpaceMonitor} logs one if a
   * disk did.
   */
  private void logQuotaAlarm(boolean raised) {
    if (raised && !wasRaised && !diskFull.getAsBoolean() && !hasSpace()) {
      LOG.warn(
          "storage quota exceeded ({} of {} bytes used); raising the NOSPACE alarm, so all members"
              + " reject writes that need space. Delete keys and compact, or increase"
              + " quota-backend-bytes",
          usedBytes.getAsLong(),
          quotaBytes);
    }
    wasRaised = raised;
  }

  private boolean shouldClear(View view, long raisedBy) {
    if (raisedBy == memberId) {
      long periodNs =
          checksAfterDefragmentation > 0 ? DEFRAGMENTING_CLEAR_DELAY_NS : CLEAR_DELAY_NS;
      return hasSeemedObsoleteFor(raisedBy, hasSpace(), periodNs);
    }
    boolean isLeader = consensus.status().leaderId() == memberId;
    if (isLeader && view.members().wasRemoved(raisedBy)) {
      return true;
    }
    long raisedAt = raisedAtIndex.computeIfAbsent(raisedBy, first -> view.appliedIndex());
    long matchIndex = links.matchIndex(raisedBy);
    boolean lagging = matchIndex != MemberLinks.UNKNOWN && matchIndex < raisedAt;
    boolean absent = lagging || links.connectedNs(raisedBy) < 0;
    return hasSeemedObsoleteFor(
        raisedBy,
        isLeader && view.members().get(raisedBy) != null && absent,
        UNREACHABLE_CLEAR_DELAY_NS);
  }

  static AlarmMember alarmOf(long memberId) {
    return AlarmMember.newBuilder().setMemberID(memberId).setAlarm(AlarmType.NOSPACE).build();
  }

  /**
   * Whether a member's alarm has appeared obsolete at every check for {@code periodNs}, including
   * this one.
   */
  private boolean hasSeemedObsoleteFor(long raisedBy, boolean seemsObsolete, long periodNs) {
    if (!seemsObsolete) {
      obsoleteSinceNs.remove(raisedBy);
      return false;
    }
    long nowNs = loop.nowNs();
    return nowNs - obsoleteSinceNs.computeIfAbsent(raisedBy, first -> nowNs) >= periodNs;
  }

  private boolean hasSpace() {
    return !diskFull.getAsBoolean()
        && (quotaBytes == 0 || usedBytes.getAsLong() < quotaBytes - freeBytesToClear(quotaBytes));
  }

  /** Returns how much of a quota must be free before its alarm is cleared. */
  static long freeBytesToClear(long quotaBytes) {
    return Math.min(
        Math.max(quotaBytes / CLEAR_MARGIN_DIVISOR, Limits.REQUEST_BYTES), quotaBytes / 2);
  }

  /** Proposes raising or clearing an alarm. If the proposal is lost, a later check retries it. */
  private void propose(long raisedBy, AlarmAction action) {
    inFlight++;
    consensus
        .propose(loop, command(raisedBy, action), Long.MAX_VALUE)
        .onComplete(done -> inFlight--);
  }

  /** Returns the command that raises or clears a member's alarm. */
  static Command command(long raisedBy, AlarmAction action) {
    AlarmRequest.Builder request =
        AlarmRequest.newBuilder()
            .setAction(action)
            .setMemberID(raisedBy)
            .setAlarm(AlarmType.NOSPACE);
    return Command.newBuilder().setByMember(true).setAlarm(request).build();
  }
}
