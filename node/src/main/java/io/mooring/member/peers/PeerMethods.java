package io.mooring.member.peers;

import com.google.protobuf.StringValue;
import io.mooring.api.internalpb.CompareAnswer;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.api.internalpb.LeaderAnswer;
import io.mooring.api.internalpb.LeaderAsk;
import io.mooring.api.internalpb.PasswordsAnswer;
import io.mooring.api.internalpb.PasswordsRequest;
import io.mooring.api.internalpb.PeerWelcome;
import io.mooring.api.internalpb.RepairAnswer;
import io.mooring.api.internalpb.RepairRequest;
import io.mooring.peer.PeerMethod;
import io.mooring.peer.PeerMethod.Access;
import java.util.List;

/** The RPCs that members call on each other. {@code peer.proto} describes each one. */
public final class PeerMethods {

  static final PeerMethod<LeaderAsk, LeaderAnswer> ASK =
      PeerMethod.of(
              "Ask",
              Access.MEMBER,
              LeaderAsk.getDefaultInstance(),
              LeaderAnswer.getDefaultInstance())
          .withGreetingField(
              LeaderAsk::getGreeting, (q, g) -> q.toBuilder().setGreeting(g).build());

  public static final PeerMethod<StringValue, StringValue> INQUIRE =
      PeerMethod.of(
          "Inquire",
          Access.MEMBER,
          StringValue.getDefaultInstance(),
          StringValue.getDefaultInstance());

  public static final PeerMethod<CompareRequest, CompareAnswer> COMPARE =
      PeerMethod.of(
              "Compare",
              Access.SAME_HISTORY,
              CompareRequest.getDefaultInstance(),
              CompareAnswer.getDefaultInstance())
          .withGreetingField(
              CompareRequest::getGreeting, (q, g) -> q.toBuilder().setGreeting(g).build());

  /**
   * The response includes the reason for any rejection, because a corrupt member has no Raft stream
   * from which to learn that reason.
   */
  public static final PeerMethod<RepairRequest, RepairAnswer> REPAIR =
      PeerMethod.of(
              "Repair",
              Access.SAME_HISTORY,
              RepairRequest.getDefaultInstance(),
              RepairAnswer.getDefaultInstance())
          .withGreetingField(
              RepairRequest::getGreeting, (q, g) -> q.toBuilder().setGreeting(g).build())
          .withRejection(
              welcome ->
                  RepairAnswer.newBuilder()
                      .setObstacle(welcome.getText())
                      .setRemoved(welcome.getRefusal() == PeerWelcome.Refusal.REMOVED)
                      .build());

  /** Requires mutual TLS: anyone who could forge the response could choose any user's password. */
  static final PeerMethod<PasswordsRequest, PasswordsAnswer> PASSWORDS =
      PeerMethod.of(
              "Passwords",
              Access.MUTUAL_TLS,
              PasswordsRequest.getDefaultInstance(),
              PasswordsAnswer.getDefaultInstance())
          .withGreetingField(
              PasswordsRequest::getGreeting, (q, g) -> q.toBuilder().setGreeting(g).build());

  /** The methods served by a member that has data. */
  static final List<PeerMethod<?, ?>> ALL =
      List.of(PeerMethod.DESCRIBE, PeerMethod.JOIN, ASK, INQUIRE, COMPARE, REPAIR, PASSWORDS);

  private PeerMethods() {}
}
