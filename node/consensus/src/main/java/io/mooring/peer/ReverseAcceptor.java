package io.mooring.peer;

import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.GreetingResponse.Rejection;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.util.ReplicaIds;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a connection opened by a peer's {@link ReverseDialer} may carry this member's
 * messages. The connection's greeting must pass the usual checks and come from the peer's current
 * sender process. The TLS handshake must authenticate the peer as strongly as a connection to the
 * peer's URL would. Confined to the Raft event loop.
 */
final class ReverseAcceptor implements FrameChannel.Listener {

  private final PeerNetwork network;
  private final FrameChannel channel;
  private boolean decided;

  ReverseAcceptor(PeerNetwork network, FrameChannel channel) {
    this.network = network;
    this.channel = channel;
  }

  void start() {
    network.raftLoop().timer(network.config().connectTimeoutNs(), this::onUnreadableFrame);
    channel.open(this);
  }

  @Override
  public void onFrame(PeerFrame frame) {
    if (!frame.hasGreeting()) {
      onUnreadableFrame();
      return;
    }
    PeerGreeting greeting = frame.getGreeting();
    PeerLink link = network.link(greeting.getFrom());
    String reason = rejectionReason(greeting, link);
    if (reason != null) {
      reject("member " + network.name(greeting.getFrom()) + ": " + reason);
    } else if (link != null) {
      decided = true;
      link.openReverseStream(channel, greeting.getProcess());
    }
  }

  private @Nullable String rejectionReason(PeerGreeting greeting, @Nullable PeerLink link) {
    GreetingResponse welcome = network.checkGreeting(greeting);
    if (welcome.getRejection() != Rejection.NONE) {
      return welcome.getText();
    }
    if (link == null) {
      return "it has no peer URLs";
    }
    if (!network.sessions().isCurrent(greeting.getFrom(), greeting.getProcess())) {
      return "a different process is already connected as this member";
    }
    if (ReplicaIds.isReplica(greeting.getFrom())) {
      return null; // it has no URLs, and only the process that was accepted knows its nonce
    }
    return network.self().isAuthenticatedFor(channel.tlsSession(), link.urls())
        ? null
        : "it presented no certificate for a host in its peer URLs " + link.urls();
  }

  @Override
  public void onUnreadableFrame() {
    if (!decided) {
      reject("a process that sent no handshake");
    }
  }

  @Override
  public void onClosed(Throwable cause) {
    decided = true;
  }

  private void reject(String whoAndWhy) {
    decided = true;
    network.warnings().warn("rejected a reverse connection from " + whoAndWhy);
    channel.close();
  }
}
