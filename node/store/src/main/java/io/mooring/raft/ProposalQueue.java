package io.mooring.raft;

import io.mooring.api.error.EtcdError;
import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.machine.MembershipChange;
import io.mooring.machine.Outcome;
import io.mooring.raft.Proposal.Waiter;
import io.mooring.raft.core.ConfigChange;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.ProposeResult;
import io.mooring.raft.core.ProposedEntry;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.Rejection;
import io.mooring.raft.core.Role;
import io.mooring.raft.core.SoftState;
import it.unimi.dsi.fastutil.longs.Long2ObjectMap;
import it.unimi.dsi.fastutil.longs.Long2ObjectOpenHashMap;
import it.unimi.dsi.fastutil.objects.ObjectIterator;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Writes that are waiting for their outcome. Confined to the Raft event loop. A write passes
 * through three stages:
 *
 * <pre>
 *   queued    until a leader accepts it
 *   proposed  until it is committed; matched by the sequence number in its entry
 *   applying  until the apply thread has responded to the caller
 * </pre>
 *
 * <p>Each caller gets exactly one response. A write that timed out may still be applied, in which
 * case its outcome is discarded. Every write arrives with a permit from {@link ProposalInbox}.
 *
 * <p><b>A queued write is dropped when its call closes</b>, whether by deadline, cancellation or a
 * closed connection. A client that has given up must not find its write applied hours later, when
 * quorum is restored.
 *
 * <p><b>Lost writes.</b> When a leader fails or steps down, some of the writes sent to it are lost:
 * in the network, in the leader, or in its log. Their callers need not wait for a timeout, because
 * the log shows which writes are certainly lost. A write that was proposed in term {@code t} is
 * appended only by that term's leader, and its entry has term {@code t}. Terms never decrease along
 * the log (R6). Therefore, once an entry of a later term is committed, a write from term {@code t}
 * that is still uncommitted will never be committed. Such a write is requeued, and cannot be
 * applied twice.
 *
 * <p>A leader may also reject forwarded writes, for example during a leadership transfer. It
 * reports that to the sender, which requeues those writes too.
 */
final class ProposalQueue {

  private final DriverConfig config;
  private final ReplyBatch replies;
  private final ConcurrencyLimiters limiters = new ConcurrencyLimiters();

  private final ArrayDeque<Proposal> queued = new ArrayDeque<>();

  /** The net size of the writes that have left the queued stage since {@link #releasePermits}. */
  private long dequeuedBytes;

  /** Queued membership changes, which the core accepts one at a time. */
  private final ArrayDeque<Proposal> queuedChanges = new ArrayDeque<>();

  private final Long2ObjectOpenHashMap<Proposed> proposed = new Long2ObjectOpenHashMap<>();
  private long proposedBytes;
  private final ArrayDeque<Applying> applying = new ArrayDeque<>();
  private long sequence;

  /**
   * Whether the leader has temporarily rejected writes, so that the queued ones wait for {@link
   * #retry}.
   */
  private boolean paused;

  /** Like {@link #paused}, for membership changes. */
  private boolean changesPaused;

  /** Term of the last committed entry that this queue has seen. */
  private long committedTerm;

  /**
   * A write that was appended locally or forwarded to the leader.
   *
   * @param term the term in which it was proposed, or {@link #UNKNOWN_TERM} if the log cannot prove
   *     that it was lost
   */
  private record Proposed(Proposal proposal, long term) {}

  /** Higher than any term, so that such a write is never proposed again. */
  private static final long UNKNOWN_TERM = Long.MAX_VALUE;

  /** A write to which the apply thread will respond, unless its deadline passes first. */
  private record Applying(long index, Waiter waiter) {}

  ProposalQueue(DriverConfig config, ReplyBatch replies) {
    this.config = config;
    this.replies = replies;
    // Start at a random value, so that a late rejection meant for a previous process of this member
    // matches nothing.
    this.sequence = config.processEpoch() & (Long.MAX_VALUE >> 1);
  }

  ConcurrencyLimiters limiters() {
    return limiters;
  }

  /** Adds a turn's writes. */
  void add(List<Proposal> arrived) {
    for (Proposal proposal : arrived) {
      (proposal.change() == null ? queued : queuedChanges).add(proposal);
    }
    publishPending();
  }

  private void publishPending() {
    limiters.setPending(queued.size() + proposed.size() + applying.size());
  }

  /** Returns the permits that writes have stopped using. */
  void releasePermits(ProposalInbox inbox) {
    inbox.release(dequeuedBytes, queued.size() + queuedChanges.size() + proposed.size());
    dequeuedBytes = 0;
  }

  private Proposal removeFirst(ArrayDeque<Proposal> from) {
    Proposal first = from.remove();
    dequeuedBytes += first.entry().length;
    return first;
  }

  private void trackProposed(Proposal proposal, long term, long nowNs) {
    proposal.waiter().recordProposed(nowNs);
    proposed.put(++sequence, new Proposed(proposal, term));
    proposedBytes += proposal.entry().length;
  }

  private void reject(Proposal proposal, RuntimeException reason) {
    replies.fail(proposal.waiter().reply(), reason);
  }

  /**
   * Proposes the queued writes, or forwards them to the leader. While there is no leader or
   * leadership is being transferred, they stay queued until their calls close.
   */
  void propose(Raft raft, long nowNs) {
    if (!changesPaused) {
      proposeChanges(raft, nowNs);
    }
    SoftState softState = raft.softState();
    while (!queued.isEmpty() && !paused) {
      List<ProposedEntry> entries = nextEntries(softState.role() == Role.Kind.LEADER, nowNs);
      if (entries.isEmpty()) {
        if (dropClosed(queued, nowNs)) {
          continue;
        }
        return;
      }
      ProposeResult result = raft.propose(sequence + 1, entries);
      for (int i = 0; i < result.accepted(); i++) {
        trackProposed(removeFirst(queued), softState.term(), nowNs);
      }
      Rejection rejection = result.rejection();
      if (rejection == null) {
        continue; // there may be more writes after one whose call has closed
      }
      if (isTemporary(rejection)) {
        return;
      }
      // The core rejected only the first remaining write, but a full log would reject all the
      // others too.
      do {
        reject(removeFirst(queued), error(rejection));
      } while (rejection == Rejection.FULL && !queued.isEmpty());
    }
  }

  /**
   * Numbers the queued writes and returns their entries, stopping at the first one whose call has
   * closed. On a leader, proposed entries are in the log, which has its own size limit. On a
   * follower, only this queue retains them, so it limits the bytes that it has forwarded but not
   * yet seen committed.
   */
  private List<ProposedEntry> nextEntries(boolean isLeader, long nowNs) {
    List<ProposedEntry> entries = new ArrayList<>(queued.size());
    long bytes = proposedBytes;
    for (Proposal proposal : queued) {
      bytes += proposal.entry().length;
      boolean fits = isLeader || bytes <= config.maxWaitingBytes() || proposal.privileged();
      if (!fits || proposal.waiter().isClosed(nowNs)) {
        break;
      }
      CommandEntry.setSequence(proposal.entry(), sequence + entries.size() + 1);
      entries.add(new ProposedEntry(Entry.Kind.COMMAND, proposal.entry(), proposal.lagLimit()));
    }
    return entries;
  }

  /**
   * If the first write's call has closed, fails every write whose call has closed. Returns whether
   * any were failed.
   */
  private boolean dropClosed(ArrayDeque<Proposal> from, long nowNs) {
    return from.getFirst().waiter().isClosed(nowNs)
        && from.removeIf(proposal -> failIfClosed(proposal, nowNs, beganNs -> EtcdError.TIMEOUT));
  }

  private void proposeChanges(Raft raft, long nowNs) {
    while (!queuedChanges.isEmpty()) {
      if (dropClosed(queuedChanges, nowNs)) {
        continue;
      }
      Proposal first = queuedChanges.getFirst();
      CommandEntry.setSequence(first.entry(), sequence + 1);
      MembershipChange change = Check.present(first.change(), "not a membership change");
      Rejection rejection =
          raft.proposeConfChange(
              sequence + 1, new ConfigChange(List.of(toConfigStep(change)), first.entry()));
      if (rejection != null && isTemporary(rejection)) {
        return;
      }
      removeFirst(queuedChanges);
      if (rejection == null) {
        trackProposed(first, raft.softState().term(), nowNs);
      } else {
        reject(first, error(rejection));
      }
    }
  }

  private static ConfigChange.Step toConfigStep(MembershipChange change) {
    ConfigChange.Kind kind =
        switch (change.kind()) {
          case ADD_VOTER -> ConfigChange.Kind.ADD_VOTER;
          case ADD_LEARNER -> ConfigChange.Kind.ADD_LEARNER;
          case REMOVE -> ConfigChange.Kind.REMOVE;
        };
    return new ConfigChange.Step(kind, change.memberId());
  }

  private static boolean isTemporary(Rejection rejection) {
    return switch (rejection) {
      case NO_LEADER, NOT_LEADER, IN_TRANSFER, CHANGE_PENDING -> true;
      case TOO_LARGE, FULL, CHANGE_INVALID, NOT_VOTER, STALE -> false;
    };
  }

  private static RuntimeException error(Rejection rejection) {
    return switch (rejection) {
      case TOO_LARGE -> EtcdError.REQUEST_TOO_LARGE.exception();
      case STALE -> new StaleViewException();
      case FULL -> BackPressure.Reason.UNCOMMITTED.exception();
      case CHANGE_INVALID, NOT_VOTER -> EtcdError.NOT_ENOUGH_STARTED.exception();
      case NO_LEADER, NOT_LEADER, IN_TRANSFER, CHANGE_PENDING -> EtcdError.NO_LEADER.exception();
    };
  }

  /**
   * Matches committed entries with their callers, to which the apply thread will respond.
   *
   * @param logWriteNs the duration of the last log write
   */
  CommittedBatch onCommitted(List<Entry> entries, long nowNs, long logWriteNs) {
    List<@Nullable Reply<Outcome>> callers = new ArrayList<>(entries.size());
    for (Entry entry : entries) {
      if (entry.term() > committedTerm) {
        committedTerm = entry.term();
        requeueLost();
      }
      byte[] command = CommandEntry.command(entry);
      Waiter waiter = null;
      if (command != null
          && CommandEntry.isFrom(command, config.core().memberId(), config.processEpoch())) {
        waiter = removeProposed(CommandEntry.sequence(command));
      }
      callers.add(waiter == null ? null : waiter.reply());
      if (waiter != null) {
        waiter.recordCommitted(nowNs, logWriteNs);
        applying.add(new Applying(entry.index(), waiter));
      }
    }
    return new CommittedBatch(entries, callers);
  }

  private @Nullable Waiter removeProposed(long number) {
    Proposed found = proposed.remove(number);
    if (found == null) {
      return null;
    }
    proposedBytes -= found.proposal.entry().length;
    return found.proposal.waiter();
  }

  /**
   * Requeues the writes that are certainly lost, which are those proposed before {@link
   * #committedTerm}.
   */
  private void requeueLost() {
    long[] lost =
        proposed.long2ObjectEntrySet().stream()
            .filter(each -> each.getValue().term < committedTerm)
            .mapToLong(Long2ObjectMap.Entry::getLongKey)
            .sorted()
            .toArray();
    for (int i = lost.length - 1; i >= 0; i--) { // in reverse, so that the oldest ends up first
      requeue(lost[i]);
    }
  }

  private void requeue(long number) {
    Proposed found = proposed.remove(number);
    if (found != null) {
      Proposal proposal = found.proposal;
      proposedBytes -= proposal.entry().length;
      dequeuedBytes -= proposal.entry().length;
      (proposal.change() == null ? queued : queuedChanges).addFirst(proposal.copy());
    }
  }

  /**
   * Handles the leader's rejection of forwarded writes. They are requeued if a retry can succeed,
   * and otherwise fail as if this member had rejected them.
   */
  void onRejected(Message.ProposalsRejected message) {
    Rejection rejection = message.rejection();
    long first = message.firstNumber();
    for (long number = first + message.count() - 1; number >= first; number--) {
      Proposed found = proposed.get(number);
      if (found == null) {
        continue; // already timed out or requeued, or sent before a restart
      }
      if (isTemporary(rejection)) {
        paused |= found.proposal.change() == null;
        changesPaused |= found.proposal.change() != null;
        requeue(number);
      } else {
        Waiter waiter = Check.present(removeProposed(number), "no such write");
        replies.fail(waiter.reply(), error(rejection));
      }
    }
  }

  /**
   * Allows rejected writes to be proposed again. Called on each tick and when the leader changes.
   */
  void retry() {
    paused = false;
    changesPaused = false;
  }

  /**
   * Called when a Raft snapshot has replaced the state. The snapshot may include writes whose
   * entries this queue never saw, so the outcome of all proposed writes stays unknown.
   */
  void onSnapshotInstalled(long index, long nowNs) {
    onApplied(index, nowNs);
    proposed.replaceAll((number, each) -> new Proposed(each.proposal, UNKNOWN_TERM));
  }

  /** Records that the apply thread has responded to all writes up to {@code index}. */
  void onApplied(long index, long nowNs) {
    for (Applying first = applying.peek();
        first != null && first.index <= index;
        first = applying.peek()) {
      Waiter done = applying.remove().waiter;
      limiters.recordApplied(
          nowNs - done.beganNs(), done.deadlineNs() - done.beganNs(), done.isAbandoned());
    }
    limiters.adjust(nowNs);
    publishPending();
  }

  /**
   * Fails the writes whose deadline has passed, and the queued writes that were abandoned.
   *
   * @param hasLeader whether a leader is known
   * @param reason returns the error for a timed-out write, given its arrival time. Used for
   *     proposed writes, and also for queued writes if there is a leader
   */
  void expire(long nowNs, boolean hasLeader, LongFunction<EtcdError> reason) {
    // As in etcd, a write that was never proposed because there was no leader fails with
    // DEADLINE_EXCEEDED, which tells the client that nothing was written.
    LongFunction<EtcdError> queuedReason =
        hasLeader ? reason : beganNs -> EtcdError.DEADLINE_EXCEEDED;
    queued.removeIf(proposal -> failIfClosed(proposal, nowNs, queuedReason));
    queuedChanges.removeIf(proposal -> failIfClosed(proposal, nowNs, queuedReason));
    ObjectIterator<Long2ObjectMap.Entry<Proposed>> waiting =
        proposed.long2ObjectEntrySet().fastIterator();
    while (waiting.hasNext()) {
      Proposal proposal = waiting.next().getValue().proposal;
      if (expireProposed(proposal.waiter(), nowNs, reason)) {
        proposedBytes -= proposal.entry().length;
        waiting.remove();
      }
    }
    applying.removeIf(entry -> expireProposed(entry.waiter, nowNs, reason));
    publishPending();
  }

  /** If a queued write's call has closed, fails the write and returns true. */
  private boolean failIfClosed(Proposal proposal, long nowNs, LongFunction<EtcdError> reason) {
    if (!expire(proposal.waiter(), nowNs, reason)) {
      if (!proposal.waiter().isAbandoned()) {
        return false;
      }
      reject(proposal, EtcdError.REQUEST_CANCELED.exception());
    }
    dequeuedBytes += proposal.entry().length;
    return true;
  }

  private boolean expireProposed(Waiter waiter, long nowNs, LongFunction<EtcdError> reason) {
    boolean expired = expire(waiter, nowNs, reason);
    if (expired) {
      limiters.recordExpired(waiter.deadlineNs() - waiter.beganNs());
    }
    return expired;
  }

  /** If the deadline has passed, fails the write and returns true. */
  private boolean expire(Waiter waiting, long nowNs, LongFunction<EtcdError> reason) {
    if (!waiting.isExpired(nowNs)) {
      return false;
    }
    replies.fail(waiting.reply(), reason.apply(waiting.beganNs()).exception());
    return true;
  }

  boolean isEmpty() {
    return queued.isEmpty() && queuedChanges.isEmpty() && proposed.isEmpty() && applying.isEmpty();
  }

  /**
   * Fails all writes because the member is stopping. Proposed writes may still be applied later.
   */
  void stop() {
    while (!queued.isEmpty() || !queuedChanges.isEmpty()) {
      stop(removeFirst(queued.isEmpty() ? queuedChanges : queued).waiter());
    }
    proposed.values().forEach(each -> stop(each.proposal.waiter()));
    applying.forEach(entry -> stop(entry.waiter));
    proposed.clear();
    proposedBytes = 0;
    applying.clear();
  }

  private void stop(Waiter waiter) {
    replies.fail(waiter.reply(), EtcdError.STOPPED.exception());
  }
}
