package io.mooring.admission;

import static io.mooring.admission.ClusterCapacity.UNLIMITED;

import io.mooring.admission.ClusterCapacity.Reservation;
import io.mooring.admission.ClusterCapacity.Smallest;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Snapshot;
import io.mooring.base.BackPressure;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Footprint;
import io.mooring.machine.Machine;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.raft.ClientWrite;
import io.mooring.raft.Consensus;
import io.mooring.raft.Proposals;
import io.mooring.raft.StaleViewException;
import io.mooring.raft.core.LagLimit;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The only path by which a write reaches consensus. Most commands cost no more than the size of
 * their request, and pass immediately. The others go through these steps:
 *
 * <ol>
 *   <li>Wait for a linearizable view, because a lagging member's view may be missing keys.
 *   <li>Pass the command if even deleting the whole store would fit on the smallest member.
 *   <li>Compute an {@link Estimate} on a reader thread, and reject the command if it does not fit.
 *   <li>Reserve disk space for the command, and propose it.
 * </ol>
 *
 * <p>A revoke or range delete that is far from every limit skips the first step, which would cost a
 * round trip. It is checked against the local view and half of each limit. The other half is for
 * the entries that the view is missing, and the leader enforces that bound as a {@link LagLimit}. A
 * command that doesn't fit the local view goes through all the steps before it is rejected.
 *
 * <p>Before these steps, the transaction memory account and the {@link LeaseWindow} limit bursts of
 * writes. A put that exceeds the default request size also reserves disk space, because the {@link
 * DiskSpace} floors do not cover it. In a full store, a write with a {@link Reserve.Claim} is still
 * proposed. {@link TableLimits} rejects leases, users and roles that don't fit the heap.
 *
 * <p>Lease expiry cannot be rejected, and goes through {@link ExpiryAdmission} instead.
 *
 * <p>Each loop that proposes has its own instance, which is confined to that loop.
 */
public final class Admission implements Proposals {

  /** Number of leader changes that a command survives while it waits for a linearizable view. */
  private static final int LEADER_CHANGES = 3;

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

  private final Shared member;
  private final Consensus consensus;
  private final ClusterCapacity capacity;
  private final Random random;
  private final ExpiryAdmission expiries;

  /** Whether a proposal to raise the NOSPACE alarm is in flight. */
  private boolean raising;

  /** The admission state that all loops of a member share. */
  public static final class Shared {
    private final long id;
    private final Consensus consensus;
    private final ReaderPool readers;
    private final ClusterCapacity capacity;
    private final SpaceQuota quota;
    private final BooleanSupplier diskFull;
    private final FullLeases fullLeases = new FullLeases();
    private final LeaseWindow leaseWindow = new LeaseWindow();
    private final MemoryAccount transactionMemory;
    private final Reserve reserve;
    private final TableLimits tables;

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
        BooleanSupplier diskFull) {
      this.id = memberId;
      this.consensus = consensus;
      this.readers = readers;
      this.capacity = capacity;
      this.quota = quota;
      this.diskFull = diskFull;
      this.transactionMemory = transactionMemory;
      this.reserve = new Reserve(consensus, capacity, quota);
      this.tables = new TableLimits(memberId);
    }
  }

  /**
   * Creates the instance for one loop. The seed determines which puts are sampled for lease size.
   */
  public Admission(Shared member, long seed) {
    this.member = member;
    this.consensus = member.consensus;
    this.capacity = member.capacity;
    this.random = new Random(seed);
    this.expiries = new ExpiryAdmission(member.id, consensus, member.readers, capacity);
  }

  /**
   * Checks that the quota and the disk have space for more data. The first rejection also raises
   * the NOSPACE alarm, which makes every member reject puts until {@link SpaceAlarms} clears it.
   *
   * @param claim any claim other than {@code NONE} passes this check, and is decided later by
   *     {@link Reserve}
   * @return the error to respond with, or null if the write may proceed
   */
  public @Nullable WireError checkSpace(Loop loop, long bytes, Reserve.Claim claim) {
    SpaceQuota quota = member.quota;
    boolean overQuota =
        quota.bytes() != 0 && quota.usedBytes(consensus.view()) + bytes >= quota.bytes();
    if (bytes == 0) {
      return null;
    }
    if (!overQuota && !member.diskFull.getAsBoolean()) {
      member.reserve.refillUnlessFull();
      return null;
    }
    if (!raising && !consensus.view().alarms().contains(SpaceAlarms.alarmOf(member.id))) {
      raising = true; // if the proposal is lost, a later write retries it
      consensus
          .propose(loop, SpaceAlarms.command(member.id, AlarmAction.ACTIVATE), Long.MAX_VALUE)
          .onComplete(done -> raising = false);
    }
    return claim == Reserve.Claim.NONE ? quota.refusal(consensus.view()) : null;
  }

  @Override
  public Future<Outcome> propose(Loop loop, Command command, long deadlineNs) {
    return command.hasExpireLeases()
        ? expiries.propose(loop, command, deadlineNs)
        : propose(loop, command, deadlineNs, null, Reserve.Claim.NONE);
  }

  /**
   * Proposes a validated command, or fails with the reason for rejecting it.
   *
   * @param write null for a command issued by the member itself
   */
  public Future<Outcome> propose(
      Loop loop,
      Command command,
      long deadlineNs,
      @Nullable ClientWrite write,
      Reserve.Claim claim) {
    EtcdException tableFull =
        member.tables.check(command, claim, consensus.view(), capacity.smallest(), loop);
    return tableFull != null
        ? Future.failedFuture(tableFull)
        : new Candidate(loop, command, deadlineNs, write, claim).begin();
  }

  /** Returns the cluster's limits, first remeasuring this member's heap if heap is short. */
  private Smallest currentCapacity() {
    if (capacity.smallest().heapShort()) {
      capacity.measureHeap();
    }
    return capacity.smallest();
  }

  private Future<View> currentView(Loop loop, long deadlineNs, int retries) {
    return consensus
        .linearizable(loop, deadlineNs)
        .recover(
            cause ->
                retries > 0 && EtcdException.is(cause, EtcdError.LEADER_CHANGED)
                    ? currentView(loop, deadlineNs, retries - 1)
                    : Future.failedFuture(cause));
  }

  /** A command going through admission, which is proposed only if it fits. */
  private final class Candidate {
    private final Loop loop;
    private final Command command;
    private final Footprint footprint;
    private final long deadlineNs;
    private final @Nullable ClientWrite write;
    private final Reserve.Claim claim;
    private boolean leasesDue;

    Candidate(
        Loop loop,
        Command command,
        long deadlineNs,
        @Nullable ClientWrite write,
        Reserve.Claim claim) {
      this.loop = loop;
      this.command = command;
      this.footprint = Footprint.of(command);
      this.deadlineNs = deadlineNs;
      this.write = write;
      this.claim = claim;
    }

    Future<Outcome> begin() {
      if (!isVeryLarge()) {
        return countOperations();
      }
      Smallest smallest = capacity.smallest();
      long maxBytes = smallest.revisionBytes() / 100 * LARGE_WRITE_PERCENT;
      if (command.getSerializedSize() > maxBytes) {
        return Future.failedFuture(new Refusals(member.id, smallest).tooLarge(maxBytes));
      }
      if (!Machine.needsSpace(command)) {
        return countOperations();
      }
      Reservation reservation =
          capacity.reserve((long) LARGE_PUT_FACTOR * command.getSerializedSize());
      return reservation == null
          ? Future.failedFuture(tooLittleDisk())
          : countOperations().onComplete(done -> reservation.endAfterProposal(consensus));
    }

    private boolean isVeryLarge() {
      return command.getSerializedSize() > Limits.REQUEST_BYTES;
    }

    private Future<Outcome> countOperations() {
      long bytes = footprint.parsedBytes();
      if (bytes == 0) {
        return enterWindow();
      }
      if (!member.transactionMemory.tryAcquireOrFirst(bytes)) {
        return Future.failedFuture(BackPressure.Reason.TRANSACTIONS.exception());
      }
      return Future.succeededFuture(this)
          .compose(Candidate::enterWindow)
          .andThen(done -> member.transactionMemory.release(bytes));
    }

    private Future<Outcome> enterWindow() {
      Smallest smallest = capacity.smallest();
      long bytes = member.fullLeases.bytesInWindow(footprint.puts(), smallest);
      if (bytes == 0) {
        return examine();
      }
      long windowBytes = FullLeases.windowBytes(smallest, capacity.memberCount());
      return member.leaseWindow.run(loop, bytes, windowBytes, this::examine);
    }

    private Future<Outcome> examine() {
      Smallest smallest = capacity.smallest();
      leasesDue =
          member.fullLeases.isDue(footprint.puts(), smallest, capacity.memberCount(), random);
      if (leasesDue
          || command.hasCompaction()
          || ((smallest.countsEachDelete() || isVeryLarge()) && !footprint.deletes().isEmpty())) {
        return checkCurrentView();
      }
      return footprint.isUnbounded() ? checkLocalView() : send();
    }

    private Future<Outcome> checkCurrentView() {
      return currentView(loop, deadlineNs, LEADER_CHANGES).compose(this::judge);
    }

    private Future<Outcome> checkLocalView() {
      Smallest smallest = currentCapacity();
      View view = consensus.view();
      EngineState state = view.engine().base().state();
      long heapBytes = smallest.deleteBytes() / 2;
      long diskBytes = smallest.diskBytes() / 2;
      // With a single voter, a linearizable read needs no round trip.
      if (view.members().voters().size() == 1
          || usesReserve()
          || Estimate.mostDiskBytes(state) > diskBytes) {
        return checkCurrentView();
      }
      LagLimit limit =
          new LagLimit(
              view.appliedIndex(), Estimate.logBytesWithin(Math.min(heapBytes, diskBytes)));
      if (Estimate.mostHeapBytes(state) <= heapBytes) {
        return sendWithin(limit);
      }
      if (!isPermitted(view)) {
        return checkCurrentView();
      }
      return member
          .readers
          .submit(loop, () -> fitsHeap(view, smallest, heapBytes), EtcdError.TOO_MANY_REQUESTS)
          .compose(fits -> fits ? sendWithin(limit) : checkCurrentView());
    }

    /** Runs on a reader thread. */
    private boolean fitsHeap(View view, Smallest smallest, long heapBytes) {
      try (Snapshot snapshot = view.engine().snapshot()) {
        return new Estimate(snapshot, smallest, heapBytes, UNLIMITED).add(footprint).fits();
      }
    }

    private Future<Outcome> sendWithin(LagLimit limit) {
      if (write != null && write.isAbandoned()) {
        return Future.failedFuture(EtcdError.REQUEST_CANCELED.exception());
      }
      return consensus
          .propose(loop, command, deadlineNs, write, limit)
          .recover(
              cause ->
                  cause instanceof StaleViewException
                      ? checkCurrentView()
                      : Future.failedFuture(cause));
    }

    private boolean usesReserve() {
      return claim != Reserve.Claim.NONE && Machine.needsSpace(command);
    }

    private Future<Outcome> send() {
      if (write == null) {
        return consensus.propose(loop, command, deadlineNs);
      }
      if (write.isAbandoned()) {
        return Future.failedFuture(EtcdError.REQUEST_CANCELED.exception());
      }
      return usesReserve()
          ? member.reserve.propose(loop, command, deadlineNs, write, claim)
          : consensus.propose(loop, command, deadlineNs, write);
    }

    private Future<Outcome> judge(View view) {
      Smallest smallest = currentCapacity();
      EngineState state = view.engine().base().state();
      long leaseBytes =
          leasesDue ? FullLeases.largeBytes(smallest) : FullLeases.limitBytes(smallest);
      long safeBytes = Math.min(leaseBytes, smallest.deleteBytes());
      boolean heapAtRisk = !command.hasCompaction() && Estimate.mostHeapBytes(state) > safeBytes;
      boolean diskAtRisk = Estimate.mostDiskBytes(state) > smallest.diskBytes();
      if (!(heapAtRisk || diskAtRisk) || !isPermitted(view)) {
        return send();
      }
      long diskBytes = diskAtRisk ? capacity.availableDiskBytes() : UNLIMITED;
      long nowNs = loop.nowNs();
      return member
          .readers
          .submit(
              loop, () -> measure(view, smallest, diskBytes, nowNs), EtcdError.TOO_MANY_REQUESTS)
          .compose(neededBytes -> admit(diskAtRisk ? neededBytes : 0));
    }

    /**
     * Whether the caller is authorized. An unauthorized command is rejected when it is applied, and
     * admission must not reveal anything about the keys to its caller.
     */
    private boolean isPermitted(View view) {
      return command.getByMember()
          || Authorizer.check(view.auth(), Caller.of(command), Access.of(command)) == null;
    }

    /**
     * Returns the disk space that the command needs, or throws if it must be rejected. Runs on a
     * reader thread.
     */
    private long measure(View view, Smallest smallest, long diskBytes, long nowNs) {
      Refusals refusals = new Refusals(member.id, smallest);
      try (Snapshot snapshot = view.engine().snapshot()) {
        Estimate estimate =
            new Estimate(snapshot, smallest, smallest.deleteBytes(), diskBytes).add(footprint);
        if (command.hasCompaction()) {
          estimate.addCompaction(command.getCompaction().getRevision());
        }
        if (!estimate.fits()) {
          throw estimate.exceedsHeap()
              ? refusals.tooManyKeys(command, estimate.keys())
              : refusals.tooLittleDisk(command, estimate.keys(), diskBytes);
        }
        long fullLease =
            leasesDue
                ? member.fullLeases.find(footprint.puts(), view, snapshot, smallest, nowNs)
                : 0;
        if (fullLease != 0) {
          throw refusals.leaseFull(fullLease);
        }
        return estimate.diskBytes();
      }
    }

    private Future<Outcome> admit(long diskBytes) {
      if (diskBytes == 0) {
        return send();
      }
      Reservation reservation = capacity.reserve(diskBytes);
      if (reservation == null) { // Another command has taken the space in the meantime.
        return judge(consensus.view());
      }
      return send().onComplete(done -> reservation.endAfterProposal(consensus));
    }

    private EtcdException tooLittleDisk() {
      return new Refusals(member.id, capacity.smallest())
          .tooLittleDisk(command, 0, capacity.availableDiskBytes());
    }
  }
}
