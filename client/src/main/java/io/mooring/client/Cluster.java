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
 * The calls for members, alarms and backups. With users enabled, most need the role {@code root}.
 *
 * <p>A call that names an endpoint asks that member alone, and fails at once if it cannot connect.
 * Endpoints are written as for {@link ClientBuilder#endpoints(String...)}.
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

  /** Adds a voting member, which counts for the majority at once. A learner is safer. */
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

  /** Makes a learner vote. Fails with {@code REFUSED} until it has caught up. */
  public CompletableFuture<Void> promote(long memberId) {
    return transport.call(
        Call.ignoring(
            Rpc.MEMBER_PROMOTE, MemberPromoteRequest.newBuilder().setID(memberId).build()));
  }

  /** Replaces the peer URLs of a member. */
  public CompletableFuture<Void> updateMember(long memberId, List<String> peerUrls) {
    return transport.call(
        Call.ignoring(
            Rpc.MEMBER_UPDATE,
            MemberUpdateRequest.newBuilder().setID(memberId).addAllPeerURLs(peerUrls).build()));
  }

  /** Removes a member, which then stops. */
  public CompletableFuture<Void> removeMember(long memberId) {
    return transport.call(
        Call.ignoring(Rpc.MEMBER_REMOVE, MemberRemoveRequest.newBuilder().setID(memberId).build()));
  }

  /** Asks the leader, at its endpoint, to hand over to a member. Any other says {@code REFUSED}. */
  public CompletableFuture<Void> moveLeader(String leaderEndpoint, long toMemberId) {
    MoveLeaderRequest request = MoveLeaderRequest.newBuilder().setTargetID(toMemberId).build();
    return transport.call(Call.ignoring(Rpc.MOVE_LEADER, request).at(leaderEndpoint));
  }

  /** Returns the status of the member that the client is using. */
  public CompletableFuture<MemberStatus> status() {
    return transport.call(statusCall());
  }

  /** Returns the status of one member. */
  public CompletableFuture<MemberStatus> status(String endpoint) {
    return transport.call(statusCall().at(endpoint));
  }

  private static Call<?, ?, MemberStatus> statusCall() {
    return new Call<>(Rpc.STATUS, StatusRequest.getDefaultInstance(), MemberStatus::new);
  }

  /** Makes one member return unused space to its file system. That can take minutes. */
  public CompletableFuture<Void> defragment(String endpoint, Duration timeout) {
    return transport.call(
        Call.ignoring(Rpc.DEFRAGMENT, DefragmentRequest.getDefaultInstance())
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

  /** Clears an alarm. It returns if its cause remains. */
  public CompletableFuture<Void> disarm(Alarm alarm) {
    AlarmRequest request =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
            .setMemberID(alarm.memberId())
            .setAlarmValue(alarm.proto.getAlarmValue())
            .build();
    return transport.call(Call.ignoring(Rpc.ALARM, request));
  }

  /**
   * Downloads a backup of the whole store, as {@code etcdctl snapshot save} does. The file is
   * replaced only by a complete backup whose checksum is right, and only its owner may read it.
   * Cancelling the future stops the download.
   *
   * @param timeout for the whole download
   * @return the size in bytes; fails with {@link java.io.UncheckedIOException} if the file cannot
   *     be written
   */
  public CompletableFuture<Long> saveSnapshot(Path file, Duration timeout) {
    return SnapshotDownload.save(transport, file, timeout);
  }
}
