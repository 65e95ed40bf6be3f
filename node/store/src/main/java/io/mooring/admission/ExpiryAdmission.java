package io.mooring.admission;

import static io.mooring.admission.ClusterCapacity.UNLIMITED;

import io.mooring.admission.ClusterCapacity.ClusterLimits;
import io.mooring.admission.ClusterCapacity.Reservation;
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
 * Proposes the expiry of only those leases whose key deletions fit. The others are postponed and
 * come due again, so one large lease does not keep the rest alive. Heap usage is checked only while
 * free heap is low, because {@link LeaseSizeLimit} otherwise keeps each lease small enough to
 * expire.
 *
 * <p>Only a leader proposes an expiry, and it must not wait for an additional round trip (P22).
 * This class therefore uses the member's local view rather than a linearizable one. Confined to one
 * loop.
 */
final class ExpiryAdmission implements Proposals {

  private static final Logger LOG = LoggerFactory.getLogger(ExpiryAdmission.class);

  /** Delay before an expired lease that did not fit is measured again. */
  static final long POSTPONE_DELAY_NS = TimeUnit.SECONDS.toNanos(5);

  /** The leases that fit, and the disk space needed to delete their keys. */
  private record AdmittedLeases(List<Long> ids, long diskBytes) {}

  private final long memberId;
  private final Consensus consensus;
  private final ReaderPool readers;
  private final ClusterCapacity capacity;

  private final Set<Long> postponed = new HashSet<>();
  private long postponedAtNs;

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
    ClusterLimits limits = capacity.limits();
    EngineState state = view.engine().base().state();
    boolean diskAtRisk = CostEstimate.worstCaseDiskBytes(state) > limits.maxDiskBytes();
    boolean heapAtRisk = CostEstimate.worstCaseHeapBytes(state) > maxHeapBytesPerLease(limits);
    if (!diskAtRisk && !heapAtRisk) {
      return consensus.propose(loop, command, deadlineNs);
    }
    if (loop.nowNs() - postponedAtNs >= POSTPONE_DELAY_NS) {
      postponed.clear();
    }
    List<Long> candidates = new ArrayList<>(command.getExpireLeases().getIdsList());
    candidates.removeAll(postponed);
    long maxDiskBytes = diskAtRisk ? capacity.availableDiskBytes() : UNLIMITED;
    return readers
        .submit(
            loop,
            () -> measure(view, limits, candidates, maxDiskBytes),
            EtcdError.TOO_MANY_REQUESTS)
        .compose(
            fitting -> proposeFitting(loop, command, fitting, deadlineNs),
            // Busy reader threads must not keep leases alive if the disk has space (P22).
            cause ->
                limits.diskFull() || heapAtRisk
                    ? Future.failedFuture(cause)
                    : consensus.propose(loop, command, deadlineNs));
  }

  /**
   * Returns the heap available to one lease. The state machine expires a large lease in a separate
   * entry, so each lease may use the whole limit.
   */
  private static long maxHeapBytesPerLease(ClusterLimits limits) {
    return limits.isHeapLow() ? limits.maxDeleteHeapBytes() : UNLIMITED;
  }

  /** Runs on a reader thread. */
  private static AdmittedLeases measure(
      View view, ClusterLimits limits, List<Long> ids, long maxDiskBytes) {
    List<Long> fitting = new ArrayList<>();
    long usedBytes = 0;
    try (Snapshot snapshot = view.engine().snapshot()) {
      for (long id : ids) {
        CostEstimate lease =
            new CostEstimate(
                snapshot, limits, maxHeapBytesPerLease(limits), maxDiskBytes - usedBytes);
        if (lease.addLease(id).fits()) {
          fitting.add(id);
          usedBytes += maxDiskBytes == UNLIMITED ? 0 : lease.diskBytes();
        }
      }
    }
    return new AdmittedLeases(fitting, usedBytes);
  }

  private Future<Outcome> proposeFitting(
      Loop loop, Command command, AdmittedLeases fitting, long deadlineNs) {
    ExpireLeases expiry = command.getExpireLeases();
    if (fitting.ids.size() < expiry.getIdsCount()) {
      postpone(loop, expiry.getIdsList(), fitting.ids);
      if (fitting.ids.isEmpty()) {
        return Future.failedFuture(
            new AdmissionErrors(memberId, capacity.limits())
                .insufficientDisk(command, 0, capacity.availableDiskBytes()));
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
    if (reservation == null) { // Another command has taken the space in the meantime.
      return propose(loop, command, deadlineNs);
    }
    return consensus
        .propose(loop, admitted, deadlineNs)
        .onComplete(done -> reservation.releaseAfterProposal(consensus));
  }

  private void postpone(Loop loop, List<Long> expired, List<Long> fitting) {
    boolean first = postponed.isEmpty();
    postponed.addAll(expired);
    fitting.forEach(postponed::remove);
    if (first) {
      postponedAtNs = loop.nowNs();
      LOG.warn(
          "cannot delete the keys of {} expired leases: not enough disk space or free heap; compact"
              + " to the latest revision, delete the keys in batches, or free disk space",
          postponed.size());
    }
  }
}
