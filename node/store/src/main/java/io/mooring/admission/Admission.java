package io.mooring.admission;

import static io.mooring.admission.ClusterCapacity.UNLIMITED;

import io.mooring.admission.ClusterCapacity.Reservation;
import io.mooring.admission.ClusterCapacity.Smallest;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Snapshot;
import io.mooring.base.Limits;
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
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one way of a write to consensus. Most commands are no larger than their requests, and pass at
 * once. Any other goes through these steps:
 *
 * <ol>
 *   <li>Wait for a linearizable view. A member that lags would judge by keys that it lacks.
 *   <li>Pass if even a delete of the whole store would fit the smallest member.
 *   <li>Make an {@link Estimate} on a reader thread, and refuse the command if it does not fit. An
 *       expiry cannot be refused: its leases that do not fit the disk come due again.
 *   <li>Reserve its disk space, and propose it.
 * </ol>
 *
 * <p>Before that, {@link OpenTransactions} and the {@link LeaseWindow} bound a burst of writes, and
 * a put above the default size of a request reserves disk space, since the floors of {@link
 * DiskSpace} do not cover it. In a full store, a write with a claim on the {@link Reserve} is still
 * proposed.
 *
 * <p>One for each loop that proposes, and confined to it.
 */
public final class Admission implements Proposals {

  private static final Logger LOG = LoggerFactory.getLogger(Admission.class);

  /** An expired lease that did not fit is measured again after this time. */
  static final long POSTPONED_NS = TimeUnit.SECONDS.toNanos(5);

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

  /** Whether the proposal to raise the alarm is not answered yet. */
  private boolean raising;

  private Set<Long> postponed = Set.of();
  private long postponedNs;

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
    private final OpenTransactions transactions;
    private final Reserve reserve;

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
        BooleanSupplier diskFull) {
      this.id = memberId;
      this.consensus = consensus;
      this.readers = readers;
      this.capacity = capacity;
      this.quota = quota;
      this.diskFull = diskFull;
      this.transactions = new OpenTransactions(capacity.ownRevisionBytes());
      this.reserve = new Reserve(consensus, capacity, quota);
    }
  }

  /** Creates the admission of a loop; the seed decides which puts have their leases measured. */
  public Admission(Shared member, long seed) {
    this.member = member;
    this.consensus = member.consensus;
    this.capacity = member.capacity;
    this.random = new Random(seed);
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
    return claim == Reserve.Claim.NONE ? EtcdError.NO_SPACE : null;
  }

  @Override
  public Future<Outcome> propose(Loop loop, Command command, long deadlineNs) {
    return propose(loop, command, deadlineNs, null, Reserve.Claim.NONE);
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
    return new Candidate(loop, command, deadlineNs, write, claim).begin();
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

  /** A command that fits, with the disk space that it needs. */
  private record Fitting(Command command, long diskBytes) {}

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
          : countOperations().onComplete(done -> end(reservation));
    }

    private boolean isVeryLarge() {
      return command.getSerializedSize() > Limits.REQUEST_BYTES;
    }

    private Future<Outcome> countOperations() {
      int operationCount = footprint.operationCount();
      return operationCount <= OpenTransactions.FREE_OPERATIONS
          ? enterWindow()
          : member.transactions.run(operationCount, this::enterWindow);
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
          || footprint.isUnbounded()
          || command.hasCompaction()
          || ((smallest.diskFull() || isVeryLarge()) && !footprint.deletes().isEmpty())) {
        // Only a leader proposes an expiry, and it must not wait for a further round (P22).
        return command.hasExpireLeases()
            ? judge(consensus.view())
            : currentView(loop, deadlineNs, LEADER_CHANGES).compose(this::judge);
      }
      return send(command);
    }

    private Future<Outcome> send(Command admitted) {
      if (write == null) {
        return consensus.propose(loop, admitted, deadlineNs);
      }
      if (write.isAbandoned()) {
        return Future.failedFuture(EtcdError.REQUEST_CANCELED.exception());
      }
      return claim != Reserve.Claim.NONE && Machine.needsSpace(admitted)
          ? member.reserve.propose(loop, admitted, deadlineNs, write, claim)
          : consensus.propose(loop, admitted, deadlineNs, write);
    }

    private Future<Outcome> judge(View view) {
      Smallest smallest = capacity.smallest();
      EngineState state = view.engine().base().state();
      long safeBytes =
          leasesDue ? FullLeases.largeBytes(smallest) : FullLeases.limitBytes(smallest);
      boolean heapAtRisk =
          !(command.hasExpireLeases() || command.hasCompaction())
              && Estimate.mostHeapBytes(state) > safeBytes;
      boolean diskAtRisk = Estimate.mostDiskBytes(state) > smallest.diskBytes();
      if (!(heapAtRisk || diskAtRisk) || !isPermitted(view)) {
        return send(command);
      }
      long diskBytes = diskAtRisk ? capacity.availableDiskBytes() : UNLIMITED;
      long nowNs = loop.nowNs();
      if (nowNs - postponedNs >= POSTPONED_NS) {
        postponed = Set.of();
      }
      Set<Long> skipped = postponed;
      return member
          .readers
          .submit(
              loop,
              () -> measure(view, smallest, diskBytes, skipped, nowNs),
              EtcdError.TOO_MANY_REQUESTS)
          .compose(
              fitting -> admit(fitting, diskAtRisk ? fitting.diskBytes : 0),
              // Busy readers must not keep leases alive on a disk that has space (P22).
              cause ->
                  command.hasExpireLeases() && !smallest.diskFull()
                      ? send(command)
                      : Future.failedFuture(cause));
    }

    /** Any other command is refused when it is applied, and must learn nothing about the keys. */
    private boolean isPermitted(View view) {
      return command.getByMember()
          || Authorizer.check(view.auth(), Caller.of(command), Access.of(command)) == null;
    }

    /** Runs on a reader thread, and throws the refusal. */
    private Fitting measure(
        View view, Smallest smallest, long diskBytes, Set<Long> skipped, long nowNs) {
      Refusals refusals = new Refusals(member.id, smallest);
      try (Snapshot snapshot = view.engine().snapshot()) {
        if (command.hasExpireLeases()) {
          return fittingLeases(snapshot, smallest, diskBytes, skipped);
        }
        Estimate estimate =
            new Estimate(snapshot, smallest, smallest.revisionBytes(), diskBytes).add(footprint);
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
        return new Fitting(command, estimate.diskBytes());
      }
    }

    /** Leaves out the leases that do not fit: one large lease must not keep the others alive. */
    private Fitting fittingLeases(
        Snapshot snapshot, Smallest smallest, long diskBytes, Set<Long> skipped) {
      ExpireLeases.Builder expiry = command.getExpireLeases().toBuilder().clearIds();
      long usedBytes = 0;
      for (long id : footprint.endedLeases()) {
        Estimate lease = new Estimate(snapshot, smallest, UNLIMITED, diskBytes - usedBytes);
        if (!skipped.contains(id) && lease.addLease(id).fits()) {
          expiry.addIds(id);
          usedBytes += lease.diskBytes();
        }
      }
      return new Fitting(command.toBuilder().setExpireLeases(expiry).build(), usedBytes);
    }

    private Future<Outcome> admit(Fitting fitting, long diskBytes) {
      if (command.hasExpireLeases() && !postponeAllBut(fitting.command.getExpireLeases())) {
        return Future.failedFuture(tooLittleDisk());
      }
      if (diskBytes == 0) {
        return send(fitting.command);
      }
      Reservation reservation = capacity.reserve(diskBytes);
      if (reservation == null) { // another command has taken the space meanwhile
        return judge(consensus.view());
      }
      return send(fitting.command).onComplete(done -> end(reservation));
    }

    /** A command that has timed out may be committed; the view may be ahead of the status. */
    private void end(Reservation reservation) {
      reservation.endAt(
          Math.max(consensus.status().commitIndex(), consensus.view().appliedIndex()));
    }

    private EtcdException tooLittleDisk() {
      return new Refusals(member.id, capacity.smallest())
          .tooLittleDisk(command, 0, capacity.availableDiskBytes());
    }

    /** Returns whether any lease is left to expire now. */
    private boolean postponeAllBut(ExpireLeases fitting) {
      if (fitting.getIdsCount() == footprint.endedLeases().size()) {
        return true;
      }
      Set<Long> all = new HashSet<>(postponed);
      all.addAll(footprint.endedLeases());
      fitting.getIdsList().forEach(all::remove);
      if (postponed.isEmpty()) {
        postponedNs = loop.nowNs();
        LOG.warn(
            "{} expired leases keep their keys: the disk has too little space to delete them;"
                + " compact to the newest revision, delete their keys in parts, or free space",
            all.size());
      }
      postponed = all;
      return fitting.getIdsCount() > 0;
    }
  }
}
