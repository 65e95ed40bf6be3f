package io.mooring.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.GreetingResponse.Rejection;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.base.Version;

/**
 * Rejects members older than {@link Version#OLDEST_PEER} before any Raft message is sent in either
 * direction.
 *
 * <p>That release and all earlier ones announce protocol version 1, and several share a version
 * string. That release differs from the earlier ones only in supporting requests on the Raft
 * stream.
 */
final class ReleaseCheck {

  /** The protocol version that both supported and unsupported releases announce. */
  static final int AMBIGUOUS_PROTOCOL = 1;

  /** Both members log this text. */
  static final GreetingResponse TOO_OLD =
      PeerIdentity.rejection(
          Rejection.NO_COMMON_PROTOCOL,
          "the releases are too far apart for a rolling upgrade; first upgrade all members to"
              + " Mooring "
              + Version.OLDEST_PEER
              + " (see docs/operate/upgrades.md)");

  /**
   * The first frame sent to a peer that announces {@link #AMBIGUOUS_PROTOCOL}. It contains two
   * bodies, a rejection followed by an empty response, and protobuf keeps the last one that the
   * reader knows. A supported release therefore reads a response that matches no request, and
   * ignores it. An older release reads the rejection, logs its text and closes the stream.
   */
  static final PeerFrame REJECTION_IF_TOO_OLD =
      PeerFrame.newBuilder()
          .setGreetingResponse(TOO_OLD)
          .setUnknownFields( // serialized after the known fields
              UnknownFieldSet.newBuilder()
                  .addField(
                      PeerFrame.RESPONSE_FIELD_NUMBER,
                      UnknownFieldSet.Field.newBuilder()
                          .addLengthDelimited(ByteString.EMPTY)
                          .build())
                  .build())
          .build();

  private ReleaseCheck() {}

  /** Returns whether the peer that accepted this member's greeting is too old. */
  static boolean isTooOld(GreetingResponse welcome) {
    return !welcome.getAcceptsRequests();
  }
}
