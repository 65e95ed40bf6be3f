package io.mooring.client;

import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.DefragmentRequest;
import io.mooring.api.etcdserverpb.MemberAddRequest;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberRemoveRequest;
import io.mooring.api.etcdserverpb.MemberUpdateRequest;
import io.mooring.api.etcdserverpb.MoveLeaderRequest;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.SnapshotDownload;
import io.mooring.client.internal.Transport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Manages members, alarms and backups. With authentication enabled, most of these calls require the
 * {@code root} role.
 *
 * <p>A call that takes an endpoint contacts only that member, and fails immediately if it cannot
 * connect, or with {@code REFUSED} if the member is a learner and does not serve the call.
 * Endpoints have the same format as in {@link ClientBuilder#endpoints(String...)}.
 */
public final class Cluster {

  private final Transport transport;

  Cluster(Transport transport) {
    this.transport = transport;
  }

  /** Returns the members. */
  public CompletableFuture<List<Member>> members() {
    return transport.call(
        new Call<>(
            Rpc.MEMBER_LIST,
            MemberListRequest.newBuilder().setLinearizable(true).build(),
            list -> list.getMembersList().stream().map(Member::new).toList()));
  }

  /**
   * Adds a voting member, which counts toward the quorum immediately. Adding a learner is safer.
   */
  public CompletableFuture<Member> addMember(List<String> peerUrls) {
    return add(peerUrls, false);
  }

  /** Adds a member that does not vote until it is {@linkplain #promote promoted}. */
  public CompletableFuture<Member> addLearner(List<String> peerUrls) {
    return add(peerUrls, true);
  }

  private CompletableFuture<Member> add(List<String> peerUrls, boolean learner) {
    MemberAddRequest request =
        MemberAddRequest.newBuilder().addAllPeerURLs(peerUrls).setIsLearner(learner).build();
    return transport.call(
        new Call<>(Rpc.MEMBER_ADD, request, added -> new Member(added.getMember())));
  }

  /**
   * Promotes a learner to a voting member. Fails with {@code REFUSED} until the learner has caught
   * up.
   */
  public CompletableFuture<Void> promote(long memberId) {
    return transport.call(
        Call.withoutResult(
            Rpc.MEMBER_PROMOTE, MemberPromoteRequest.newBuilder().setID(memberId).build()));
  }

  /** Replaces the peer URLs of a member. */
  public CompletableFuture<Void> updateMember(long memberId, List<String> peerUrls) {
    return transport.call(
        Call.withoutResult(
            Rpc.MEMBER_UPDATE,
            MemberUpdateRequest.newBuilder().setID(memberId).addAllPeerURLs(peerUrls).build()));
  }

  /** Removes a member, which then stops. */
  public CompletableFuture<Void> removeMember(long memberId) {
    return transport.call(
        Call.withoutResult(
            Rpc.MEMBER_REMOVE, MemberRemoveRequest.newBuilder().setID(memberId).build()));
  }

  /**
   * Asks the leader, at the given endpoint, to transfer leadership to another member. Fails with
   * {@code REFUSED} if the member at that endpoint is not the leader.
   */
  public CompletableFuture<Void> moveLeader(String leaderEndpoint, long toMemberId) {
    MoveLeaderRequest request = MoveLeaderRequest.newBuilder().setTargetID(toMemberId).build();
    return transport.call(Call.withoutResult(Rpc.MOVE_LEADER, request).at(leaderEndpoint));
  }

  /** Returns the status of the member that the client is connected to. */
  public CompletableFuture<MemberStatus> status() {
    return transport.call(statusCall());
  }

  /** Returns the status of the member at an endpoint. */
  public CompletableFuture<MemberStatus> status(String endpoint) {
    return transport.call(statusCall().at(endpoint));
  }

  private static Call<?, ?, MemberStatus> statusCall() {
    return new Call<>(Rpc.STATUS, StatusRequest.getDefaultInstance(), MemberStatus::new);
  }

  /** Makes one member return unused space to the file system, which can take minutes. */
  public CompletableFuture<Void> defragment(String endpoint, Duration timeout) {
    return transport.call(
        Call.withoutResult(Rpc.DEFRAGMENT, DefragmentRequest.getDefaultInstance())
            .at(endpoint)
            .timeout(timeout));
  }

  /** Returns the active alarms. */
  public CompletableFuture<List<Alarm>> alarms() {
    return transport.call(
        new Call<>(
            Rpc.ALARM_LIST,
            AlarmRequest.getDefaultInstance(),
            active -> active.getAlarmsList().stream().map(Alarm::new).toList()));
  }

  /** Clears an alarm. The alarm is raised again if its cause persists. */
  public CompletableFuture<Void> disarm(Alarm alarm) {
    AlarmRequest request =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
            .setMemberID(alarm.memberId())
            .setAlarmValue(alarm.proto.getAlarmValue())
            .build();
    return transport.call(Call.withoutResult(Rpc.ALARM, request));
  }

  /**
   * Downloads a backup of the whole store, like {@code etcdctl snapshot save}. The file is replaced
   * only once the backup is complete and its checksum has been verified, and is readable only by
   * its owner. Canceling the future stops the download.
   *
   * @param timeout the time limit for the whole download
   * @return a future for the size in bytes, which fails with {@link java.io.UncheckedIOException}
   *     if the file cannot be written
   */
  public CompletableFuture<Long> saveSnapshot(Path file, Duration timeout) {
    return SnapshotDownload.save(transport, file, timeout);
  }
}
