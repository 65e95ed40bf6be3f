package io.mooring.admission;

import static io.mooring.admission.ClusterCapacity.UNLIMITED;

import io.mooring.admission.ClusterCapacity.Reservation;
import io.mooring.admission.ClusterCapacity.Smallest;
import io.mooring.api.error.EtcdError;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Snapshot;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.Consensus;
import io.mooring.raft.Proposals;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes the expiry of those leases whose deletes fit. The others are postponed and come due
 * again, so one large lease does not keep the rest alive. The heap needs a check only while it is
 * short: {@link FullLeases} gives no lease more keys than its expiry can delete otherwise.
 *
 * <p>Only a leader proposes an expiry, and it must not wait for a further round (P22). So this
 * class uses the member's own view, not a linearizable one. Confined to one loop.
 */
final class ExpiryAdmission implements Proposals {

  private static final Logger LOG = LoggerFactory.getLogger(ExpiryAdmission.class);

  /** An expired lease that did not fit is measured again after this time. */
  static final long POSTPONED_NS = TimeUnit.SECONDS.toNanos(5);

  /** The leases that fit, with the disk space that their deletes need. */
  private record Fitting(List<Long> ids, long diskBytes) {}

  private final long memberId;
  private final Consensus consensus;
  private final ReaderPool readers;
  private final ClusterCapacity capacity;

  private final Set<Long> postponed = new HashSet<>();
  private long postponedNs;

  ExpiryAdmission(
      long memberId, Consensus consensus, ReaderPool readers, ClusterCapacity capacity) {
    this.memberId = memberId;
    this.consensus = consensus;
    this.readers = readers;
    this.capacity = capacity;
  }

  @Override
  public Future<Outcome> propose(Loop loop, Command command, long deadlineNs) {
    View view = consensus.view();
    Smallest smallest = capacity.smallest();
    EngineState state = view.engine().base().state();
    boolean diskAtRisk = Estimate.mostDiskBytes(state) > smallest.diskBytes();
    boolean heapAtRisk = Estimate.mostHeapBytes(state) > heapBytesOfLease(smallest);
    if (!diskAtRisk && !heapAtRisk) {
      return consensus.propose(loop, command, deadlineNs);
    }
    if (loop.nowNs() - postponedNs >= POSTPONED_NS) {
      postponed.clear();
    }
    List<Long> candidates = new ArrayList<>(command.getExpireLeases().getIdsList());
    candidates.removeAll(postponed);
    long diskBytes = diskAtRisk ? capacity.availableDiskBytes() : UNLIMITED;
    return readers
        .submit(
            loop, () -> measure(view, smallest, candidates, diskBytes), EtcdError.TOO_MANY_REQUESTS)
        .compose(
            fitting -> proposeFitting(loop, command, fitting, deadlineNs),
            // Busy readers must not keep leases alive on a disk that has space (P22).
            cause ->
                smallest.diskFull() || heapAtRisk
                    ? Future.failedFuture(cause)
                    : consensus.propose(loop, command, deadlineNs));
  }

  /** The machine expires a large lease in an entry of its own, so each one may take all. */
  private static long heapBytesOfLease(Smallest smallest) {
    return smallest.heapShort() ? smallest.deleteBytes() : UNLIMITED;
  }

  /** Runs on a reader thread. */
  private static Fitting measure(View view, Smallest smallest, List<Long> ids, long diskBytes) {
    List<Long> fitting = new ArrayList<>();
    long usedBytes = 0;
    try (Snapshot snapshot = view.engine().snapshot()) {
      for (long id : ids) {
        Estimate lease =
            new Estimate(snapshot, smallest, heapBytesOfLease(smallest), diskBytes - usedBytes);
        if (lease.addLease(id).fits()) {
          fitting.add(id);
          usedBytes += diskBytes == UNLIMITED ? 0 : lease.diskBytes();
        }
      }
    }
    return new Fitting(fitting, usedBytes);
  }

  private Future<Outcome> proposeFitting(
      Loop loop, Command command, Fitting fitting, long deadlineNs) {
    ExpireLeases expiry = command.getExpireLeases();
    if (fitting.ids.size() < expiry.getIdsCount()) {
      postpone(loop, expiry.getIdsList(), fitting.ids);
      if (fitting.ids.isEmpty()) {
        return Future.failedFuture(
            new Refusals(memberId, capacity.smallest())
                .tooLittleDisk(command, 0, capacity.availableDiskBytes()));
      }
    }
    Command admitted =
        command.toBuilder()
            .setExpireLeases(expiry.toBuilder().clearIds().addAllIds(fitting.ids))
            .build();
    if (fitting.diskBytes == 0) {
      return consensus.propose(loop, admitted, deadlineNs);
    }
    Reservation reservation = capacity.reserve(fitting.diskBytes);
    if (reservation == null) { // another command has taken the space meanwhile
      return propose(loop, command, deadlineNs);
    }
    return consensus
        .propose(loop, admitted, deadlineNs)
        .onComplete(done -> reservation.endAfterProposal(consensus));
  }

  private void postpone(Loop loop, List<Long> expired, List<Long> fitting) {
    boolean first = postponed.isEmpty();
    postponed.addAll(expired);
    fitting.forEach(postponed::remove);
    if (first) {
      postponedNs = loop.nowNs();
      LOG.warn(
          "cannot delete the keys of {} expired leases: not enough disk space or free heap; compact"
              + " to the latest revision, delete the keys in batches, or free disk space",
          postponed.size());
    }
  }
}
