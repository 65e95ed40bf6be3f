package io.mooring.peer;

import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.PeerWelcome;
import io.mooring.api.internalpb.PeerWelcome.Refusal;
import io.mooring.base.MemberUrl;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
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
 * once: after a power cut, a restarted member does not wait until its old stream times out. A
 * process that stays refused {@linkplain PeerEvents#refusedAsCopy exits}. Confined to the raft
 * loop, except where a method says otherwise.
 */
final class PeerSessions {

  private final PeerNetwork network;

  /** Changed on the raft loop only; read by any thread. */
  private final Map<Long, Session> sessions = new ConcurrentHashMap<>();

  /**
   * A process that sends as a member.
   *
   * @param process see {@link PeerIdentity#process}
   * @param ownUrls whether it greeted with the peer URLs that the member table has
   * @param sinceNs since when it has had a stream that is not silent
   * @param streams not empty, the newest last; several while it changes to another connection
   */
  private record Session(long process, boolean ownUrls, long sinceNs, List<PeerReceiver> streams) {

    boolean isAlive() {
      for (int i = 0; i < streams.size(); i++) {
        if (!streams.get(i).seemsDead()) {
          return true;
        }
      }
      return false;
    }

    PeerReceiver newest() {
      return streams.get(streams.size() - 1);
    }
  }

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
    if (welcome.getRefusal() == Refusal.NONE || welcome.getRefusal() == Refusal.OTHER_DIRECTORY) {
      network.meet(greeting.getFrom(), greeting.getDirectories());
    }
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
    long sinceNs = network.raftLoop().nowNs();
    List<PeerReceiver> streams = new ArrayList<>();
    if (current != null && current.process != process && process != 0) {
      String duplicate =
          "member "
              + Long.toHexString(memberId)
              + " is already connected from another process; check whether one of them is running"
              + " on a copied data directory";
      if (current.isAlive() && (current.ownUrls || !ownUrls)) {
        return duplicate;
      }
      current.streams.forEach(old -> old.replaced(duplicate));
    } else if (current != null) {
      sinceNs = current.isAlive() ? current.sinceNs : sinceNs;
      streams.addAll(current.streams);
    }
    streams.add(stream);
    sessions.put(memberId, new Session(process, ownUrls, sinceNs, streams));
    PeerLink link = network.link(memberId);
    if (link != null) {
      link.greeted(process);
    }
    return null;
  }

  /** Ends a session with its last stream. */
  void streamEnded(long memberId, PeerReceiver stream) {
    Session old = sessions.get(memberId);
    if (old == null) {
      return;
    }
    List<PeerReceiver> rest = old.streams.stream().filter(each -> each != stream).toList();
    if (rest.isEmpty()) {
      sessions.remove(memberId);
    } else {
      sessions.put(memberId, new Session(old.process, old.ownUrls, old.sinceNs, rest));
    }
  }

  /** Returns whether a stream of Raft messages from a member is open and not silent. */
  boolean receivesFrom(long memberId) {
    return receivingSinceNs(memberId) != 0;
  }

  /** Returns since when {@link #receivesFrom} holds, by the loop's clock, or else 0. Any thread. */
  long receivingSinceNs(long memberId) {
    Session session = sessions.get(memberId);
    return session != null && session.isAlive() ? session.sinceNs : 0;
  }

  /** See {@link PeerNetwork#lastPing}. */
  @Nullable PeerFrame lastPing(long memberId) {
    Session session = sessions.get(memberId);
    return session == null ? null : session.newest().lastPing();
  }

  /** Returns whether a process is the one that sends as a member. */
  boolean isCurrent(long memberId, long process) {
    Session session = sessions.get(memberId);
    return session != null && session.process == process;
  }

  /**
   * Returns the URLs at which a running member says it is, if messages for it may go there: it has
   * proven its identity, and they do not give up TLS.
   *
   * @param memberUrls its URLs according to the member table
   */
  List<URI> announcedUrls(long memberId, List<URI> memberUrls) {
    Session session = sessions.get(memberId);
    if (session == null || !session.isAlive()) {
      return List.of();
    }
    boolean needsTls = memberUrls.stream().allMatch(MemberUrl::isSecure);
    PeerReceiver newest = session.newest();
    return network.self().recognizes(newest.tlsSession(), memberUrls)
        ? newest.greetedUrls().stream().filter(url -> !needsTls || MemberUrl.isSecure(url)).toList()
        : List.of();
  }
}
