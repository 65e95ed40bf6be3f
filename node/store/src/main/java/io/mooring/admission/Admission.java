package io.mooring.admission;

import static io.mooring.admission.ClusterCapacity.UNLIMITED;

import io.mooring.admission.ClusterCapacity.ClusterLimits;
import io.mooring.admission.ClusterCapacity.Reservation;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.util.ReplicaIds;
import io.mooring.base.BackPressure;
import io.mooring.base.Budget.Priority;
import io.mooring.base.LimitWarnings;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Machine;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.TxnShape;
import io.mooring.quota.Quotas;
import io.mooring.raft.ClientWrite;
import io.mooring.raft.Consensus;
import io.mooring.raft.Proposals;
import io.mooring.raft.StaleViewException;
import io.mooring.raft.core.LagLimit;
import io.mooring.read.ReaderPool;
import io.mooring.read.ReplyBuffer;
import io.vertx.core.Future;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a client's write may be proposed. In the order in which they are checked, which
 * follows etcd, a write is rejected because of:
 *
 * <pre>
 *   checkSpace     a full quota or disk, unless the write has a priority
 *   checkRequest   max-request-bytes; no memory for a large response; a call that has ended
 *   propose        too many leases, users or roles (TableLimits); a namespace or prefix quota, a
 *                  fair share, or an invalid change to a quota (QuotaAdmission); too little heap or
 *                  disk for a very large request; no memory for a transaction; a burst of puts on
 *                  a large lease (LeaseWindow); the cost of applying it (see below)
 *   consensus      no permit to wait for the log (ProposalInbox): the apply backlog, the deadline,
 *                  or the number or size of the waiting writes
 * </pre>
 *
 * <p>The last row is not decided here, because it also bounds the commands that a member proposes
 * directly, such as tokens, joins, alarms, state comparisons and member attributes.
 *
 * <p>Most commands cost no more to apply than the size of their request, and pass immediately. The
 * others go through these steps:
 *
 * <ol>
 *   <li>Wait for a linearizable view, because a lagging member's view may be missing keys.
 *   <li>Pass the command if even deleting the whole store would fit on the smallest member.
 *   <li>Compute a {@link CostEstimate} on a reader thread, and reject the command if it does not
 *       fit.
 *   <li>Reserve disk space for the command, and propose it.
 * </ol>
 *
 * <p>A revoke or range delete that is far from every limit skips the first step, which would cost a
 * round trip. It is checked against the local view and half of each limit. The other half is
 * reserved for the entries that the view is missing, and the leader enforces that bound as a {@link
 * LagLimit}. A command that doesn't fit the local view goes through all the steps before it is
 * rejected.
 *
 * <p>A put that exceeds the default request size also reserves disk space, because the {@link
 * DiskSpaceMonitor} floors do not cover it.
 *
 * <p>Lease expiry cannot be rejected, and goes through {@link ExpiryAdmission} instead.
 *
 * <p>Each loop that proposes has its own instance, which is confined to that loop.
 */
public final class Admission implements Proposals {

  // Fractions of the response memory above which a write with a large response is rejected. The
  // first applies to clients that already use response memory, and the second to all clients. A
  // single client address cannot use enough memory to reach the second.
  public static final double SCARCE_FRACTION = 0.75;
  private static final double FULL_FRACTION = 0.93;

  /**
   * etcd includes its own header in a request's size: 13 or 14 bytes, depending on the request ID.
   * Adding the same allowance gives clients the same effective limit.
   */
  private static final int ETCD_HEADER_BYTES = 14;

  /**
   * The encoded size of a command's {@code purpose} field, which does not count toward the client's
   * limit.
   */
  private static final int PURPOSE_BYTES = 2;

  /**
   * Maximum number of times that the wait for a linearizable view is retried after a leader change.
   */
  private static final int MAX_LEADER_CHANGES = 3;

  /**
   * Disk space to reserve per byte of a very large put. It covers the log, the history, the key
   * index, and the copy or tombstone that deleting the key will write.
   */
  private static final int LARGE_PUT_FACTOR = 8;

  /**
   * The largest write, as a percentage of the heap limit for one revision. The request, entry,
   * command and rows each hold a copy, so a 64 MiB write needs a 512 MiB heap.
   */
  private static final int LARGE_WRITE_PERCENT = 40;

  /** Clients retry this on another endpoint, unlike the error for a full cluster. */
  public static final WireError REPLICA_FULL = MooringError.REPLICA_FULL.error();

  private final Shared shared;
  private final Consensus consensus;
  private final ClusterCapacity capacity;
  private final Random random;
  private final ExpiryAdmission expiries;

  /** Whether a proposal to raise the NOSPACE alarm is in flight. */
  private boolean raisingAlarm;

  /** The admission state that all loops of a member share. */
  public static final class Shared {
    private final long memberId;
    private final Consensus consensus;
    private final ReaderPool readers;
    private final ClusterCapacity capacity;
    private final SpaceQuota quota;
    private final BooleanSupplier diskFull;
    private final LeaseSizeLimit leaseSizeLimit = new LeaseSizeLimit();
    private final LeaseWindow leaseWindow = new LeaseWindow();
    private final MemoryAccount transactionMemory;
    private final NoSpaceBypass noSpaceBypass;
    private final TableLimits tables;
    private final Quotas quotas = new Quotas();
    private final QuotaAdmission quotaAdmission;

    /**
     * Creates a member's shared state.
     *
     * @param diskFull whether the member's disks have no space for more data; never blocks
     */
    public Shared(
        long memberId,
        Consensus consensus,
        ReaderPool readers,
        ClusterCapacity capacity,
        SpaceQuota quota,
        MemoryAccount transactionMemory,
        BooleanSupplier diskFull,
        LimitWarnings warnings) {
      this.memberId = memberId;
      this.consensus = consensus;
      this.readers = readers;
      this.capacity = capacity;
      this.quota = quota;
      this.diskFull = diskFull;
      this.transactionMemory = transactionMemory;
      this.noSpaceBypass = new NoSpaceBypass(consensus, capacity, quota);
      this.tables = new TableLimits(memberId, capacity, warnings);
      this.quotaAdmission = new QuotaAdmission(quotas, readers, warnings);
    }

    /** Whether this is a read replica that is out of space while the members are not. */
    public boolean isReplicaFull() {
      View view = consensus.view();
      return ReplicaIds.isReplica(memberId)
          && !view.alarms().noSpace()
          && (diskFull.getAsBoolean()
              || (quota.bytes() != 0 && quota.usedBytes(view) >= quota.bytes()));
    }

    public Quotas quotas() {
      return quotas;
    }
  }

  /**
   * Creates the instance for one loop. The seed determines which puts are sampled for lease size.
   */
  public Admission(Shared shared, long seed) {
    this.shared = shared;
    this.consensus = shared.consensus;
    this.capacity = shared.capacity;
    this.random = new Random(seed);
    this.expiries = new ExpiryAdmission(shared.memberId, consensus, shared.readers, capacity);
  }

  /**
   * Checks that the quota and the disk have space for more data. The first rejection also raises
   * the NOSPACE alarm, which makes every member reject puts until {@link SpaceAlarms} clears it.
   *
   * @param priority any priority other than {@code ORDINARY} passes this check, and is decided
   *     later by {@link NoSpaceBypass}
   * @return the error to respond with, or null if the write may proceed
   */
  public @Nullable WireError checkSpace(Loop loop, long bytes, Priority priority) {
    SpaceQuota quota = shared.quota;
    boolean overQuota =
        quota.bytes() != 0 && quota.usedBytes(consensus.view()) + bytes >= quota.bytes();
    if (bytes == 0) {
      return null;
    }
    boolean isFull = overQuota || shared.diskFull.getAsBoolean();
    if (isFull || consensus.view().alarms().noSpace()) {
      capacity.recordBlockedWrite();
    }
    if (!isFull) {
      shared.noSpaceBypass.refillUnlessFull();
      return null;
    }
    if (ReplicaIds.isReplica(shared.memberId)) { // it raises no alarm (R39)
      if (shared.isReplicaFull()) {
        return REPLICA_FULL;
      }
    } else if (!raisingAlarm
        && !consensus.view().alarms().contains(SpaceAlarms.alarmOf(shared.memberId))) {
      raisingAlarm = true; // if the proposal is lost, a later write retries it
      consensus
          .propose(loop, SpaceAlarms.command(shared.memberId, AlarmAction.ACTIVATE), Long.MAX_VALUE)
          .onComplete(done -> raisingAlarm = false);
    }
    return priority == Priority.ORDINARY ? quota.noSpaceError(consensus.view()) : null;
  }

  /**
   * Checks the limits that apply only to clients. Every client's write passes through here.
   *
   * @param command includes the authenticated user, if any
   * @param abandoned whether the call has ended, for example while its token was being verified
   * @return the error to respond with, or null if the write may be proposed
   */
  public @Nullable WireError checkRequest(
      Command command,
      ClientIdentity client,
      boolean abandoned,
      int maxRequestBytes,
      MemoryAccount replyMemory) {
    int bytes = command.getSerializedSize() - (command.getPurposeValue() == 0 ? 0 : PURPOSE_BYTES);
    if (bytes + ETCD_HEADER_BYTES > maxRequestBytes) {
      if (!consensus.isBacklogged()) {
        return EtcdError.REQUEST_TOO_LARGE;
      }
      client.recordRejection(BackPressure.Reason.APPLY_LAG); // etcd reports the backlog first
      return EtcdError.TOO_MANY_REQUESTS;
    }
    if (mayReturnManyValues(command)
        && replyMemory.exceeds(SCARCE_FRACTION)
        && (client.holdsAny(replyMemory) || replyMemory.exceeds(FULL_FRACTION))) {
      client.recordRejection(BackPressure.Reason.REPLIES);
      return ReplyBuffer.TOO_MANY_REPLY_BYTES;
    }
    return abandoned ? EtcdError.REQUEST_CANCELED : null;
  }

  /**
   * Returns whether the command's response may contain many values. Other commands return at most
   * one value, and must succeed however much memory reads are using.
   */
  private static boolean mayReturnManyValues(Command command) {
    return command.hasDeleteRange()
        ? TxnShape.mayReturnManyValues(command.getDeleteRange())
        : TxnShape.mayReturnManyValues(command.getTxn());
  }

  @Override
  public Future<Outcome> propose(Loop loop, Command command, long deadlineNs) {
    return command.hasExpireLeases()
        ? expiries.propose(loop, command, deadlineNs)
        : propose(loop, command, deadlineNs, null, Priority.ORDINARY);
  }

  /**
   * Proposes a validated command, or fails with the reason for rejecting it.
   *
   * @param write null for a command issued by the member itself
   */
  public Future<Outcome> propose(
      Loop loop, Command command, long deadlineNs, @Nullable ClientWrite write, Priority priority) {
    if (write != null && priority == Priority.ORDINARY && takesNothing(command)) {
      return consensus.propose(loop, command, deadlineNs, write);
    }
    EtcdException tableFull =
        shared.tables.check(command, priority, consensus.view(), capacity.limits(), loop);
    return tableFull != null
        ? Future.failedFuture(tableFull)
        : new PendingCommand(loop, command, deadlineNs, write, priority).begin();
  }

  /** Returns whether a command is a put that no further limit applies to, as most writes are. */
  private boolean takesNothing(Command command) {
    return command.hasPut()
        && command.getPut().getLease() == 0
        && command.getSerializedSize() <= Limits.REQUEST_BYTES
        && !shared.quotaAdmission.appliesTo(command.getPut());
  }

  /** Returns the cluster's limits, first remeasuring this member's heap if free heap is low. */
  private ClusterLimits currentLimits() {
    if (capacity.limits().isHeapLow()) {
      capacity.measureHeap();
    }
    return capacity.limits();
  }

  private Future<View> linearizableView(Loop loop, long deadlineNs, int retries) {
    return consensus
        .linearizable(loop, deadlineNs)
        .recover(cause ->
            retries > 0 && EtcdException.is(cause, EtcdError.LEADER_CHANGED)
                ? linearizableView(loop, deadlineNs, retries - 1)
                : Future.failedFuture(cause));
  }

  /**
   * Whether the caller is authorized. An unauthorized command is rejected when it is applied, and
   * admission must not reveal anything about the keys to its caller.
   */
  static boolean isPermitted(Command command, View view) {
    return command.getByMember()
        || !view.auth().enabled()
        || Authorizer.check(view.auth(), Caller.of(command), Access.of(command)) == null;
  }

  /** A command going through admission, which is proposed only if it fits. */
  private final class PendingCommand extends Permit {

    private boolean measuresLeases;

    PendingCommand(
        Loop loop,
        Command command,
        long deadlineNs,
        @Nullable ClientWrite write,
        Priority priority) {
      super(loop, command, deadlineNs, write, priority);
    }

    Future<Outcome> begin() {
      QuotaAdmission quotas = shared.quotaAdmission;
      return quotas.appliesTo(footprint)
          ? quotas.admit(this, consensus.view(), this::checkSize)
          : checkSize();
    }

    private Future<Outcome> checkSize() {
      if (!isVeryLarge()) {
        return reserveTransactionMemory();
      }
      ClusterLimits limits = capacity.limits();
      AdmissionErrors errors = new AdmissionErrors(shared.memberId, limits);
      long maxBytes = limits.maxRevisionHeapBytes() / 100 * LARGE_WRITE_PERCENT;
      if (command.getSerializedSize() > maxBytes) {
        return Future.failedFuture(errors.tooLarge(maxBytes));
      }
      if (!Machine.needsSpace(command)) {
        return reserveTransactionMemory();
      }
      Reservation reservation =
          capacity.reserve((long) LARGE_PUT_FACTOR * command.getSerializedSize());
      return reservation == null
          ? Future.failedFuture(errors.insufficientDisk(command, 0, capacity.availableDiskBytes()))
          : holding(
              () -> reservation.releaseAfterProposal(consensus), this::reserveTransactionMemory);
    }

    private boolean isVeryLarge() {
      return command.getSerializedSize() > Limits.REQUEST_BYTES;
    }

    private Future<Outcome> reserveTransactionMemory() {
      long bytes = footprint.parsedBytes();
      if (bytes == 0) {
        return enterLeaseWindow();
      }
      if (!shared.transactionMemory.tryAcquireOrIfEmpty(bytes)) {
        return Future.failedFuture(BackPressure.Reason.TRANSACTIONS.exception());
      }
      return holding(() -> shared.transactionMemory.release(bytes), this::enterLeaseWindow);
    }

    private Future<Outcome> enterLeaseWindow() {
      ClusterLimits limits = capacity.limits();
      long bytes = shared.leaseSizeLimit.bytesInWindow(footprint.puts(), limits);
      if (bytes == 0) {
        return selectCheck();
      }
      long windowBytes = LeaseSizeLimit.windowBytes(limits, capacity.memberCount());
      return shared.leaseWindow.run(loop, bytes, windowBytes, this::selectCheck);
    }

    private Future<Outcome> selectCheck() {
      ClusterLimits limits = capacity.limits();
      measuresLeases =
          shared.leaseSizeLimit.shouldMeasure(
              footprint.puts(), limits, capacity.memberCount(), random);
      if (measuresLeases
          || command.hasCompaction()
          || ((limits.checksEveryDelete() || isVeryLarge()) && !footprint.deletes().isEmpty())) {
        return checkLinearizableView();
      }
      return footprint.hasUnboundedWrites() ? checkLocalView() : send(null);
    }

    private Future<Outcome> checkLinearizableView() {
      return linearizableView(loop, deadlineNs, MAX_LEADER_CHANGES).compose(this::checkLimits);
    }

    private Future<Outcome> checkLocalView() {
      ClusterLimits limits = currentLimits();
      View view = consensus.view();
      EngineState state = view.engine().base().state();
      long maxHeapBytes = limits.maxDeleteHeapBytes() / 2;
      long maxDiskBytes = limits.maxDiskBytes() / 2;
      // On a sole voter, a linearizable read needs no round trip.
      if (view.members().voters().equals(List.of(shared.memberId))
          || usesReserve()
          || CostEstimate.worstCaseDiskBytes(state) > maxDiskBytes) {
        return checkLinearizableView();
      }
      LagLimit limit =
          new LagLimit(
              view.appliedIndex(),
              CostEstimate.maxLogBytesFor(Math.min(maxHeapBytes, maxDiskBytes)));
      if (CostEstimate.worstCaseHeapBytes(state) <= maxHeapBytes) {
        return send(limit);
      }
      if (!isPermitted(command, view)) {
        return checkLinearizableView();
      }
      return shared
          .readers
          .submit(loop, () -> fitsHeap(view, limits, maxHeapBytes), EtcdError.TOO_MANY_REQUESTS)
          .compose(fits -> fits ? send(limit) : checkLinearizableView());
    }

    /** Runs on a reader thread. */
    private boolean fitsHeap(View view, ClusterLimits limits, long maxHeapBytes) {
      try (Snapshot snapshot = view.engine().snapshot()) {
        return new CostEstimate(snapshot, limits, maxHeapBytes, UNLIMITED).add(footprint).fits();
      }
    }

    private boolean usesReserve() {
      return priority != Priority.ORDINARY && Machine.needsSpace(command);
    }

    /** Asks consensus for the write's permit. The limit is null unless the view may be stale. */
    private Future<Outcome> send(@Nullable LagLimit limit) {
      if (write != null && write.isAbandoned()) {
        return Future.failedFuture(EtcdError.REQUEST_CANCELED.exception());
      }
      if (limit != null) {
        return consensus
            .propose(loop, command, deadlineNs, write, limit)
            .recover(cause ->
                cause instanceof StaleViewException
                    ? checkLinearizableView()
                    : Future.failedFuture(cause));
      }
      if (write == null) {
        return consensus.propose(loop, command, deadlineNs);
      }
      return usesReserve()
          ? shared.noSpaceBypass.propose(loop, command, deadlineNs, write, priority)
          : consensus.propose(loop, command, deadlineNs, write);
    }

    private Future<Outcome> checkLimits(View view) {
      ClusterLimits limits = currentLimits();
      EngineState state = view.engine().base().state();
      long leaseThresholdBytes =
          measuresLeases
              ? LeaseSizeLimit.largeThresholdBytes(limits)
              : LeaseSizeLimit.fullThresholdBytes(limits);
      long safeBytes = Math.min(leaseThresholdBytes, limits.maxDeleteHeapBytes());
      boolean heapAtRisk =
          !command.hasCompaction() && CostEstimate.worstCaseHeapBytes(state) > safeBytes;
      boolean diskAtRisk = CostEstimate.worstCaseDiskBytes(state) > limits.maxDiskBytes();
      if (!(heapAtRisk || diskAtRisk) || !isPermitted(command, view)) {
        return send(null);
      }
      long diskBytes = diskAtRisk ? capacity.availableDiskBytes() : UNLIMITED;
      long nowNs = loop.nowNs();
      return shared
          .readers
          .submit(loop, () -> measure(view, limits, diskBytes, nowNs), EtcdError.TOO_MANY_REQUESTS)
          .compose(neededBytes -> reserveDiskAndSend(diskAtRisk ? neededBytes : 0));
    }

    /**
     * Returns the disk space that the command needs, or throws if it must be rejected. Runs on a
     * reader thread.
     */
    private long measure(View view, ClusterLimits limits, long diskBytes, long nowNs) {
      AdmissionErrors errors = new AdmissionErrors(shared.memberId, limits);
      try (Snapshot snapshot = view.engine().snapshot()) {
        CostEstimate estimate =
            new CostEstimate(snapshot, limits, limits.maxDeleteHeapBytes(), diskBytes)
                .add(footprint);
        if (command.hasCompaction()) {
          estimate.addCompaction(command.getCompaction().getRevision());
        }
        if (!estimate.fits()) {
          throw estimate.exceedsHeap()
              ? errors.tooManyKeys(command, estimate.keys())
              : errors.insufficientDisk(command, estimate.keys(), diskBytes);
        }
        long fullLeaseId =
            measuresLeases
                ? shared.leaseSizeLimit.findFullLease(
                    footprint.puts(), view, snapshot, limits, nowNs)
                : 0;
        if (fullLeaseId != 0) {
          throw errors.leaseFull(fullLeaseId);
        }
        return estimate.diskBytes();
      }
    }

    private Future<Outcome> reserveDiskAndSend(long diskBytes) {
      if (diskBytes == 0) {
        return send(null);
      }
      Reservation reservation = capacity.reserve(diskBytes);
      if (reservation == null) { // Another command has taken the space in the meantime.
        return checkLimits(consensus.view());
      }
      return holding(() -> reservation.releaseAfterProposal(consensus), () -> send(null));
    }
  }
}
