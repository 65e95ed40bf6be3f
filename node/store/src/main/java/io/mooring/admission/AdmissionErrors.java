package io.mooring.admission;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.TransportError;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Limits;
import io.mooring.machine.mvcc.TxnShape;
import java.util.Locale;

/**
 * Builds the errors for commands that are too large. Each error says what would fit.
 *
 * @param memberId this member's ID; if the limit is another member's, the error names that member
 */
record AdmissionErrors(long memberId, ClusterCapacity.ClusterLimits limits) {

  EtcdException tooManyKeys(Command command, long keys) {
    return heapError(
        limits.deleteMemberId(),
        "the request changes too many keys at once for this member's heap"
            + (limits.isHeapLow() ? ", much of which is in use by clients or the store; " : "; ")
            + (limits.isHeapLow() && keys == 0 ? "compact to the latest revision, then " : "")
            + (command.hasLeaseRevoke()
                ? "delete the lease's keys first, in ranges of"
                : "split it into requests of")
            + " at most "
            + Math.max(1, keys)
            + " keys");
  }

  EtcdException tooLarge(long maxBytes) {
    return heapError(
        limits.heapMemberId(),
        "the request is too large for this member's heap; write at most "
            + Math.max(maxBytes, Limits.REQUEST_BYTES)
            + " bytes per request");
  }

  EtcdException leaseFull(long leaseId) {
    return heapError(
        limits.heapMemberId(),
        String.format(
                Locale.ROOT,
                "lease %016x already has as many keys as this member's heap can delete",
                leaseId)
            + " at once; use another lease");
  }

  /**
   * Uses FAILED_PRECONDITION, because RESOURCE_EXHAUSTED would make clients retry the same request.
   */
  private EtcdException heapError(long limitingMemberId, String reason) {
    String text = "mooring: " + reason + ", or raise -Xmx on all members";
    return new TransportError(Code.FAILED_PRECONDITION, text + limitedBySuffix(limitingMemberId))
        .exception();
  }

  EtcdException insufficientDisk(Command command, long keys, long limitBytes) {
    String what = "delete";
    String advice;
    if (command.hasPut()) {
      what = "put";
      advice = "write less data, or delete keys and compact to the latest revision";
    } else if (command.hasTxn() && TxnShape.hasPut(command.getTxn())) {
      what = "transaction";
      advice = "split it, or compact to the latest revision";
    } else if (command.hasCompaction()) {
      what = "compaction";
      advice = "compact to the latest revision, which needs no space";
    } else if (keys == 0) {
      advice = "compact to the latest revision and retry";
    } else {
      advice =
          "delete at most "
              + keys
              + (command.hasLeaseRevoke() ? " of the lease's keys" : " keys")
              + " at a time and compact to the latest revision after each delete";
    }
    String details =
        what + ", which would write more than the " + limitBytes / 1024 + " KiB available to it: ";
    return MooringError.NO_DISK_SPACE
        .error(
            details
                + advice
                + ", or free space on the disk"
                + limitedBySuffix(limits.diskMemberId()))
        .exception();
  }

  String limitedBySuffix(long limitingMemberId) {
    return limitingMemberId == memberId
        ? ""
        : String.format(Locale.ROOT, " (limited by member %x)", limitingMemberId);
  }
}
