package io.mooring.peer;

import static java.lang.Long.toHexString;

import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.GreetingResponse.Rejection;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.ReplicaCredentials;
import io.mooring.base.MemberUrl;
import io.mooring.base.Version;
import io.mooring.net.dial.Connector;
import io.mooring.net.tls.TlsSupport;
import io.vertx.core.http.HttpClientOptions;
import java.net.URI;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The identity that this member presents to its peers, fixed for the life of the process.
 *
 * @param clusterId unsigned
 * @param memberId unsigned and nonzero
 * @param version the Mooring version, for log messages
 * @param processNonce a random nonzero number that distinguishes processes with the same member ID,
 *     such as one started on a copied data directory
 * @param peerUrls this member's peer URLs, which peers use until their member table lists this
 *     member
 * @param tls authenticates this member to its peers and verifies their certificates
 * @param replica what a read replica presents to the members; null for a member
 */
public record PeerIdentity(
    long clusterId,
    long memberId,
    String version,
    long processNonce,
    List<URI> peerUrls,
    TlsSupport tls,
    @Nullable ReplicaCredentials replica) {

  /** The oldest peer protocol version that this release supports: that of the previous release. */
  static final int OLDEST_PROTOCOL = 4;

  /** Each release raises this, so that a later one can tell it from its predecessor. */
  static final int NEWEST_PROTOCOL = 5;

  public PeerIdentity {
    peerUrls = List.copyOf(peerUrls);
  }

  /** Creates the greeting that opens each stream to another member. */
  PeerGreeting greeting(long to) {
    PeerGreeting.Builder greeting = PeerGreeting.newBuilder();
    peerUrls.forEach(url -> greeting.addPeerUrls(url.toString()));
    if (replica != null) {
      greeting.setReplica(replica);
    }
    return greeting
        .setClusterId(clusterId)
        .setFrom(memberId)
        .setTo(to)
        .setOldestProtocol(OLDEST_PROTOCOL)
        .setNewestProtocol(NEWEST_PROTOCOL)
        .setVersion(version)
        .setProcess(processNonce)
        .build();
  }

  /**
   * Validates a peer's greeting.
   *
   * @param removed the members that were removed from the cluster
   * @return the response; the stream must be closed unless it contains {@link Rejection#NONE}
   */
  GreetingResponse checkGreeting(PeerGreeting greeting, Set<Long> removed) {
    if (greeting.getClusterId() != clusterId) {
      return rejection(
          Rejection.WRONG_CLUSTER,
          "cluster ID mismatch: this is "
              + toHexString(clusterId)
              + ", not "
              + toHexString(greeting.getClusterId()));
    }
    if (greeting.getTo() != memberId || greeting.getFrom() == memberId) {
      return rejection(
          Rejection.WRONG_RECIPIENT,
          "this is member " + toHexString(memberId) + ", not " + toHexString(greeting.getTo()));
    }
    if (removed.contains(greeting.getFrom())) {
      return rejection(
          Rejection.REMOVED,
          "member " + toHexString(greeting.getFrom()) + " was removed from the cluster");
    }
    int protocol = Math.min(greeting.getNewestProtocol(), NEWEST_PROTOCOL);
    if (protocol < Math.max(greeting.getOldestProtocol(), OLDEST_PROTOCOL)) {
      return rejection(Rejection.NO_COMMON_PROTOCOL, describeMismatch(greeting));
    }
    return GreetingResponse.newBuilder().setProtocol(protocol).setVersion(version).build();
  }

  /** Both members log this text. */
  private String describeMismatch(PeerGreeting greeting) {
    String advice =
        greeting.getNewestProtocol() < OLDEST_PROTOCOL
            ? "first upgrade all members to Mooring " + Version.OLDEST_PEER
            : "upgrade one release at a time";
    return ("the releases are too far apart for a rolling upgrade; %s. Member %s (%s) supports peer"
            + " protocol versions %s to %s, and member %s (%s) supports %s to %s; see"
            + " docs/operate/upgrades.md")
        .formatted(
            advice,
            toHexString(greeting.getFrom()),
            greeting.getVersion(),
            greeting.getOldestProtocol(),
            greeting.getNewestProtocol(),
            toHexString(memberId),
            version,
            OLDEST_PROTOCOL,
            NEWEST_PROTOCOL);
  }

  /**
   * Returns whether the peer on a connection is authenticated as strongly as an outgoing connection
   * to one of the member's URLs would require.
   *
   * @param session null for a plaintext connection
   */
  boolean isAuthenticatedFor(@Nullable SSLSession session, List<URI> memberUrls) {
    if (!memberUrls.stream().allMatch(MemberUrl::isSecure)) {
      return true;
    }
    return session != null
        && (!tls.enableTls(new HttpClientOptions()).isVerifyHost()
            || memberUrls.stream().anyMatch(url -> Connector.hasCertificateFor(session, url)));
  }

  static GreetingResponse rejection(Rejection rejection, String text) {
    return GreetingResponse.newBuilder().setRejection(rejection).setText(text).build();
  }
}
