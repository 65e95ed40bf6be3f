package io.mooring.peer;

import static java.lang.Long.toHexString;

import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.PeerWelcome;
import io.mooring.api.internalpb.PeerWelcome.Refusal;
import io.mooring.base.MemberUrl;
import io.mooring.net.dial.Connector;
import io.mooring.net.tls.Tls;
import io.vertx.core.http.HttpClientOptions;
import java.net.URI;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * This member's identity towards the others, fixed for the life of the process.
 *
 * @param clusterId unsigned
 * @param memberId unsigned, not 0
 * @param version version of the program, for logs
 * @param process random number, not 0; it differs between two processes that run with the same
 *     member id, for example on a copied data directory
 * @param peerUrls peer URLs of this member; the others use them until their member table has it
 * @param tls proves this member to the others, and checks their certificates
 */
public record PeerIdentity(
    long clusterId, long memberId, String version, long process, List<URI> peerUrls, Tls tls) {

  /** Oldest version of the peer protocol that this program supports. */
  static final int OLDEST_PROTOCOL = 1;

  /**
   * Newest version of the peer protocol. Version 2 differs only in skipping {@link ReleaseCheck}.
   */
  static final int NEWEST_PROTOCOL = 2;

  /** Copies the URLs. */
  public PeerIdentity {
    peerUrls = List.copyOf(peerUrls);
  }

  /** Creates the greeting that opens each stream to another member. */
  PeerGreeting greeting(long to) {
    PeerGreeting.Builder greeting = PeerGreeting.newBuilder();
    peerUrls.forEach(url -> greeting.addPeerUrls(url.toString()));
    return greeting
        .setClusterId(clusterId)
        .setFrom(memberId)
        .setTo(to)
        .setOldestProtocol(OLDEST_PROTOCOL)
        .setNewestProtocol(NEWEST_PROTOCOL)
        .setVersion(version)
        .setProcess(process)
        .build();
  }

  /**
   * Decides about the greeting of another process.
   *
   * @param removed the members that were removed from the cluster
   * @return the response; with any refusal but {@link Refusal#NONE} the stream must end
   */
  PeerWelcome check(PeerGreeting greeting, Set<Long> removed) {
    if (greeting.getClusterId() != clusterId) {
      return refusal(
          Refusal.WRONG_CLUSTER,
          "cluster ID mismatch: this is "
              + toHexString(clusterId)
              + ", not "
              + toHexString(greeting.getClusterId()));
    }
    if (greeting.getTo() != memberId || greeting.getFrom() == memberId) {
      return refusal(
          Refusal.WRONG_RECIPIENT,
          "this is member " + toHexString(memberId) + ", not " + toHexString(greeting.getTo()));
    }
    if (removed.contains(greeting.getFrom())) {
      return refusal(
          Refusal.REMOVED,
          "member " + toHexString(greeting.getFrom()) + " was removed from the cluster");
    }
    int protocol = Math.min(greeting.getNewestProtocol(), NEWEST_PROTOCOL);
    if (protocol < Math.max(greeting.getOldestProtocol(), OLDEST_PROTOCOL)) {
      return refusal(
          Refusal.NO_COMMON_PROTOCOL,
          "member "
              + toHexString(greeting.getFrom())
              + " ("
              + greeting.getVersion()
              + ") supports peer protocol versions "
              + greeting.getOldestProtocol()
              + " to "
              + greeting.getNewestProtocol()
              + ", but this member ("
              + version
              + ") supports "
              + OLDEST_PROTOCOL
              + " to "
              + NEWEST_PROTOCOL);
    }
    return PeerWelcome.newBuilder().setProtocol(protocol).setVersion(version).build();
  }

  /**
   * Whether the other end of a connection has proven as much as a connection to one of a member's
   * URLs would demand of it.
   *
   * @param session null for a connection without TLS
   */
  boolean recognizes(@Nullable SSLSession session, List<URI> memberUrls) {
    if (!memberUrls.stream().allMatch(MemberUrl::isSecure)) {
      return true;
    }
    return session != null
        && (!tls.secure(new HttpClientOptions()).isVerifyHost()
            || memberUrls.stream().anyMatch(url -> Connector.isCertifiedFor(session, url)));
  }

  static PeerWelcome refusal(Refusal refusal, String text) {
    return PeerWelcome.newBuilder().setRefusal(refusal).setText(text).build();
  }
}
