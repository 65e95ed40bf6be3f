package io.mooring.service;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.TxnShape;
import io.mooring.raft.ClientWrite;
import io.mooring.raft.Consensus;
import io.mooring.raft.RaftStatus;
import io.mooring.read.DeleteCost;
import io.mooring.read.DeleteCost.Estimate;
import io.mooring.read.DiskBudget;
import io.mooring.read.ReaderPool;
import io.mooring.read.SpaceQuota;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consensus that refuses deletes, revokes and compactions for which the disk has no space, and
 * postpones such expiries of leases. The same holds for transactions that write stored values
 * again.
 *
 * <p>The alarm NOSPACE lets these commands pass, because they free space in the end. But they write
 * first ({@link DeleteCost}), and a request of a few bytes can write gigabytes. Once it is
 * committed, each member must apply it: it would stop all whose disks are too small, and again at
 * each start.
 *
 * <p>Nothing is measured while the disk could take a delete of all keys, nor are single keys before
 * it is nearly full. Any loop may call, but only one may propose expiries.
 */
public final class DeleteGuard implements Consensus {

  private static final Logger LOG = LoggerFactory.getLogger(DeleteGuard.class);

  /**
   * The limit while another member reports a full disk. Its free space is unknown here; this is a
   * quarter of what a disk has left when the alarm comes.
   */
  static final long OTHER_DISK_BYTES = 32L << 20;

  /** A lease that did not fit is measured again after this time. */
  static final long POSTPONED_NS = TimeUnit.SECONDS.toNanos(5);

  private static final long KIBIBYTE = 1024;

  /** What a command can delete, or write again. In ascending order. */
  private enum Reach {
    NOTHING,
    SINGLE_KEYS,
    MANY_KEYS
  }

  private final Consensus consensus;
  private final ReaderPool readers;
  private final DiskBudget budget;
  private final SpaceQuota quota;
  private final long memberId;

  // Confined to the loop that proposes expiries.
  private Set<Long> postponed = Set.of();
  private long postponedNs;

  /** Guards the proposals of a member; the budget is shared by all its guards. */
  public DeleteGuard(
      Consensus consensus, ReaderPool readers, DiskBudget budget, SpaceQuota quota, long memberId) {
    this.consensus = consensus;
    this.readers = readers;
    this.budget = budget;
    this.quota = quota;
    this.memberId = memberId;
  }

  @Override
  public Future<Outcome> propose(Loop loop, Command command, long deadlineNs) {
    return mayNotFit(command)
        ? new Measured(loop, command, deadlineNs, null).propose()
        : consensus.propose(loop, command, deadlineNs);
  }

  @Override
  public Future<Outcome> propose(Loop loop, Command command, long deadlineNs, ClientWrite write) {
    return mayNotFit(command)
        ? new Measured(loop, command, deadlineNs, write).propose()
        : consensus.propose(loop, command, deadlineNs, write);
  }

  private boolean mayNotFit(Command command) {
    Reach reach = reach(command);
    if (reach == Reach.NOTHING || (reach == Reach.SINGLE_KEYS && !budget.isNearlyFull())) {
      return false;
    }
    View view = consensus.view();
    return DeleteCost.ofEverything(view) > Math.min(budget.measuredBytes(), othersBytes(view))
        && isPermitted(command, view);
  }

  /** The others are refused when they are applied, and must learn nothing about the keys. */
  private static boolean isPermitted(Command command, View view) {
    return command.getByMember()
        || Authorizer.check(view.auth(), Caller.of(command), Access.of(command)) == null;
  }

  private static Reach reach(Command command) {
    return switch (command.getBodyCase()) {
      case DELETE_RANGE ->
          command.getDeleteRange().getRangeEnd().isEmpty() ? Reach.SINGLE_KEYS : Reach.MANY_KEYS;
      case TXN -> reach(command.getTxn());
      case LEASE_REVOKE, EXPIRE_LEASES, COMPACTION -> Reach.MANY_KEYS;
      default -> Reach.NOTHING;
    };
  }

  private static Reach reach(TxnRequest txn) {
    return wider(reach(txn.getSuccessList()), reach(txn.getFailureList()));
  }

  private static Reach reach(List<RequestOp> ops) {
    Reach widest = Reach.NOTHING;
    for (int i = 0; i < ops.size(); i++) { // without an iterator: every transaction comes here
      RequestOp op = ops.get(i);
      if (op.hasRequestDeleteRange()) {
        boolean single = op.getRequestDeleteRange().getRangeEnd().isEmpty();
        widest = wider(widest, single ? Reach.SINGLE_KEYS : Reach.MANY_KEYS);
      } else if (op.getRequestPut().getIgnoreValue()) {
        widest = Reach.MANY_KEYS;
      } else if (op.hasRequestTxn()) {
        widest = wider(widest, reach(op.getRequestTxn()));
      }
    }
    return widest;
  }

  private static Reach wider(Reach one, Reach other) {
    return one.compareTo(other) >= 0 ? one : other;
  }

  /**
   * What the disks of the other members can take. An alarm does not name its cause. Members mostly
   * have the same quota, so it is taken for a full disk unless this store is close to its quota.
   */
  private long othersBytes(View view) {
    if (view.alarms().noSpace()
        && (quota.bytes() == 0 || quota.usedBytes(view) < quota.bytes() / 8 * 7)) {
      for (AlarmMember alarm : view.alarms().list(AlarmType.NOSPACE)) {
        if (alarm.getMemberID() != memberId && view.members().get(alarm.getMemberID()) != null) {
          return OTHER_DISK_BYTES;
        }
      }
    }
    return DiskBudget.UNLIMITED;
  }

  /** A command that is proposed only if it fits. */
  private final class Measured {
    private final Loop loop;
    private final Command command;
    private final long deadlineNs;
    private final @Nullable ClientWrite write;
    private final View view = consensus.view();
    private final long limitBytes = Math.min(budget.availableBytes(), othersBytes(view));

    Measured(Loop loop, Command command, long deadlineNs, @Nullable ClientWrite write) {
      this.loop = loop;
      this.command = command;
      this.deadlineNs = deadlineNs;
      this.write = write;
    }

    Future<Outcome> propose() {
      Set<Long> skipped = command.hasExpireLeases() ? stillPostponed() : Set.of();
      return readers
          .submit(
              loop,
              () -> DeleteCost.of(command, view, limitBytes, skipped::contains),
              EtcdError.TOO_MANY_REQUESTS)
          .compose(this::decide, this::notMeasured);
    }

    /** Busy readers must not keep leases alive on a disk that has space (P22). */
    private Future<Outcome> notMeasured(Throwable cause) {
      return command.hasExpireLeases() && !budget.isNearlyFull()
          ? send(command)
          : Future.failedFuture(cause);
    }

    private Future<Outcome> decide(Estimate estimate) {
      Command fitting = command.hasExpireLeases() ? postponeAllBut(estimate.leaseIds()) : command;
      if (fitting == null || estimate.bytes() > limitBytes) {
        return Future.failedFuture(refusal(estimate));
      }
      if (estimate.bytes() == 0) {
        return send(fitting);
      }
      DiskBudget.Reservation reservation = budget.reserve(estimate.bytes());
      if (reservation == null) { // another command has taken the space meanwhile
        return new Measured(loop, command, deadlineNs, write).propose();
      }
      return send(fitting).onComplete(done -> reservation.endAt(newestIndex()));
    }

    /** A command that has timed out may be committed; the view may be ahead of the status. */
    private long newestIndex() {
      return Math.max(consensus.status().commitIndex(), consensus.view().appliedIndex());
    }

    private Future<Outcome> send(Command fitting) {
      if (write == null) {
        return consensus.propose(loop, fitting, deadlineNs);
      }
      return write.isAbandoned()
          ? Future.failedFuture(EtcdError.REQUEST_CANCELED.exception())
          : consensus.propose(loop, fitting, deadlineNs, write);
    }

    private Set<Long> stillPostponed() {
      if (loop.nowNs() - postponedNs >= POSTPONED_NS) {
        postponed = Set.of();
      }
      return postponed;
    }

    /** Returns the expiry of some of the leases, or null for none. The others come due again. */
    private @Nullable Command postponeAllBut(List<Long> fitting) {
      ExpireLeases expiry = command.getExpireLeases();
      if (fitting.size() == expiry.getIdsCount()) {
        return command;
      }
      Set<Long> all = new HashSet<>(postponed);
      all.addAll(expiry.getIdsList());
      fitting.forEach(all::remove);
      if (postponed.isEmpty()) {
        postponedNs = loop.nowNs();
        LOG.warn(
            "{} expired leases keep their keys: the disk has too little space to delete them;"
                + " compact to the newest revision, delete their keys in parts, or free space",
            all.size());
      }
      postponed = all;
      return fitting.isEmpty()
          ? null
          : command.toBuilder()
              .setExpireLeases(expiry.toBuilder().clearIds().addAllIds(fitting))
              .build();
    }

    private EtcdException refusal(Estimate estimate) {
      String what = "delete";
      String advice;
      if (command.hasTxn() && TxnShape.puts(command.getTxn())) {
        what = "transaction";
        advice = "split it, or compact to the newest revision";
      } else if (command.hasCompaction()) {
        what = "compaction";
        advice = "compact to the newest revision, which needs no space";
      } else if (estimate.keys() == 0) {
        advice = "compact to the newest revision and try again";
      } else {
        advice =
            "delete at most "
                + estimate.keys()
                + (command.hasLeaseRevoke() ? " of the lease's keys" : " keys")
                + " at a time and compact to the newest revision after each delete";
      }
      String text =
          "mooring: too little disk space for this "
              + what
              + ", which writes more than the "
              + limitBytes / KIBIBYTE
              + " KiB that it may use: "
              + advice
              + ", or free space on the disk";
      return new TransportError(Code.RESOURCE_EXHAUSTED, text).exception();
    }
  }

  @Override
  public boolean backlogged() {
    return consensus.backlogged();
  }

  @Override
  public Future<View> linearizable(Loop loop, long deadlineNs) {
    return consensus.linearizable(loop, deadlineNs);
  }

  @Override
  public Future<List<byte[]>> unappliedCommands(Loop loop, long deadlineNs) {
    return consensus.unappliedCommands(loop, deadlineNs);
  }

  @Override
  public View view() {
    return consensus.view();
  }

  @Override
  public long leaderlessNs() {
    return consensus.leaderlessNs();
  }

  @Override
  public RaftStatus status() {
    return consensus.status();
  }
}
