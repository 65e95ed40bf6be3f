package io.mooring.peer;

import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.PeerWelcome;
import io.mooring.api.internalpb.PeerWelcome.Refusal;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides which process sends Raft messages as each member. Only one at a time may. A second
 * process with the same id runs on a copied data directory; it does not know the votes and entries
 * that the first one has promised to keep. A greeting from another process than the current one is
 * therefore decided like this:
 *
 * <pre>
 *   current process greeted with       the new process
 *   the member's own peer URLs         is refused
 *   other URLs                         replaces it if it has the member's own peer URLs,
 *                                      otherwise is refused
 * </pre>
 *
 * <p>When the stream of the current process has ended or is silent, the new one is accepted at
 * once: after a power cut, a restarted member does not wait until its old stream times out.
 * Confined to the raft loop.
 */
final class PeerSessions {

  private final PeerNetwork network;
  private final Map<Long, Session> sessions = new HashMap<>();

  /**
   * A process that sends as a member.
   *
   * @param process see {@link PeerIdentity#process}
   * @param ownUrls whether it greeted with the peer URLs that the member table has
   * @param stream its newest stream
   */
  private record Session(long process, boolean ownUrls, PeerReceiver stream) {}

  PeerSessions(PeerNetwork network) {
    this.network = network;
  }

  /**
   * Decides about the greeting of a stream of Raft messages.
   *
   * @return the response; with any refusal but {@link Refusal#NONE} the stream must end
   */
  PeerWelcome accept(PeerGreeting greeting, PeerReceiver stream) {
    PeerWelcome welcome = network.check(greeting);
    if (welcome.getRefusal() == Refusal.NONE) {
      String duplicate = open(greeting, stream);
      if (duplicate != null) {
        return PeerIdentity.refusal(Refusal.TWICE, duplicate);
      }
      network.greeted(greeting);
    }
    return welcome;
  }

  /**
   * Makes a process the one that sends as its member, if the rules of this class allow it.
   *
   * @return null, or why the process is refused
   */
  private @Nullable String open(PeerGreeting greeting, PeerReceiver stream) {
    long memberId = greeting.getFrom();
    List<URI> memberUrls = network.addresses().urls().get(memberId);
    boolean ownUrls = PeerAddresses.reachable(greeting.getPeerUrlsList()).equals(memberUrls);
    Session current = sessions.get(memberId);
    long process = greeting.getProcess();
    if (current != null && current.process != process && process != 0) {
      String duplicate =
          "member "
              + Long.toHexString(memberId)
              + " is here already, from another process;"
              + " does one of them run on a copy of its data?";
      if (!current.stream.seemsDead() && (current.ownUrls || !ownUrls)) {
        return duplicate;
      }
      current.stream.replaced(duplicate);
    }
    sessions.put(memberId, new Session(process, ownUrls, stream));
    return null;
  }

  /** Ends the session of a stream that has ended, unless a newer stream has taken it over. */
  void streamEnded(long memberId, PeerReceiver stream) {
    Session session = sessions.get(memberId);
    if (session != null && session.stream == stream) {
      sessions.remove(memberId);
    }
  }

  /** Returns whether a stream of Raft messages from a member is open and not silent. */
  boolean receivesFrom(long memberId) {
    Session session = sessions.get(memberId);
    return session != null && !session.stream.seemsDead();
  }
}
