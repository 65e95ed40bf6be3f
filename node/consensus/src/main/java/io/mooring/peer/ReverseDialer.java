package io.mooring.peer;

import io.mooring.api.internalpb.PeerFrame;
import io.mooring.base.MemberUrl;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.peer.PeerDialer.Target;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Opens a second connection to a peer that this member can reach but that doesn't connect back,
 * because this member has moved or is a read replica, or a firewall allows only one direction.
 * After one greeting the two swap roles, and the connection carries an ordinary stream:
 *
 * <pre>
 *   this member                        the peer
 *   GET /mooring/raft/reverse   ---->  101
 *   greeting                    ---->  {@link ReverseAcceptor}
 *   {@link PeerReceiver}        <----  greeting, messages and pings of its {@link OutgoingStream}
 * </pre>
 *
 * <p>An instance lives as long as the dialed stream to the peer. Confined to the Raft event loop.
 */
final class ReverseDialer {

  private final PeerNetwork network;
  private final long memberId;
  private final PeerClient client;
  private final Target target;

  /** Expires when the peer has had no stream to this member for long enough to log a warning. */
  private final LivenessTimer warningTimer;

  private @Nullable PeerReceiver receiver;
  private boolean connecting;
  private String failureReason = "see its server log for the reason";

  ReverseDialer(PeerNetwork network, long memberId, PeerClient client, Target target) {
    this.network = network;
    this.memberId = memberId;
    this.client = client;
    this.target = target;
    this.warningTimer =
        new LivenessTimer(network.config().linkTimeoutNs(), network.config().pingIntervalNs());
  }

  /**
   * Opens a reverse connection if the peer has no stream to this member. Call once per ping
   * interval.
   */
  void tick() {
    if (network.sessions().isReceivingFrom(memberId)) {
      warningTimer.reset();
      return;
    }
    List<URI> ownUrls = network.ownUrls();
    boolean requiresTls = !ownUrls.isEmpty() && ownUrls.stream().allMatch(MemberUrl::isSecure);
    if (requiresTls && !MemberUrl.isSecure(target.url())) {
      failureReason = "this member requires TLS, but " + target.url() + " does not use it";
    } else if (!connecting && (receiver == null || receiver.seemsDead())) {
      connect();
    }
    if (warningTimer.tick()) {
      network
          .warnings()
          .warn(
              "member %s cannot reach this member at %s: %s"
                  .formatted(network.name(memberId), ownUrls, failureReason));
    }
  }

  private void connect() {
    connecting = true;
    client
        .upgrade(target.url(), target.address(), FrameChannel.REVERSE_PATH)
        .compose(network::takeOver)
        .onComplete(done -> connecting = false)
        .onSuccess(this::startReceiving)
        .onFailure(cause ->
            failureReason = "the reverse connection failed: " + ConnectFailure.reason(cause));
  }

  private void startReceiving(FrameChannel channel) {
    receiver = new PeerReceiver(network, channel, memberId);
    receiver.start();
    channel.write(PeerFrame.newBuilder().setGreeting(network.self().greeting(memberId)).build());
  }
}
