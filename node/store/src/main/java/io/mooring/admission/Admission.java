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
 * The one way of a write to consensus. Most commands are no larger than their requests, and pass at
 * once. Any other goes through these steps:
 *
 * <ol>
 *   <li>Wait for a linearizable view. A member that lags would judge by keys that it lacks.
 *   <li>Pass if even a delete of the whole store would fit the smallest member.
 *   <li>Make an {@link Estimate} on a reader thread, and refuse the command if it does not fit.
 *   <li>Reserve its disk space, and propose it.
 * </ol>
 *
 * <p>A revoke or range delete that is far from every limit skips the first step, which would cost a
 * round trip. It is checked against the local view and half of each limit. The other half is for
 * the entries that the view is missing, and the leader enforces that bound as a {@link LagLimit}. A
 * command that doesn't fit the local view goes through all the steps before it is rejected.
 *
 * <p>Before that, the memory for transactions and the {@link LeaseWindow} bound a burst of writes,
 * and a put above the default size of a request reserves disk space, since the floors of {@link
 * DiskSpace} do not cover it. In a full store, a write with a claim on the {@link Reserve} is still
 * proposed. {@link TableLimits} rejects leases, users and roles that don't fit the heap.
 *
 * <p>The expiry of leases cannot be refused, and takes the way of {@link ExpiryAdmission} instead.
 *
 * <p>One for each loop that proposes, and confined to it.
 */
public final class Admission implements Proposals {

  /** Changes of leader that a command outlasts while it waits for its view. */
  private static final int LEADER_CHANGES = 3;

  /**
   * Disk space for each byte of a very large put: in the log, the history and the index of keys,
   * and for the copy or the tombstone that its delete writes.
   */
  private static final int LARGE_PUT_FACTOR = 8;

  /**
   * The largest write, in percent of the heap for a revision. Request, entry, command and rows each
   * hold a copy of it: 64 MiB need a heap of 512 MiB.
   */
  private static final int LARGE_WRITE_PERCENT = 40;

  private final Shared member;
  private final Consensus consensus;
  private final ClusterCapacity capacity;
  private final Random random;
  private final ExpiryAdmission expiries;

  /** Whether the proposal to raise the alarm is not answered yet. */
  private boolean raising;

  /** What the loops of a member share. */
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
     * Collects the parts of a member.
     *
     * @param diskFull whether its disks have no space for further data; never blocks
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

  /** Creates the admission of a loop; the seed decides which puts have their leases measured. */
  public Admission(Shared member, long seed) {
    this.member = member;
    this.consensus = member.consensus;
    this.capacity = member.capacity;
    this.random = new Random(seed);
    this.expiries = new ExpiryAdmission(member.id, consensus, member.readers, capacity);
  }

  /**
   * Checks that the quota and the disk have space for further data. The first refusal also raises
   * the alarm NOSPACE, with which every member refuses puts until {@link SpaceAlarms} clears it.
   *
   * @param claim any but {@code NONE} passes here; the {@link Reserve} decides on it later
   * @return the refusal, or null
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
      raising = true; // if the proposal is lost, a later write repeats it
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
   * Proposes a valid command, or fails with its refusal.
   *
   * @param write null for a command of the member itself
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

  /** Returns the limits, after measuring this member's heap again if it is short. */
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
                retries > 0
                        && cause instanceof EtcdException refused
                        && refused.error() == EtcdError.LEADER_CHANGED
                    ? currentView(loop, deadlineNs, retries - 1)
                    : Future.failedFuture(cause));
  }

  /** A command that is proposed only if it fits. */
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
      // A single voter's read needs no round trip.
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

    /** On a reader thread. */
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

    /** Any other command is refused when it is applied, and must learn nothing about the keys. */
    private boolean isPermitted(View view) {
      return command.getByMember()
          || Authorizer.check(view.auth(), Caller.of(command), Access.of(command)) == null;
    }

    /** Returns the disk space that the command needs, or throws its refusal. On a reader thread. */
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
      if (reservation == null) { // another command has taken the space meanwhile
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
