package io.mooring.raft;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.internalpb.Command;
import io.mooring.base.BackPressure;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Mailbox;
import io.mooring.eventloop.Reply;
import io.mooring.machine.CommandCodec;
import io.mooring.machine.MembershipChange;
import io.mooring.machine.Outcome;
import io.mooring.raft.core.LagLimit;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks and encodes writes, and queues them for the Raft event loop. Privileged commands, such as
 * revoking a lease or clearing an alarm, have their own queue. They free space or repair the
 * cluster, so a flood of client writes must not delay them (P22).
 *
 * <p>Any thread, except for {@link #releaseMemory}.
 */
final class ProposalInbox {

  private final DriverConfig config;
  private final Loop loop;
  private final ConcurrencyLimiters limiters;
  private final Mailbox<Proposal> ordinary;
  private final Mailbox<Proposal> privileged;
  private final MemoryAccount memory;

  ProposalInbox(
      DriverConfig config,
      MemoryAccount inboxMemory,
      Loop loop,
      ConcurrencyLimiters limiters,
      Consumer<List<Proposal>> receiver) {
    this.config = config;
    this.loop = loop;
    this.limiters = limiters;
    this.memory = inboxMemory.subaccount(config.maxWaitingBytes());
    this.ordinary = new Mailbox<>(loop, config.maxWaiting(), receiver);
    this.privileged = new Mailbox<>(loop, config.maxWaiting(), receiver);
  }

  /**
   * Enqueues or rejects a write. The checks run in etcd's order: first the backlog, then the size.
   *
   * @param remainingNs the time until the caller's deadline
   * @param write null for a command issued by the member itself
   * @param applyGap the number of entries that are committed but not applied on this member
   * @return the rejection, or null if the write was enqueued, in which case the reply completes
   *     later
   */
  @Nullable EtcdException offer(
      Command command,
      long remainingNs,
      Reply<Outcome> reply,
      @Nullable ClientWrite write,
      @Nullable LagLimit lagLimit,
      long applyGap) {
    boolean isPrivileged = isPrivileged(command) || (write != null && write.isPrivileged());
    if (isPrivileged ? applyGap > config.maxApplyGapPrivileged() : isBacklogged(applyGap)) {
      return BackPressure.Reason.APPLY_LAG.exception();
    }
    // As in etcd, a membership change waits as long as its client does.
    MembershipChange change = MembershipChange.of(command);
    long timeoutNs =
        change != null || command.hasUpdateMember()
            ? remainingNs
            : Math.min(remainingNs, config.requestTimeoutNs());
    long nowNs = loop.nowNs();
    if (write != null && !isPrivileged && !limiters.admits(ordinary.size(), timeoutNs, nowNs)) {
      return BackPressure.Reason.DEADLINE.exception();
    }
    int bytes = CommandCodec.HEADER_BYTES + command.getSerializedSize();
    if (bytes > config.maxEntryBytes()) {
      return EtcdError.REQUEST_TOO_LARGE.exception();
    }
    if (isPrivileged) {
      memory.acquire(bytes);
    } else if (!memory.tryAcquireOrIfEmpty(bytes)) {
      return BackPressure.Reason.WRITE_MEMORY.exception();
    }
    byte[] entry = CommandEntry.encode(config.core().memberId(), config.processEpoch(), command);
    Proposal.Waiter waiter = new Proposal.Waiter(reply, nowNs, nowNs + timeoutNs, write);
    Mailbox<Proposal> queue = isPrivileged ? privileged : ordinary;
    if (!queue.offer(new Proposal(entry, change, isPrivileged, lagLimit, waiter), reply.loop())) {
      memory.release(bytes);
      return BackPressure.Reason.WAITING_WRITES.exception();
    }
    return null;
  }

  /** Whether ordinary writes are rejected because apply is too far behind. */
  boolean isBacklogged(long applyGap) {
    return applyGap > config.maxApplyGap();
  }

  /** The number of writes that the Raft event loop has not dequeued yet. */
  int queuedCount() {
    return ordinary.size() + privileged.size();
  }

  /** Releases the memory of the writes that the Raft event loop has dequeued. */
  void releaseMemory(List<Proposal> proposals) {
    long bytes = 0;
    for (Proposal proposal : proposals) {
      bytes += proposal.entry().length;
    }
    memory.release(bytes);
  }

  private static boolean isPrivileged(Command command) {
    return switch (command.getBodyCase()) {
      case LEASE_REVOKE,
          EXPIRE_LEASES,
          CHECKPOINT_LEASES,
          ALARM,
          COMPACTION,
          PUBLISH_MEMBER,
          FOUND_CLUSTER,
          ADD_MEMBER,
          REMOVE_MEMBER,
          UPDATE_MEMBER,
          PROMOTE_MEMBER,
          CHECK_STATE ->
          true;
      case AUTH ->
          !command
              .getAuth()
              .hasIssueToken(); // logins come from clients; all other auth commands from operators
      case PUT, DELETE_RANGE, TXN, LEASE_GRANT, BODY_NOT_SET -> false;
    };
  }
}
