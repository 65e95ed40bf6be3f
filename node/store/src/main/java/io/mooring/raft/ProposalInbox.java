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
 * Gives each write a permit to wait for consensus, and queues it for the Raft event loop. These are
 * all the reasons for which consensus rejects a write on arrival, whoever proposes it. Once a write
 * has a permit, only the Raft log can still reject it.
 *
 * <p>A permit covers the write's bytes until it is proposed, because the log then has its own
 * limit, and one of the {@link DriverConfig#maxWaiting} slots until it is committed. The Raft event
 * loop returns permits in bulk with {@link #release}, so it rarely contends with the writers.
 *
 * <p>Privileged commands, such as revoking a lease or clearing an alarm, free space or repair the
 * cluster, so a flood of other writes must not get them rejected here (P22). They have their own
 * queue, twice the slots, a higher limit for the apply backlog, and none for deadlines or bytes.
 * They still enter the log behind the writes that are already waiting.
 *
 * <p>Any thread, except for {@link #release}.
 */
final class ProposalInbox {

  private final DriverConfig config;
  private final Loop loop;
  private final ConcurrencyLimiters limiters;
  private final Mailbox<Proposal> ordinary;
  private final Mailbox<Proposal> privileged;
  private final MemoryAccount memory;

  /** The writes that have left the mailboxes and still hold a slot. */
  private volatile int uncommitted;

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
    // The slots bound both mailboxes.
    this.ordinary = new Mailbox<>(loop, Integer.MAX_VALUE, receiver);
    this.privileged = new Mailbox<>(loop, Integer.MAX_VALUE, receiver);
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
    long slots = isPrivileged ? 2L * config.maxWaiting() : config.maxWaiting();
    if (queuedCount() + uncommitted >= slots) {
      return BackPressure.Reason.WAITING_WRITES.exception();
    }
    if (isPrivileged) {
      memory.acquire(bytes);
    } else if (!memory.tryAcquireOrIfEmpty(bytes)) {
      return BackPressure.Reason.WRITE_MEMORY.exception();
    }
    byte[] entry = CommandEntry.encode(config.core().memberId(), config.processEpoch(), command);
    Proposal.Waiter waiter = new Proposal.Waiter(reply, nowNs, nowNs + timeoutNs, write);
    Mailbox<Proposal> queue = isPrivileged ? privileged : ordinary;
    queue.offer(new Proposal(entry, change, isPrivileged, lagLimit, waiter), reply.loop());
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

  /**
   * Releases the permits that writes no longer need. Called on the Raft event loop.
   *
   * @param bytes the size of the writes that have stopped waiting to be proposed since the last
   *     call. Negative if more were requeued, which cannot be rejected
   * @param remaining the number of dequeued writes that are still uncommitted
   */
  void release(long bytes, int remaining) {
    if (bytes > 0) {
      memory.release(bytes);
    } else if (bytes < 0) {
      memory.acquire(-bytes);
    }
    if (remaining != uncommitted) {
      uncommitted = remaining;
    }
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
