package io.mooring.peer;

import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.GreetingResponse.Rejection;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.util.ReplicaIds;
import io.mooring.base.MemberUrl;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which process may send Raft messages as each member, allowing only one at a time. A
 * second process with the same ID is running on a copied data directory, so it is missing the votes
 * and entries that the first one promised to keep. A greeting from a different process is handled
 * as follows:
 *
 * <pre>
 *   the current process announced      the new process
 *   the member's registered URLs       is rejected
 *   other URLs                         replaces it if it announces the registered URLs,
 *                                      and is otherwise rejected
 * </pre>
 *
 * <p>If the current process's stream is closed or unresponsive, the new process is accepted
 * immediately, so a member that restarts after a power failure doesn't have to wait for its old
 * stream to time out. A process that keeps being rejected {@linkplain
 * PeerEvents#onRejectedAsDuplicate exits}. Confined to the Raft event loop unless a method says
 * otherwise.
 */
final class PeerSessions {

  private final PeerNetwork network;

  /** Written only on the Raft event loop; read by any thread. */
  private final Map<Long, Session> sessions = new ConcurrentHashMap<>();

  /**
   * A process that is sending as a member.
   *
   * @param processNonce see {@link PeerIdentity#processNonce}
   * @param hasRegisteredUrls whether the peer URLs in its greeting match the member table
   * @param sinceNs the time since which it has had a responsive stream
   * @param streams never empty, newest last; there are several while it switches connections
   */
  private record Session(
      long processNonce, boolean hasRegisteredUrls, long sinceNs, List<PeerReceiver> streams) {

    boolean isAlive() {
      for (int i = 0; i < streams.size(); i++) {
        if (!streams.get(i).seemsDead()) {
          return true;
        }
      }
      return false;
    }

    PeerReceiver newest() {
      return streams.getLast();
    }
  }

  PeerSessions(PeerNetwork network) {
    this.network = network;
  }

  /**
   * Accepts or rejects the greeting on a Raft stream.
   *
   * @return the response; the stream must be closed unless it contains {@link Rejection#NONE}
   */
  GreetingResponse accept(PeerGreeting greeting, PeerReceiver stream) {
    GreetingResponse welcome = network.checkGreeting(greeting);
    if (ReplicaIds.isReplica(greeting.getFrom())) {
      return welcome.getRejection() == Rejection.NONE
          ? acceptReplica(greeting, stream, welcome)
          : welcome;
    }
    if (welcome.getRejection() == Rejection.NONE
        || welcome.getRejection() == Rejection.OTHER_DIRECTORY) {
      network.mergeDirectoryIds(greeting.getFrom(), greeting.getDirectories());
    }
    if (welcome.getRejection() == Rejection.NONE) {
      String duplicateReason = registerSender(greeting, stream);
      if (duplicateReason != null) {
        return PeerIdentity.rejection(Rejection.TWICE, duplicateReason);
      }
      network.addGuest(greeting);
    }
    return welcome;
  }

  /** Unlike a member's, a read replica's directory IDs are only compared, never merged (R35). */
  private GreetingResponse acceptReplica(
      PeerGreeting greeting, PeerReceiver stream, GreetingResponse welcome) {
    String reason =
        isCurrent(greeting.getFrom(), greeting.getProcess())
            ? null // it is only switching connections
            : network
                .events()
                .checkReplica(greeting.getReplica(), stream.tlsSession(), stream.isLocal());
    if (reason == null
        && !DirectoryGuard.isSameHistory(greeting.getDirectories(), network.directoryIds())) {
      reason = "the read replica's data is from before a recovery, or from another cluster";
    }
    if (reason == null) {
      reason = registerSender(greeting, stream);
    }
    if (reason != null) {
      return PeerIdentity.rejection(Rejection.REPLICA_REJECTED, reason);
    }
    network.updateLinks();
    return welcome;
  }

  /** Returns the read replicas that have a stream to this member. Thread-safe. */
  Set<Long> replicaIds() {
    return sessions.keySet().stream().filter(ReplicaIds::isReplica).collect(Collectors.toSet());
  }

  /**
   * Registers a process as its member's sender, if the rules in the class comment allow it.
   *
   * @return null on success, otherwise the reason for the rejection
   */
  private @Nullable String registerSender(PeerGreeting greeting, PeerReceiver stream) {
    long memberId = greeting.getFrom();
    List<URI> memberUrls = network.addresses().urls().get(memberId);
    boolean hasRegisteredUrls =
        PeerAddresses.parseReachable(greeting.getPeerUrlsList()).equals(memberUrls);
    Session current = sessions.get(memberId);
    long processNonce = greeting.getProcess();
    long sinceNs = network.raftLoop().nowNs();
    List<PeerReceiver> streams = new ArrayList<>();
    if (current != null && current.processNonce != processNonce && processNonce != 0) {
      String duplicateReason =
          "member "
              + Long.toHexString(memberId)
              + " is already connected from another process; check whether one of them is running"
              + " on a copied data directory";
      if (current.isAlive() && (current.hasRegisteredUrls || !hasRegisteredUrls)) {
        return duplicateReason;
      }
      current.streams.forEach(old -> old.closeAsReplaced(duplicateReason));
    } else if (current != null) {
      sinceNs = current.isAlive() ? current.sinceNs : sinceNs;
      streams.addAll(current.streams);
    }
    streams.add(stream);
    sessions.put(memberId, new Session(processNonce, hasRegisteredUrls, sinceNs, streams));
    PeerLink link = network.link(memberId);
    if (link != null) {
      link.onGreeting(processNonce);
    }
    return null;
  }

  /** Removes a stream from its session, and removes the session if that was its last stream. */
  void onStreamClosed(long memberId, PeerReceiver stream) {
    Session old = sessions.get(memberId);
    if (old == null) {
      return;
    }
    List<PeerReceiver> rest = old.streams.stream().filter(each -> each != stream).toList();
    if (rest.isEmpty()) {
      sessions.remove(memberId);
      if (ReplicaIds.isReplica(memberId)) {
        network.raftLoop().execute(network::updateLinks);
      }
    } else {
      sessions.put(
          memberId, new Session(old.processNonce, old.hasRegisteredUrls, old.sinceNs, rest));
    }
  }

  /** Returns whether a Raft stream from a member is open and responsive. */
  boolean isReceivingFrom(long memberId) {
    return receivingSinceNs(memberId) != 0;
  }

  /**
   * Returns when {@link #isReceivingFrom} became true, on the event loop's clock, or 0 if it is
   * false. Thread-safe.
   */
  long receivingSinceNs(long memberId) {
    Session session = sessions.get(memberId);
    return session != null && session.isAlive() ? session.sinceNs : 0;
  }

  /** See {@link PeerNetwork#lastPing}. */
  @Nullable PeerFrame lastPing(long memberId) {
    Session session = sessions.get(memberId);
    return session == null ? null : session.newest().lastPing();
  }

  /** Returns whether a process is the member's current sender. Thread-safe. */
  boolean isCurrent(long memberId, long processNonce) {
    Session session = sessions.get(memberId);
    return session != null && session.processNonce == processNonce;
  }

  /**
   * Returns the URLs from a running member's greeting that are safe to send its messages to: the
   * member must have proven its identity, and the URLs must not downgrade from TLS.
   *
   * @param memberUrls the member's URLs from the member table
   */
  List<URI> announcedUrls(long memberId, List<URI> memberUrls) {
    Session session = sessions.get(memberId);
    if (session == null || !session.isAlive()) {
      return List.of();
    }
    boolean needsTls = memberUrls.stream().allMatch(MemberUrl::isSecure);
    PeerReceiver newest = session.newest();
    return network.self().isAuthenticatedFor(newest.tlsSession(), memberUrls)
        ? newest.announcedUrls().stream()
            .filter(url -> !needsTls || MemberUrl.isSecure(url))
            .toList()
        : List.of();
  }
}
