package io.mooring.member.peers;

import com.google.protobuf.StringValue;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.api.internalpb.CompareResponse;
import io.mooring.api.internalpb.ForwardedRequest;
import io.mooring.api.internalpb.ForwardedResponse;
import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.PasswordsRequest;
import io.mooring.api.internalpb.PasswordsResponse;
import io.mooring.api.internalpb.RepairRequest;
import io.mooring.api.internalpb.RepairResponse;
import io.mooring.peer.PeerMethod;
import io.mooring.peer.PeerMethod.Access;
import java.util.List;

/** The RPCs that members call on each other. {@code peer.proto} describes each one. */
public final class PeerMethods {

  static final PeerMethod<ForwardedRequest, ForwardedResponse> ASK =
      PeerMethod.of(
              "Ask",
              Access.MEMBER,
              ForwardedRequest.getDefaultInstance(),
              ForwardedResponse.getDefaultInstance())
          .withGreetingField(
              ForwardedRequest::getGreeting, (q, g) -> q.toBuilder().setGreeting(g).build());

  public static final PeerMethod<StringValue, StringValue> INQUIRE =
      PeerMethod.of(
          "Inquire",
          Access.MEMBER,
          StringValue.getDefaultInstance(),
          StringValue.getDefaultInstance());

  public static final PeerMethod<CompareRequest, CompareResponse> COMPARE =
      PeerMethod.of(
              "Compare",
              Access.SAME_HISTORY,
              CompareRequest.getDefaultInstance(),
              CompareResponse.getDefaultInstance())
          .withGreetingField(
              CompareRequest::getGreeting, (q, g) -> q.toBuilder().setGreeting(g).build());

  /**
   * The response includes the reason for any rejection, because a corrupt member has no Raft stream
   * from which to learn that reason.
   */
  public static final PeerMethod<RepairRequest, RepairResponse> REPAIR =
      PeerMethod.of(
              "Repair",
              Access.SAME_HISTORY,
              RepairRequest.getDefaultInstance(),
              RepairResponse.getDefaultInstance())
          .withGreetingField(
              RepairRequest::getGreeting, (q, g) -> q.toBuilder().setGreeting(g).build())
          .withRejection(welcome ->
              RepairResponse.newBuilder()
                  .setFailureReason(welcome.getText())
                  .setRemoved(welcome.getRejection() == GreetingResponse.Rejection.REMOVED)
                  .build());

  /** Requires mutual TLS: anyone who could forge the response could choose any user's password. */
  static final PeerMethod<PasswordsRequest, PasswordsResponse> PASSWORDS =
      PeerMethod.of(
              "Passwords",
              Access.MUTUAL_TLS,
              PasswordsRequest.getDefaultInstance(),
              PasswordsResponse.getDefaultInstance())
          .withGreetingField(
              PasswordsRequest::getGreeting, (q, g) -> q.toBuilder().setGreeting(g).build());

  /** The methods served by a member that has data. */
  static final List<PeerMethod<?, ?>> ALL =
      List.of(PeerMethod.DESCRIBE, PeerMethod.JOIN, ASK, INQUIRE, COMPARE, REPAIR, PASSWORDS);

  private PeerMethods() {}
}
