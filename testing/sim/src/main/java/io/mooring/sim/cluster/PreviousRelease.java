package io.mooring.sim.cluster;

import io.mooring.raft.core.Message;
import io.mooring.raft.core.ProposedEntry;

/**
 * Makes a process behave like the previous release by clearing the fields that this release added,
 * in both the messages that it sends and those that it receives. The process then neither announces
 * an index nor commits an announced one (R34), and neither sends nor enforces a lag limit (M16).
 * {@link SimulatedPeers} clears the term of its renewals.
 *
 * <p>The process still runs the current code, so its reads would tolerate a read index that is
 * never committed. {@link RaftInvariants} therefore checks that it never receives one.
 */
final class PreviousRelease {

  private PreviousRelease() {}

  /**
   * If the process acts as the previous release, clears the fields that it doesn't know from a
   * message that it sends or receives.
   */
  static Message filter(Incarnation incarnation, Message message) {
    if (!incarnation.previousRelease) {
      return message;
    }
    long from = message.from();
    long to = message.to();
    long term = message.term();
    if (message instanceof Message.Appended ack) {
      return new Message.Appended(from, to, term, ack.matchIndex(), false);
    }
    if (message instanceof Message.ReadIndex read) {
      return new Message.ReadIndex(from, to, term, read.context(), false);
    }
    if (message instanceof Message.Heartbeat heartbeat) {
      return new Message.Heartbeat(
          from, to, term, heartbeat.commitIndex(), heartbeat.round(), false);
    }
    if (message instanceof Message.AppendEntries append) {
      return new Message.AppendEntries(
          from,
          to,
          term,
          append.previous(),
          append.entries(),
          append.commitIndex(),
          0,
          append.commitOnly());
    }
    if (message instanceof Message.Propose propose) {
      return new Message.Propose(
          from,
          to,
          term,
          propose.firstNumber(),
          propose.payloads().stream()
              .map(payload -> new ProposedEntry(payload.kind(), payload.data()))
              .toList());
    }
    return message;
  }
}
