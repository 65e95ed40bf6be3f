package io.mooring.service;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.MemberAddRequest;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.api.etcdserverpb.MemberListResponse;
import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.etcdserverpb.MemberRemoveRequest;
import io.mooring.api.etcdserverpb.MemberUpdateRequest;
import io.mooring.api.internalpb.AddMember;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.PromoteMember;
import io.mooring.api.internalpb.RemoveMember;
import io.mooring.api.internalpb.UpdateMember;
import io.mooring.base.Check;
import io.mooring.base.MemberUrl;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.leader.LeaderRouter;
import io.vertx.core.Future;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * etcd's Cluster service. Each client event loop has its own instance.
 *
 * <p>A membership change is checked twice. Before proposing it, this member uses its own
 * connections to check that enough members are up ({@link ReconfigCheck}). When it is applied,
 * every member checks it against the replicated state, and they all reach the same result.
 */
public final class ClusterService {

  private final AccessControl access;
  private final Proposer proposer;
  private final ReconfigCheck reconfigCheck;
  private final LeaderRouter leaderRouter;
  private final ServiceStats stats;
  private final LongSupplier unixSeconds;

  /**
   * Creates the service for one event loop.
   *
   * @param unixSeconds the wall clock, from which new member IDs are derived
   */
  public ClusterService(
      AccessControl access,
      Proposer proposer,
      ReconfigCheck reconfigCheck,
      LeaderRouter leaderRouter,
      ServiceStats stats,
      LongSupplier unixSeconds) {
    this.access = access;
    this.proposer = proposer;
    this.reconfigCheck = reconfigCheck;
    this.leaderRouter = leaderRouter;
    this.stats = stats;
    this.unixSeconds = unixSeconds;
  }

  /** Serves Cluster.MemberList. Members are sorted by unsigned ID. */
  public Future<ReplyBuffer> memberList(CallContext context, MemberListRequest request) {
    Supplier<Access> anyUser = () -> Access.need(Access.Privilege.USER);
    return (request.getLinearizable()
            ? access.authorizeLinearizable(context, anyUser)
            : access.authorizeLocal(context, anyUser))
        .map(view ->
            // etcd leaves the revision unset in membership responses.
            proposer.reply(
                MemberListResponse.newBuilder().addAllMembers(view.members().list()).build(), 0));
  }

  /** Serves Cluster.MemberAdd, for a voting member or a learner. */
  public Future<ReplyBuffer> memberAdd(CallContext context, MemberAddRequest request) {
    List<String> peerUrls = normalizedPeerUrls(request.getPeerURLsList());
    if (peerUrls.isEmpty()) {
      return Future.failedFuture(EtcdError.BAD_MEMBER_URLS.exception());
    }
    return authorizeRoot(context)
        .compose(view -> {
          WireError rejection = reconfigCheck.checkAdd(view.members(), request.getIsLearner());
          if (rejection != null) {
            return Future.failedFuture(rejection.exception());
          }
          AddMember add =
              AddMember.newBuilder()
                  .setId(unusedId(view, peerUrls))
                  .addAllPeerUrls(peerUrls)
                  .setLearner(request.getIsLearner())
                  .setMaxLearners(reconfigCheck.maxLearners())
                  .build();
          return propose(context, Command.newBuilder().setAddMember(add));
        });
  }

  /**
   * Derives a member ID from the peer URLs and the current time, as etcd does. A member that is
   * added again within the same second would get its old ID, which is permanently rejected, so it
   * gets the ID for a later second instead.
   */
  private long unusedId(View view, List<String> peerUrls) {
    long second = unixSeconds.getAsLong();
    long id = MemberIds.member(peerUrls, Long.toString(second));
    while (view.members().wasRemoved(id)) {
      id = MemberIds.member(peerUrls, Long.toString(++second));
    }
    return id;
  }

  /**
   * Validates and sorts a new member's peer URLs. This is stricter than etcd, which also accepts
   * URLs that no member can connect to: an empty host or port, a port above 65535, or an
   * unsupported scheme. A voting member added with such a URL could never start, and a
   * single-member cluster would permanently lose its quorum.
   *
   * @return the sorted URLs, or an empty list if there are none or any is invalid
   */
  private static List<String> normalizedPeerUrls(List<String> urls) {
    List<String> normalized = new ArrayList<>();
    for (String text : urls) {
      String url = normalizedPeerUrl(text.strip());
      if (url == null) {
        return List.of();
      }
      normalized.add(url);
    }
    Collections.sort(normalized);
    return List.copyOf(normalized);
  }

  /** Returns the URL with its scheme in lowercase, as etcd does, or null if it is invalid. */
  private static @Nullable String normalizedPeerUrl(String text) {
    URI url;
    try {
      url = new URI(text);
    } catch (URISyntaxException e) {
      return null;
    }
    if (url.getScheme() == null) {
      return null;
    }
    String normalized =
        url.getScheme().toLowerCase(Locale.ROOT) + text.substring(text.indexOf(':'));
    return MemberUrl.isReachable(URI.create(normalized)) ? normalized : null;
  }

  /** Serves Cluster.MemberRemove. */
  public Future<ReplyBuffer> memberRemove(CallContext context, MemberRemoveRequest request) {
    return authorizeRoot(context)
        .compose(view -> {
          WireError rejection = reconfigCheck.checkRemove(view.members(), request.getID());
          if (rejection == null && request.getID() == 0) {
            // Other unknown IDs are rejected when the command is applied, but consensus accepts
            // only IDs that a member could have.
            rejection = EtcdError.MEMBER_NOT_FOUND;
          }
          if (rejection != null) {
            return Future.failedFuture(rejection.exception());
          }
          RemoveMember remove = RemoveMember.newBuilder().setId(request.getID()).build();
          return propose(context, Command.newBuilder().setRemoveMember(remove));
        });
  }

  /** Serves Cluster.MemberUpdate. As in etcd, any text is accepted as a peer URL. */
  public Future<ReplyBuffer> memberUpdate(CallContext context, MemberUpdateRequest request) {
    UpdateMember update =
        UpdateMember.newBuilder()
            .setId(request.getID())
            .addAllPeerUrls(request.getPeerURLsList())
            .build();
    return propose(context, Command.newBuilder().setUpdateMember(update));
  }

  /**
   * Serves Cluster.MemberPromote through the leader, because only the leader knows a learner's
   * progress.
   */
  public Future<ReplyBuffer> memberPromote(CallContext context, MemberPromoteRequest request) {
    return access
        .authenticate(context)
        .compose(caller ->
            leaderRouter.call(
                context.loop(),
                context.deadlineNs(),
                () -> promoteLocally(context, request),
                (leader, leaderId, timeoutNs) ->
                    context.isAbandoned() // Canceled while waiting for a leader.
                        ? Future.failedFuture(EtcdError.REQUEST_CANCELED.exception())
                        : leader.promote(context.loop(), leaderId, caller, request, timeoutNs)))
        .map(response -> proposer.reply(response, 0));
  }

  /** Promotes a learner on the leader, for a local or forwarded request. */
  public Future<MemberPromoteResponse> promoteLocally(
      CallContext context, MemberPromoteRequest request) {
    return authorizeRoot(context)
        .compose(view -> promoteAsLeader(context, view, request.getID()))
        .onComplete(done -> stats.recordPromotion(done.succeeded() ? null : done.cause()));
  }

  private Future<MemberPromoteResponse> promoteAsLeader(
      CallContext context, View view, long learnerId) {
    WireError rejection =
        leaderRouter.isLeader()
            ? reconfigCheck.checkPromote(view.members(), learnerId)
            : EtcdError.NOT_LEADER;
    if (rejection != null) {
      return Future.failedFuture(rejection.exception());
    }
    PromoteMember promote = PromoteMember.newBuilder().setId(learnerId).build();
    return proposer
        .submit(context, Command.newBuilder().setPromoteMember(promote))
        .map(outcome -> (MemberPromoteResponse) Check.present(outcome.response(), "no response"));
  }

  private Future<View> authorizeRoot(CallContext context) {
    return access.authorizeLocal(context, () -> Access.need(Access.Privilege.ROOT));
  }

  private Future<ReplyBuffer> propose(CallContext context, Command.Builder command) {
    return proposer
        .submit(context, command)
        .map(outcome ->
            proposer.reply(Check.present(outcome.response(), "the outcome has no response"), 0));
  }
}
