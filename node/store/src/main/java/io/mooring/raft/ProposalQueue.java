package io.mooring.raft;

import io.mooring.api.error.EtcdError;
import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.machine.MembershipChange;
import io.mooring.machine.Outcome;
import io.mooring.raft.Proposal.Waiting;
import io.mooring.raft.core.ConfigChange;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.Proposed;
import io.mooring.raft.core.ProposedEntry;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.Refusal;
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
 * Writes that wait for their outcome, on the raft loop. They pass three stages:
 *
 * <pre>
 *   held      until a leader takes them
 *   inLog     until they are committed; found by the sequence in their entry
 *   applying  until apply has answered the caller
 * </pre>
 *
 * <p>Each caller gets one reply. A write that timed out may still be applied; its outcome is then
 * dropped. The queue is bounded in number, and in bytes: once for the held writes, and once for
 * those that this member has sent to a leader.
 *
 * <p><b>A held write ends with its call</b>, by deadline, cancellation or a closed connection. A
 * client that has given up must not find its write applied hours later, when a quorum is back.
 *
 * <p><b>Lost writes.</b> When a leader fails or gives up its leadership, some writes that it was to
 * order are lost: on the network, in the leader, or in its log. Their callers need not wait for a
 * timeout, because the log shows which ones are lost for certain. Only the leader of term {@code t}
 * appends a write that was proposed in {@code t}, and its entry has that term. The terms of a log
 * never go back (R6). So once an entry of a later term is committed, no entry of {@code t} can be
 * committed behind it, and a write that was not among the committed entries before will never be.
 * Such a write is held again, and cannot be applied twice.
 *
 * <p>A leader may also refuse writes of another member, for example while it transfers its
 * leadership. It says so, and those are held again, too.
 */
final class ProposalQueue {

  private final DriverConfig config;
  private final ReplyBatch replies;
  private final WriteWindows windows = new WriteWindows();

  private final ArrayDeque<Proposal> held = new ArrayDeque<>();
  private final MemoryAccount heldMemory;

  /** Held changes of members; the core takes them one at a time. */
  private final ArrayDeque<Proposal> heldChanges = new ArrayDeque<>();

  private final Long2ObjectOpenHashMap<InLog> inLog = new Long2ObjectOpenHashMap<>();
  private long inLogBytes;
  private final ArrayDeque<Applying> applying = new ArrayDeque<>();
  private long sequence;

  /** Whether the leader has refused held writes for now, so that they wait for {@link #retry}. */
  private boolean paused;

  /** Whether the leader has refused held changes of members for now. */
  private boolean changesPaused;

  /** Term of the last committed entry that this queue has seen. */
  private long committedTerm;

  /**
   * A write that was appended here, or sent to the leader.
   *
   * @param term in which it was proposed; {@link #UNKNOWABLE} when the log cannot show its loss
   */
  private record InLog(Proposal proposal, long term) {}

  /** Above every term, so that such a write is never held again. */
  private static final long UNKNOWABLE = Long.MAX_VALUE;

  /** A write that apply will answer, unless its deadline passes first. */
  private record Applying(long index, Waiting waiting) {}

  ProposalQueue(DriverConfig config, MemoryAccount inboxMemory, ReplyBatch replies) {
    this.config = config;
    this.heldMemory = inboxMemory.subaccount(config.maxWaitingBytes());
    this.replies = replies;
    // Begins at random, so that a late refusal for a former process of this member matches nothing.
    this.sequence = config.processEpoch() & (Long.MAX_VALUE >> 1);
  }

  WriteWindows windows() {
    return windows;
  }

  /** Adds the writes of a turn; those above a bound are refused. */
  void add(List<Proposal> arrived) {
    for (Proposal proposal : arrived) {
      if (held.size() + heldChanges.size() + inLog.size() >= config.maxWaiting()) {
        refuse(proposal, BackPressure.Reason.WAITING_WRITES.exception());
      } else if (tryAcquire(proposal)) {
        (proposal.change() == null ? held : heldChanges).add(proposal);
      } else {
        refuse(proposal, BackPressure.Reason.WRITE_MEMORY.exception());
      }
    }
    publishPending();
  }

  private void publishPending() {
    windows.setPending(held.size() + inLog.size() + applying.size());
  }

  private boolean tryAcquire(Proposal proposal) {
    if (proposal.privileged()) {
      heldMemory.acquire(proposal.entry().length);
      return true;
    }
    return heldMemory.tryAcquireOrFirst(proposal.entry().length);
  }

  private Proposal removeFirst(ArrayDeque<Proposal> from) {
    Proposal first = from.remove();
    heldMemory.release(first.entry().length);
    return first;
  }

  private void addToLog(Proposal proposal, long term, long nowNs) {
    proposal.waiting().proposed(nowNs);
    inLog.put(++sequence, new InLog(proposal, term));
    inLogBytes += proposal.entry().length;
  }

  private void refuse(Proposal proposal, RuntimeException reason) {
    replies.fail(proposal.waiting().reply(), reason);
  }

  /**
   * Proposes the held writes, or sends them to the leader. While there is no leader, or leadership
   * is being transferred, they stay held until their calls close.
   */
  void propose(Raft raft, long nowNs) {
    if (!changesPaused) {
      proposeChanges(raft, nowNs);
    }
    SoftState soft = raft.softState();
    while (!held.isEmpty() && !paused) {
      List<ProposedEntry> entries = nextEntries(soft.role() == Role.Kind.LEADER, nowNs);
      if (entries.isEmpty()) {
        if (dropEnded(held, nowNs)) {
          continue;
        }
        return;
      }
      Proposed proposed = raft.propose(sequence + 1, entries);
      for (int i = 0; i < proposed.taken(); i++) {
        addToLog(removeFirst(held), soft.term(), nowNs);
      }
      Refusal refusal = proposed.refusal();
      if (refusal == null) {
        continue; // with the writes after one that has ended, if there is any
      }
      if (isTemporary(refusal)) {
        return;
      }
      // Only the first of the rest was refused, but a full log refuses all that follow, too.
      do {
        refuse(removeFirst(held), error(refusal));
      } while (refusal == Refusal.FULL && !held.isEmpty());
    }
  }

  /**
   * Numbers the held writes and returns their entries, up to one whose call has closed. A leader
   * has the bytes in its log, which is bounded. Another member keeps them only for this queue, and
   * therefore sends no more than a limited number of bytes before some of them are committed.
   */
  private List<ProposedEntry> nextEntries(boolean leads, long nowNs) {
    List<ProposedEntry> entries = new ArrayList<>(held.size());
    long bytes = inLogBytes;
    for (Proposal proposal : held) {
      bytes += proposal.entry().length;
      boolean fits = leads || bytes <= config.maxWaitingBytes() || proposal.privileged();
      if (!fits || proposal.waiting().hasEnded(nowNs)) {
        break;
      }
      CommandEntry.setSequence(proposal.entry(), sequence + entries.size() + 1);
      entries.add(new ProposedEntry(Entry.Kind.COMMAND, proposal.entry(), proposal.lagLimit()));
    }
    return entries;
  }

  /** If the call of the first write has closed, fails all such writes; returns whether it did. */
  private boolean dropEnded(ArrayDeque<Proposal> from, long nowNs) {
    return from.getFirst().waiting().hasEnded(nowNs)
        && from.removeIf(proposal -> endHeld(proposal, nowNs, beganNs -> EtcdError.TIMEOUT));
  }

  private void proposeChanges(Raft raft, long nowNs) {
    while (!heldChanges.isEmpty()) {
      if (dropEnded(heldChanges, nowNs)) {
        continue;
      }
      Proposal first = heldChanges.getFirst();
      CommandEntry.setSequence(first.entry(), sequence + 1);
      MembershipChange change = Check.present(first.change(), "not a change of members");
      Refusal refusal =
          raft.proposeConfChange(
              sequence + 1, new ConfigChange(List.of(step(change)), first.entry()));
      if (refusal != null && isTemporary(refusal)) {
        return;
      }
      removeFirst(heldChanges);
      if (refusal == null) {
        addToLog(first, raft.softState().term(), nowNs);
      } else {
        refuse(first, error(refusal));
      }
    }
  }

  private static ConfigChange.Step step(MembershipChange change) {
    ConfigChange.Kind kind =
        switch (change.kind()) {
          case ADD_VOTER -> ConfigChange.Kind.ADD_VOTER;
          case ADD_LEARNER -> ConfigChange.Kind.ADD_LEARNER;
          case REMOVE -> ConfigChange.Kind.REMOVE;
        };
    return new ConfigChange.Step(kind, change.memberId());
  }

  private static boolean isTemporary(Refusal refusal) {
    return switch (refusal) {
      case NO_LEADER, NOT_LEADER, IN_TRANSFER, CHANGE_PENDING -> true;
      case TOO_LARGE, FULL, CHANGE_INVALID, NOT_VOTER, STALE -> false;
    };
  }

  private static RuntimeException error(Refusal refusal) {
    return switch (refusal) {
      case TOO_LARGE -> EtcdError.REQUEST_TOO_LARGE.exception();
      case STALE -> new StaleViewException();
      case FULL -> BackPressure.Reason.UNCOMMITTED.exception();
      case CHANGE_INVALID, NOT_VOTER -> EtcdError.NOT_ENOUGH_STARTED.exception();
      case NO_LEADER, NOT_LEADER, IN_TRANSFER, CHANGE_PENDING -> EtcdError.NO_LEADER.exception();
    };
  }

  /**
   * Finds the callers of committed entries; the apply thread answers them.
   *
   * @param logWriteNs duration of the last write to the log
   */
  Committed committed(List<Entry> entries, long nowNs, long logWriteNs) {
    List<@Nullable Reply<Outcome>> callers = new ArrayList<>(entries.size());
    for (Entry entry : entries) {
      if (entry.term() > committedTerm) {
        committedTerm = entry.term();
        holdLost();
      }
      byte[] command = CommandEntry.command(entry);
      Waiting waiting = null;
      if (command != null
          && CommandEntry.isFrom(command, config.core().memberId(), config.processEpoch())) {
        waiting = removeFromLog(CommandEntry.sequence(command));
      }
      callers.add(waiting == null ? null : waiting.reply());
      if (waiting != null) {
        waiting.committed(nowNs, logWriteNs);
        applying.add(new Applying(entry.index(), waiting));
      }
    }
    return new Committed(entries, callers);
  }

  private @Nullable Waiting removeFromLog(long number) {
    InLog found = inLog.remove(number);
    if (found == null) {
      return null;
    }
    inLogBytes -= found.proposal.entry().length;
    return found.proposal.waiting();
  }

  /** Holds the writes again that are lost for certain: those proposed before the committed term. */
  private void holdLost() {
    long[] lost =
        inLog.long2ObjectEntrySet().stream()
            .filter(each -> each.getValue().term < committedTerm)
            .mapToLong(Long2ObjectMap.Entry::getLongKey)
            .sorted()
            .toArray();
    for (int i = lost.length - 1; i >= 0; i--) { // the oldest becomes the first again
      holdAgain(lost[i]);
    }
  }

  private void holdAgain(long number) {
    InLog found = inLog.remove(number);
    if (found != null) {
      Proposal proposal = found.proposal;
      inLogBytes -= proposal.entry().length;
      heldMemory.acquire(proposal.entry().length);
      (proposal.change() == null ? held : heldChanges).addFirst(proposal.copy());
    }
  }

  /**
   * The leader has refused writes of this member. They are held again if another attempt can
   * succeed, and otherwise fail as if this member had refused them.
   */
  void refused(Message.ProposalsRefused message) {
    Refusal refusal = message.refusal();
    long first = message.firstNumber();
    for (long number = first + message.count() - 1; number >= first; number--) {
      InLog found = inLog.get(number);
      if (found == null) {
        continue; // its deadline has passed
      }
      if (isTemporary(refusal)) {
        paused |= found.proposal.change() == null;
        changesPaused |= found.proposal.change() != null;
        holdAgain(number);
      } else {
        Waiting waiting = Check.present(removeFromLog(number), "no such write");
        replies.fail(waiting.reply(), error(refusal));
      }
    }
  }

  /** Proposes refused writes again, because time has passed or the leader has changed. */
  void retry() {
    paused = false;
    changesPaused = false;
  }

  /**
   * A snapshot has replaced the state. The writes in the log may be part of it, and this queue has
   * not seen the entries: their outcome stays unknown.
   */
  void installed(long index, long nowNs) {
    applied(index, nowNs);
    inLog.replaceAll((number, each) -> new InLog(each.proposal, UNKNOWABLE));
  }

  /** Apply has answered everything up to an index. */
  void applied(long index, long nowNs) {
    for (Applying first = applying.peek();
        first != null && first.index <= index;
        first = applying.peek()) {
      Waiting done = applying.remove().waiting;
      windows.applied(
          nowNs - done.beganNs(), done.deadlineNs() - done.beganNs(), done.isAbandoned());
    }
    windows.adjust(nowNs);
    publishPending();
  }

  /**
   * Fails the writes whose deadline has passed, and the held ones that were abandoned.
   *
   * @param hasLeader whether a leader is known
   * @param reason the error for a write that may have been proposed, by the time of its arrival
   */
  void expire(long nowNs, boolean hasLeader, LongFunction<EtcdError> reason) {
    // As in etcd, a write that was never proposed for lack of a leader ends with its caller's
    // deadline, which tells the client that nothing was written.
    LongFunction<EtcdError> heldReason =
        hasLeader ? reason : beganNs -> EtcdError.DEADLINE_EXCEEDED;
    held.removeIf(proposal -> endHeld(proposal, nowNs, heldReason));
    heldChanges.removeIf(proposal -> endHeld(proposal, nowNs, heldReason));
    ObjectIterator<Long2ObjectMap.Entry<InLog>> waiting =
        inLog.long2ObjectEntrySet().fastIterator();
    while (waiting.hasNext()) {
      Proposal proposal = waiting.next().getValue().proposal;
      if (expireProposed(proposal.waiting(), nowNs, reason)) {
        inLogBytes -= proposal.entry().length;
        waiting.remove();
      }
    }
    applying.removeIf(entry -> expireProposed(entry.waiting, nowNs, reason));
    publishPending();
  }

  /** Fails a held write if its call has closed; returns whether it did. */
  private boolean endHeld(Proposal proposal, long nowNs, LongFunction<EtcdError> reason) {
    if (!expire(proposal.waiting(), nowNs, reason)) {
      if (!proposal.waiting().isAbandoned()) {
        return false;
      }
      refuse(proposal, EtcdError.REQUEST_CANCELED.exception());
    }
    heldMemory.release(proposal.entry().length);
    return true;
  }

  private boolean expireProposed(Waiting waiting, long nowNs, LongFunction<EtcdError> reason) {
    boolean expired = expire(waiting, nowNs, reason);
    if (expired) {
      windows.expired(waiting.deadlineNs() - waiting.beganNs());
    }
    return expired;
  }

  /** Fails a write if its deadline has passed; returns whether it did. */
  private boolean expire(Waiting waiting, long nowNs, LongFunction<EtcdError> reason) {
    if (!waiting.isExpired(nowNs)) {
      return false;
    }
    replies.fail(waiting.reply(), reason.apply(waiting.beganNs()).exception());
    return true;
  }

  boolean isEmpty() {
    return held.isEmpty() && heldChanges.isEmpty() && inLog.isEmpty() && applying.isEmpty();
  }

  /** Fails all writes: the member stops. Those in the log may still be applied later. */
  void stop() {
    held.forEach(proposal -> stop(proposal.waiting()));
    heldChanges.forEach(proposal -> stop(proposal.waiting()));
    inLog.values().forEach(each -> stop(each.proposal.waiting()));
    applying.forEach(entry -> stop(entry.waiting));
    held.clear();
    heldChanges.clear();
    heldMemory.release(heldMemory.usedBytes());
    inLog.clear();
    inLogBytes = 0;
    applying.clear();
  }

  private void stop(Waiting waiting) {
    replies.fail(waiting.reply(), EtcdError.STOPPED.exception());
  }
}
