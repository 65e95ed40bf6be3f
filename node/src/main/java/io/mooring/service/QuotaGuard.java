package io.mooring.service;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.TxnShape;
import io.mooring.raft.Consensus;
import io.mooring.read.SpaceQuota;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses writes that would exceed the store's quota, or that the disk has no room for, before they
 * are proposed.
 *
 * <p>The first refused write also raises the alarm NOSPACE, which makes every member refuse puts.
 * {@code background.SpaceAlarms} clears it when there is room again. A smaller write that would
 * still fit does not, or the alarm would come and go.
 *
 * <p>One for each client loop, and confined to it.
 */
public final class QuotaGuard {

  /** The bytes that a lease counts. */
  public static final long LEASE_BYTES = 64;

  private final SpaceQuota quota;
  private final BooleanSupplier diskFull;
  private final Consensus consensus;
  private final AlarmMember own;

  /** Whether the proposal to raise the alarm is not answered yet. */
  private boolean raising;

  /**
   * Creates the guard of a client loop.
   *
   * @param diskFull whether this member's disks have no room for further data; never blocks
   * @param memberId this member, in whose name alarms are raised
   */
  public QuotaGuard(
      SpaceQuota quota, BooleanSupplier diskFull, Consensus consensus, long memberId) {
    this.quota = quota;
    this.diskFull = diskFull;
    this.consensus = consensus;
    this.own = AlarmMember.newBuilder().setMemberID(memberId).setAlarm(AlarmType.NOSPACE).build();
  }

  /** Returns why a put must not be proposed, or null. */
  public @Nullable WireError check(CallContext context, PutRequest request) {
    return isUnlimited() ? null : check(context, TxnShape.quotaBytes(request));
  }

  /** Returns why a transaction must not be proposed, or null. */
  public @Nullable WireError check(CallContext context, TxnRequest request) {
    return isUnlimited() ? null : check(context, TxnShape.quotaBytes(request));
  }

  /** Returns why so many bytes must not be added to the store, or null. */
  public @Nullable WireError check(CallContext context, long bytes) {
    if (isUnlimited() || bytes == 0) {
      return null;
    }
    View view = consensus.view();
    boolean overQuota = quota.bytes() != 0 && quota.usedBytes(view) + bytes >= quota.bytes();
    boolean full = overQuota || diskFull.getAsBoolean();
    if (full && !raising && !view.alarms().contains(own)) {
      raiseAlarm(context);
    }
    return full ? EtcdError.NO_SPACE : null;
  }

  private boolean isUnlimited() {
    return quota.bytes() == 0 && !diskFull.getAsBoolean();
  }

  /** Raises this member's alarm. If the proposal is lost, a later write repeats it. */
  private void raiseAlarm(CallContext context) {
    AlarmRequest request =
        AlarmRequest.newBuilder()
            .setAction(AlarmAction.ACTIVATE)
            .setMemberID(own.getMemberID())
            .setAlarm(own.getAlarm())
            .build();
    raising = true;
    consensus
        .propose(
            context.loop(),
            Command.newBuilder().setByMember(true).setAlarm(request).build(),
            CallContext.NO_DEADLINE)
        .onComplete(done -> raising = false);
  }
}
