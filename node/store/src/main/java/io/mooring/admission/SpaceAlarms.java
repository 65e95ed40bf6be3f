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
 * Raises and clears the NOSPACE alarm of this member. It raises the alarm when the store has
 * reached its quota, or when a disk is nearly full. The check of each write is not enough for that:
 * writes through other members are checked against the quotas and disks of those members only.
 *
 * <p>It also clears alarms that no longer apply. Members may have different quotas and disks, so
 * free space on one member says nothing about another; if each member cleared all alarms, they
 * would be raised and cleared in turn. Therefore a member clears only
 *
 * <ul>
 *   <li>its own alarm, once its disks have room and a share of its quota is free for {@link
 *       #ROOM_NS};
 *   <li>while it leads, the alarms of members that were removed, or that for {@link
 *       #UNREACHABLE_NS} have been unreachable or too far behind to have their own alarm in their
 *       log. They cannot do it themselves, and raise the alarm again if they return with a full
 *       store.
 * </ul>
 *
 * <p>An alarm under any other member id was raised by an operator, and stays until the operator
 * disarms it. Runs on the background loop of every member.
 */
public final class SpaceAlarms {

  private static final Logger LOG = LoggerFactory.getLogger(SpaceAlarms.class);

  /** Interval between checks; a check reads only a few numbers. */
  static final long CHECK_INTERVAL_NS = 100_000_000;

  /**
   * How long there must be room before a member clears its own alarm. Scripts written for etcd
   * compact, defragment and disarm, and expect to find the alarm that they disarm.
   */
  static final long ROOM_NS = 1_000_000_000;

  /**
   * A defragmentation restarts {@link #ROOM_NS} until there has been room for this long, so that
   * the alarm outlasts a short one, but a long one doesn't block writes.
   */
  static final long ROOM_WHILE_DEFRAGMENTING_NS = 5_000_000_000L;

  /** How long a member must be unreachable or lagging before its alarm is cleared. */
  static final long UNREACHABLE_NS = 10_000_000_000L;

  /**
   * The share of the quota that must be free before the alarm is cleared. A write that does not fit
   * raises the alarm while almost its size is still free; with less distance the alarm would come
   * and go. Therefore a small quota needs more than this share: room for {@link
   * Limits#REQUEST_BYTES}, but at most half of the quota.
   */
  static final long FREE_SHARE = 16;

  private final Loop loop;
  private final Consensus consensus;
  private final MemberLinks links;
  private final long memberId;
  private final AlarmMember own;
  private final long quotaBytes;
  private final LongSupplier usedBytes;
  private final BooleanSupplier diskFull;
  private final BooleanSupplier defragmenting;
  private final Periodic timer;

  /**
   * By id of a member with an alarm: since when the alarm may be over, because this member has room
   * again or another one is unreachable or lagging.
   */
  private final Map<Long, Long> overSinceNs = new HashMap<>();

  /** By id of a member with an alarm: the applied index at which this member first saw it. */
  private final Map<Long, Long> raisedAtIndex = new HashMap<>();

  /** Proposals in flight; until all of them complete there are no new ones. */
  private int inFlight;

  /** Checks until {@link #ROOM_NS} has passed since the last defragmentation. */
  private long checksAfterDefragmentation;

  /** Whether this member's alarm was raised at the last check. */
  private boolean reported;

  /**
   * Prepares the checks; nothing runs before {@link #start}.
   *
   * @param memberId this member's id
   * @param quotaBytes this member's quota, 0 for none
   * @param usedBytes the size of its store; never blocks
   * @param diskFull whether its disks have no room for further data; never blocks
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
    this.loop = loop;
    this.consensus = consensus;
    this.links = links;
    this.memberId = memberId;
    this.own = alarmOf(memberId);
    this.quotaBytes = quotaBytes;
    this.usedBytes = usedBytes;
    this.diskFull = diskFull;
    this.defragmenting = defragmenting;
    this.timer = new Periodic(loop, CHECK_INTERVAL_NS, this::check);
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
    checksAfterDefragmentation =
        defragmenting.getAsBoolean()
            ? ROOM_NS / CHECK_INTERVAL_NS
            : Math.max(0, checksAfterDefragmentation - 1);
    View view = consensus.view();
    boolean quotaReached = quotaBytes > 0 && usedBytes.getAsLong() >= quotaBytes;
    boolean raised = view.alarms().contains(own);
    if (inFlight == 0 && !raised && (quotaReached || diskFull.getAsBoolean())) {
      propose(memberId, AlarmAction.ACTIVATE);
    }
    report(raised);
    raisedAtIndex.keySet().removeIf(id -> !view.alarms().contains(alarmOf(id)));
    if (!view.alarms().noSpace()) {
      overSinceNs.clear();
      return;
    }
    if (inFlight > 0) {
      return;
    }
    for (AlarmMember alarm : view.alarms().list(AlarmType.NOSPACE)) {
      if (isOver(view, alarm.getMemberID())) {
        propose(alarm.getMemberID(), AlarmAction.DEACTIVATE);
      }
    }
  }

  /** Logs that the quota is the reason of this member's alarm; {@link DiskSpace} logs the other. */
  private void report(boolean raised) {
    if (raised && !reported && !diskFull.getAsBoolean() && !hasRoom()) {
      LOG.warn(
          "storage quota exceeded ({} of {} bytes used); raising the NOSPACE alarm, so all members"
              + " reject writes that need space. Delete keys and compact, or increase"
              + " quota-backend-bytes",
          usedBytes.getAsLong(),
          quotaBytes);
    }
    reported = raised;
  }

  private boolean isOver(View view, long raisedBy) {
    if (raisedBy == memberId) {
      long periodNs = checksAfterDefragmentation > 0 ? ROOM_WHILE_DEFRAGMENTING_NS : ROOM_NS;
      return lasts(raisedBy, hasRoom(), periodNs);
    }
    boolean leads = consensus.status().leaderId() == memberId;
    if (leads && view.members().wasRemoved(raisedBy)) {
      return true;
    }
    long raisedAt = raisedAtIndex.computeIfAbsent(raisedBy, first -> view.appliedIndex());
    long matchIndex = links.matchIndex(raisedBy);
    boolean lagging = matchIndex != MemberLinks.UNKNOWN && matchIndex < raisedAt;
    boolean absent = lagging || links.connectedNs(raisedBy) < 0;
    return lasts(raisedBy, leads && view.members().get(raisedBy) != null && absent, UNREACHABLE_NS);
  }

  static AlarmMember alarmOf(long memberId) {
    return AlarmMember.newBuilder().setMemberID(memberId).setAlarm(AlarmType.NOSPACE).build();
  }

  /** Whether a sign that an alarm is over was there at all checks of a period. */
  private boolean lasts(long raisedBy, boolean sign, long periodNs) {
    if (!sign) {
      overSinceNs.remove(raisedBy);
      return false;
    }
    long nowNs = loop.nowNs();
    return nowNs - overSinceNs.computeIfAbsent(raisedBy, first -> nowNs) >= periodNs;
  }

  private boolean hasRoom() {
    return !diskFull.getAsBoolean()
        && (quotaBytes == 0 || usedBytes.getAsLong() < quotaBytes - freeBytesToClear(quotaBytes));
  }

  /** Returns how much of a quota must be free before its alarm is cleared. */
  static long freeBytesToClear(long quotaBytes) {
    return Math.min(Math.max(quotaBytes / FREE_SHARE, Limits.REQUEST_BYTES), quotaBytes / 2);
  }

  /** Proposes to raise or clear an alarm. If the proposal is lost, a later check repeats it. */
  private void propose(long raisedBy, AlarmAction action) {
    inFlight++;
    consensus
        .propose(loop, command(raisedBy, action), Long.MAX_VALUE)
        .onComplete(done -> inFlight--);
  }

  /** Returns the command that raises or clears the alarm of a member. */
  static Command command(long raisedBy, AlarmAction action) {
    AlarmRequest.Builder request =
        AlarmRequest.newBuilder()
            .setAction(action)
            .setMemberID(raisedBy)
            .setAlarm(AlarmType.NOSPACE);
    return Command.newBuilder().setByMember(true).setAlarm(request).build();
  }
}
