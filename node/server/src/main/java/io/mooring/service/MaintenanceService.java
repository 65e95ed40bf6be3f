package io.mooring.service;

import io.mooring.admission.StoreCapacity;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.DefragmentRequest;
import io.mooring.api.etcdserverpb.DefragmentResponse;
import io.mooring.api.etcdserverpb.DowngradeInfo;
import io.mooring.api.etcdserverpb.DowngradeRequest;
import io.mooring.api.etcdserverpb.DowngradeResponse;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.HashRequest;
import io.mooring.api.etcdserverpb.HashResponse;
import io.mooring.api.etcdserverpb.MoveLeaderRequest;
import io.mooring.api.etcdserverpb.MoveLeaderResponse;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.audit.AuditChanges;
import io.mooring.audit.Auditor;
import io.mooring.backup.KvHash;
import io.mooring.backup.OutgoingBackup;
import io.mooring.backup.StoreScans;
import io.mooring.base.MemberInfo;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.cluster.AlarmTable;
import io.mooring.raft.Consensus;
import io.mooring.raft.Leadership;
import io.mooring.raft.RaftStatus;
import io.mooring.read.ReplyBuffer;
import io.mooring.read.StoreStats;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.ReplyStream;
import io.mooring.service.leader.LeaderRouter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * etcd's Maintenance service: status, alarms, hashes, backups and leadership transfer. Each client
 * event loop has its own instance.
 */
public final class MaintenanceService {

  /** The version formats that etcd accepts: {@code 3.6}, {@code 3.6.1} or {@code 3.6.1-rc.1}. */
  private static final Pattern VERSION = Pattern.compile("\\d+\\.\\d+(\\.\\d+([-+].*)?)?");

  private final Consensus consensus;
  private final AccessControl access;
  private final Proposer proposer;
  private final MemberInfo member;
  private final StoreCapacity capacity;
  private final Leadership leadership;
  private final StoreScans scans;
  private final LongSupplier unixSeconds;
  private final BooleanSupplier diverged;
  private final @Nullable Auditor auditor;

  /** Actions that interrupt the backups, hashes and defragmentations in progress. */
  private final Set<Runnable> interruptActions = new HashSet<>();

  private boolean stopped;

  /** Creates the service for one event loop. Only {@code scans} is shared by all loops. */
  public MaintenanceService(
      Consensus consensus,
      AccessControl access,
      Proposer proposer,
      MemberInfo member,
      StoreCapacity capacity,
      Leadership leadership,
      StoreScans scans,
      LongSupplier unixSeconds,
      BooleanSupplier diverged,
      @Nullable Auditor auditor) {
    this.consensus = consensus;
    this.access = access;
    this.proposer = proposer;
    this.member = member;
    this.capacity = capacity;
    this.leadership = leadership;
    this.scans = scans;
    this.unixSeconds = unixSeconds;
    this.diverged = diverged;
    this.auditor = auditor;
  }

  /** Serves Maintenance.Status from this member's own state. */
  public Future<ReplyBuffer> status(CallContext context, StatusRequest request) {
    return access
        .authorizeLocal(context, () -> Access.need(Access.Privilege.USER))
        .map(this::status);
  }

  private ReplyBuffer status(View view) {
    RaftStatus raft = consensus.status();
    StoreStats store = StoreStats.of(view);
    StatusResponse.Builder response =
        StatusResponse.newBuilder()
            .setVersion(member.etcdVersion())
            .setDbSize(store.allocatedBytes())
            .setDbSizeInUse(store.inUseBytes())
            .setDbSizeQuota(capacity.limitBytes(view))
            .setLeader(raft.leaderId())
            .setRaftIndex(raft.commitIndex())
            .setRaftAppliedIndex(raft.appliedIndex())
            .setRaftTerm(raft.term())
            .setIsLearner(view.members().isLearner(member.memberId()))
            .setStorageVersion(member.clusterVersion())
            .setDowngradeInfo(DowngradeInfo.getDefaultInstance());
    if (raft.leaderId() == 0) {
      response.addErrors(EtcdError.NO_LEADER.text());
    }
    for (AlarmMember alarm : view.alarms().list(AlarmType.NONE)) {
      response.addErrors(formatAlarm(alarm));
    }
    if (diverged.getAsBoolean()) {
      response.addErrors(
          "this member has an unresolved state hash mismatch; see docs/reference/damage.md");
    }
    return proposer.reply(response.build(), view.revision());
  }

  /** Serves Maintenance.Alarm. As in etcd, even a request to list alarms is replicated. */
  public Future<ReplyBuffer> alarm(CallContext context, AlarmRequest request) {
    return proposer.propose(context, Command.newBuilder().setAlarm(request));
  }

  /**
   * Serves Maintenance.Defragment for this member's own store. As in etcd, the response has no
   * header.
   */
  public Future<ReplyBuffer> defragment(CallContext context, DefragmentRequest request) {
    return access
        .authorizeLocal(context, () -> Access.need(Access.Privilege.ROOT))
        .compose(view -> runUntilShutdown(() -> scans.defragment(context.loop(), view)))
        .map(done -> ReplyBuffer.of(DefragmentResponse.getDefaultInstance()));
  }

  /**
   * Serves Maintenance.HashKV from this member's own state.
   *
   * @param canceled whether the call has ended, which cancels the work
   */
  public Future<ReplyBuffer> hashKv(
      CallContext context, HashKVRequest request, BooleanSupplier canceled) {
    return access
        .authorizeLocal(context, () -> Access.need(Access.Privilege.ROOT))
        .compose(allowed -> access.currentView(context))
        .compose(view ->
            runUntilShutdown(
                    () -> scans.hashKv(context.loop(), view, request.getRevision(), canceled))
                .map(hash -> proposer.reply(toResponse(hash), view.revision())));
  }

  /**
   * Serves Maintenance.Hash from this member's own state. The parameters are as for {@link
   * #hashKv}.
   */
  public Future<ReplyBuffer> hash(
      CallContext context, HashRequest request, BooleanSupplier canceled) {
    return access
        .authorizeLocal(context, () -> Access.need(Access.Privilege.ROOT))
        .compose(allowed -> access.currentView(context))
        .compose(view ->
            runUntilShutdown(() ->
                    scans.databaseHash(context.loop(), view, member.clusterVersion(), canceled))
                .map(hash ->
                    proposer.reply(
                        HashResponse.newBuilder().setHash(hash).build(), view.revision())));
  }

  /** Fails the calls whose duration depends on the store's size, so they don't delay a shutdown. */
  public void stop() {
    stopped = true;
    List.copyOf(interruptActions).forEach(Runnable::run);
  }

  private <T> Future<T> runUntilShutdown(Supplier<Future<T>> work) {
    if (stopped) {
      return Future.failedFuture(EtcdError.STOPPED.exception());
    }
    Promise<T> result = Promise.promise();
    Runnable interrupt = () -> result.tryFail(EtcdError.STOPPED.exception());
    work.get().onComplete(result::tryComplete, result::tryFail);
    interruptActions.add(interrupt);
    return result.future().andThen(done -> interruptActions.remove(interrupt));
  }

  private static HashKVResponse toResponse(KvHash hash) {
    return HashKVResponse.newBuilder()
        .setHash(hash.hash())
        .setCompactRevision(hash.compactRevision())
        .setHashRevision(hash.revision())
        .build();
  }

  /**
   * Serves Maintenance.Snapshot with a file that etcd can open. As in etcd, the messages have no
   * header. Unlike in etcd, the file contains every write acknowledged before the call, provided
   * that ReadIndex completes in time. Otherwise it contains this member's own state, because a
   * backup is needed most when the cluster has lost its quorum.
   */
  public void snapshot(CallContext context, SnapshotRequest request, ReplyStream replies) {
    long startUnixSeconds = unixSeconds.getAsLong();
    authorizeBackup(context)
        .compose(permitted -> runUntilShutdown(() -> access.catchUp(context)))
        .onFailure(replies::fail)
        .onSuccess(upToDate ->
            sendBackup(
                context,
                replies,
                () -> {
                  if (upToDate) {
                    scans.meter().recordBackup(startUnixSeconds);
                  }
                }));
  }

  /**
   * Checks permission for a backup. The download is audited when it starts, because even a partial
   * download reveals data.
   */
  private Future<View> authorizeBackup(CallContext context) {
    Supplier<Future<View>> check =
        () -> access.authorizeLocal(context, () -> Access.need(Access.Privilege.ROOT));
    return auditor == null
        ? check.get()
        : auditor.runAdminCall(context, AuditChanges.ofBackup(), check);
  }

  private void sendBackup(CallContext context, ReplyStream replies, Runnable onSent) {
    Runnable interrupt =
        () -> {
          if (replies.isFull()) {
            replies.reset(); // The status would be queued behind the unread data.
          } else {
            replies.fail(EtcdError.STOPPED);
          }
        };
    interruptActions.add(interrupt);
    replies.onClose(() -> interruptActions.remove(interrupt));
    scans
        .startBackup(context.loop(), consensus.view(), member.clusterVersion(), replies::isClosed)
        .onFailure(replies::fail)
        .onSuccess(outgoingBackup -> {
          replies.onClose(() -> {
            interruptActions.remove(interrupt);
            outgoingBackup.close();
          });
          outgoingBackup.onTooSlow(() -> replies.fail(OutgoingBackup.TOO_SLOW));
          sendNext(outgoingBackup, replies, onSent);
        });
  }

  /** Reads and sends one batch at a time, and pauses while the client is not keeping up. */
  private void sendNext(OutgoingBackup outgoingBackup, ReplyStream replies, Runnable onSent) {
    if (replies.isClosed()) {
      return;
    }
    if (replies.isFull()) {
      replies.onDrain(() -> {
        replies.onDrain(() -> {});
        sendNext(outgoingBackup, replies, onSent);
      });
      return;
    }
    outgoingBackup
        .next()
        .onFailure(replies::fail)
        .onSuccess(batch -> {
          if (!batch.last()) {
            // Read ahead while this batch is being sent.
            sendNext(outgoingBackup, replies, onSent);
          }
          batch.messages().forEach(message -> replies.send(ReplyBuffer.of(message)));
          if (batch.last()) {
            onSent.run();
            replies.end();
          }
        });
  }

  /**
   * Serves Maintenance.Downgrade. Members of an older version could not join the cluster, so every
   * target version is rejected with etcd's error for an invalid target, and there is never a
   * downgrade to cancel.
   */
  public Future<ReplyBuffer> downgrade(CallContext context, DowngradeRequest request) {
    return access
        .authorizeLocal(context, () -> Access.need(Access.Privilege.ROOT))
        .compose(view -> {
          WireError rejection =
              switch (request.getAction()) {
                case CANCEL -> null;
                case VALIDATE, ENABLE ->
                    VERSION.matcher(request.getVersion()).matches()
                        ? EtcdError.BAD_DOWNGRADE_TARGET
                        : EtcdError.BAD_DOWNGRADE_FORMAT;
                case UNRECOGNIZED -> EtcdError.UNKNOWN_METHOD;
              };
          if (rejection != null) {
            return Future.failedFuture(rejection.exception());
          }
          String minor = member.clusterVersion().replaceFirst("\\.\\d+$", "");
          return Future.succeededFuture(
              proposer.reply(
                  DowngradeResponse.newBuilder().setVersion(minor).build(), view.revision()));
        });
  }

  /**
   * Serves Maintenance.MoveLeader on the leader, which transfers leadership to another voting
   * member.
   */
  public Future<ReplyBuffer> moveLeader(CallContext context, MoveLeaderRequest request) {
    return access
        .authorizeLocal(context, () -> Access.need(Access.Privilege.ROOT))
        .compose(view -> moveLeader(context, view, request.getTargetID()));
  }

  private Future<ReplyBuffer> moveLeader(CallContext context, View view, long target) {
    if (!LeaderRouter.isLeader(consensus, member.memberId())) {
      return Future.failedFuture(EtcdError.NOT_LEADER.exception());
    }
    if (view.members().get(target) == null || view.members().isLearner(target)) {
      return Future.failedFuture(EtcdError.BAD_TRANSFEREE.exception());
    }
    Future<Void> moved =
        target == member.memberId()
            ? Future.succeededFuture()
            : leadership.transfer(context.loop(), target, context.deadlineNs());
    return moved.map(done -> ReplyBuffer.of(MoveLeaderResponse.getDefaultInstance()));
  }

  /** Formats an alarm like Go's text format of protobuf, as etcd does. */
  private static String formatAlarm(AlarmMember alarm) {
    StringBuilder out = new StringBuilder();
    if (alarm.getMemberID() != 0) {
      out.append("memberID:").append(Long.toUnsignedString(alarm.getMemberID())).append(' ');
    }
    return out.append("alarm:").append(AlarmTable.typeName(alarm)).toString();
  }
}
