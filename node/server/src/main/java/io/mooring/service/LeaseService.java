package io.mooring.service;

import com.google.protobuf.MessageLite;
import io.mooring.admission.Admission;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.lease.Renewals;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.lease.Lease;
import io.mooring.raft.Consensus;
import io.mooring.read.LeaseReader;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.LeaderWatchdog;
import io.mooring.service.call.ReplyStream;
import io.mooring.service.call.RequestHandler;
import io.mooring.service.leader.RenewalForwarder;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * etcd's Lease service. Grants and revocations are replicated like any other write. Renewals and
 * TTL queries go to the leader ({@link RenewalForwarder}), because only the leader tracks lease
 * deadlines. The exception is a registration that the leader has delegated to this process.
 *
 * <p>Each client event loop has its own instance, confined to that loop.
 */
public final class LeaseService {

  /** The size charged against the quota for a lease. */
  private static final long LEASE_BYTES = 64;

  /** Maximum number of outstanding requests on one keep-alive stream. */
  private static final int MAX_WAITING_RENEWALS = 1024;

  private final Consensus consensus;
  private final AccessControl access;
  private final Proposer proposer;
  private final Admission admission;
  private final RenewalForwarder forwarder;
  private final LeaseReader reader;
  private final GrantPolicy grants;

  /**
   * The server's policy for new leases.
   *
   * @param minTtlSeconds shorter TTLs are raised to this minimum
   * @param ids generates IDs for grants that do not specify one; each event loop has a different
   *     sequence
   */
  public record GrantPolicy(long minTtlSeconds, Random ids) {}

  public LeaseService(
      Consensus consensus,
      AccessControl access,
      Proposer proposer,
      Admission admission,
      RenewalForwarder forwarder,
      LeaseReader reader,
      GrantPolicy grants) {
    this.consensus = consensus;
    this.access = access;
    this.proposer = proposer;
    this.admission = admission;
    this.forwarder = forwarder;
    this.reader = reader;
    this.grants = grants;
  }

  /**
   * Returns etcd's minimum TTL: 1.5 election timeouts, computed in whole heartbeat intervals and
   * then rounded up to whole seconds.
   */
  public static long minTtlSeconds(long heartbeatMs, long electionTimeoutMs) {
    long electionTicks = electionTimeoutMs / heartbeatMs;
    return (electionTicks * 3 / 2 * heartbeatMs + 999) / 1000;
  }

  /** Serves Lease.LeaseGrant. */
  public Future<ReplyBuffer> grant(CallContext context, LeaseGrantRequest request) {
    WireError rejection = admission.checkSpace(context.loop(), LEASE_BYTES, context.priority());
    if (rejection != null) {
      return Future.failedFuture(rejection.exception());
    }
    LeaseGrantRequest.Builder grant =
        request.toBuilder().setTTL(Math.max(request.getTTL(), grants.minTtlSeconds()));
    if (request.getID() != 0) {
      return propose(context, grant);
    }
    return propose(context, grant.setID(unusedId()))
        .recover(cause ->
            // Another grant may have taken the same ID before this one was applied.
            EtcdException.is(cause, EtcdError.LEASE_EXISTS)
                ? propose(context, grant.setID(unusedId()))
                : Future.failedFuture(cause));
  }

  private Future<ReplyBuffer> propose(CallContext context, LeaseGrantRequest.Builder grant) {
    return proposer.propose(context, Command.newBuilder().setLeaseGrant(grant));
  }

  private long unusedId() {
    long id;
    do {
      id = grants.ids().nextLong() & Long.MAX_VALUE;
    } while (id == 0 || consensus.view().leases().contains(id));
    return id;
  }

  /** Serves Lease.LeaseRevoke. */
  public Future<ReplyBuffer> revoke(CallContext context, LeaseRevokeRequest request) {
    return proposer.propose(context, Command.newBuilder().setLeaseRevoke(request));
  }

  /**
   * Revokes a lease that the member granted on a caller's behalf, unless keys are attached to it.
   */
  Future<Void> revokeIfEmpty(CallContext context, long leaseId) {
    LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(leaseId).build();
    return reader
        .withKeysUnbatched(consensus.view(), keys -> keys.allMatch(leaseId, anyKey -> false))
        .compose(empty ->
            empty
                ? proposer.submit(context, Command.newBuilder().setLeaseRevoke(request)).mapEmpty()
                : Future.succeededFuture());
  }

  /** Serves Lease.LeaseTimeToLive. */
  public Future<ReplyBuffer> timeToLive(CallContext context, LeaseTimeToLiveRequest request) {
    return access
        .authorizeLocal(context, () -> Access.need(Access.Privilege.USER))
        .compose(view -> forwarder.remainingNs(context.deadlineNs(), request.getID()))
        .compose(remainingNs ->
            viewWithLease(context)
                .compose(view -> timeToLive(context, request, remainingNs, view)));
  }

  /**
   * Returns a view that contains the lease if it exists. A follower catches up first, because it
   * may not yet have applied the grant that the leader knows about.
   */
  private Future<View> viewWithLease(CallContext context) {
    return forwarder.isLeader()
        ? Future.succeededFuture(consensus.view())
        : consensus.linearizable(context.loop(), context.deadlineNs());
  }

  private Future<ReplyBuffer> timeToLive(
      CallContext context, LeaseTimeToLiveRequest request, long remainingNs, View view) {
    long id = request.getID();
    Lease lease = view.leases().get(id);
    LeaseTimeToLiveResponse.Builder response = LeaseTimeToLiveResponse.newBuilder().setID(id);
    if (lease == null || remainingNs == Renewals.UNKNOWN) {
      return reply(response.setTTL(-1).build(), view);
    }
    response.setTTL(TimeUnit.NANOSECONDS.toSeconds(remainingNs)).setGrantedTTL(lease.ttlSeconds());
    if (!request.getKeys()) {
      return reply(response.build(), view);
    }
    return access
        .authorize(context, view, () -> Access.readingKeysOf(List.of(id)))
        .compose(allowed ->
            reader.appendKeys(
                view, id, proposer.beginReply(context, response.build(), view.revision())));
  }

  private Future<ReplyBuffer> reply(MessageLite response, View view) {
    return Future.succeededFuture(proposer.reply(response, view.revision()));
  }

  /**
   * Serves Lease.LeaseLeases from this member's state. The leader lists the leases in order of
   * expiry.
   */
  public Future<ReplyBuffer> leases(CallContext context, LeaseLeasesRequest request) {
    return access.currentView(context).compose(view -> leases(context, view));
  }

  private Future<ReplyBuffer> leases(CallContext context, View view) {
    ReplyBuffer reply =
        proposer.beginReply(context, LeaseLeasesResponse.getDefaultInstance(), view.revision());
    if (!LeaseReader.reserveIds(view, reply)) {
      reply.close();
      return Future.failedFuture(ReplyBuffer.TOO_MANY_REPLY_BYTES.exception());
    }
    return access
        .authorize(context, view, () -> Access.readingKeysOf(view.leases().ids()))
        .compose(allowed -> forwarder.localRemainingTimes())
        .compose(remaining -> reader.appendIds(view, remaining, reply))
        .onFailure(cause -> reply.close());
  }

  /** Serves Lease.LeaseKeepAlive. */
  public RequestHandler<LeaseKeepAliveRequest> keepAlive(CallContext context, ReplyStream replies) {
    return new KeepAliveStream(context, replies);
  }

  private Future<Long> renew(long leaseId) {
    long ttlSeconds = forwarder.tryRenewLocally(leaseId);
    return ttlSeconds > 0 ? Future.succeededFuture(ttlSeconds) : forwarder.renew(leaseId);
  }

  /** One keep-alive stream. Responses are sent in request order. */
  private final class KeepAliveStream implements RequestHandler<LeaseKeepAliveRequest> {

    private final CallContext context;
    private final ReplyStream replies;
    private final ArrayDeque<Renewal> waiting = new ArrayDeque<>();
    private boolean paused;
    private boolean halfClosed;

    KeepAliveStream(CallContext context, ReplyStream replies) {
      this.context = context;
      this.replies = replies;
      replies.onDrain(this::pauseOrResume);
      LeaderWatchdog.beginForRenewals(context, replies, consensus, forwarder.electionTimeoutNs());
    }

    @Override
    public void onRequest(LeaseKeepAliveRequest request) {
      Renewal renewal = new Renewal(request.getID(), consensus.view().revision());
      waiting.add(renewal);
      access
          .authorizeRenewal(context, request.getID())
          .compose(view -> renew(request.getID()))
          .onSuccess(ttlSeconds -> {
            renewal.ttlSeconds = ttlSeconds;
            renewal.completed = true;
            sendCompleted();
          })
          .onFailure(replies::fail);
      pauseOrResume();
    }

    @Override
    public void onHalfClose() {
      halfClosed = true;
      sendCompleted();
    }

    private void sendCompleted() {
      while (!waiting.isEmpty() && waiting.peek().completed) {
        Renewal first = waiting.remove();
        LeaseKeepAliveResponse response =
            LeaseKeepAliveResponse.newBuilder().setID(first.id).setTTL(first.ttlSeconds).build();
        replies.send(proposer.reply(response, first.revision));
      }
      if (halfClosed && waiting.isEmpty()) {
        replies.end();
      } else {
        pauseOrResume();
      }
    }

    /** Stops reading from a client that has too many outstanding requests or unread responses. */
    private void pauseOrResume() {
      boolean full = waiting.size() >= MAX_WAITING_RENEWALS || replies.isFull();
      if (full != paused && !replies.isClosed()) {
        paused = full;
        if (full) {
          replies.pauseRequests();
        } else {
          replies.resumeRequests();
        }
      }
    }
  }

  /** A renewal that is waiting for its own result, or for the responses to earlier requests. */
  private static final class Renewal {
    private final long id;
    private final long revision;
    private boolean completed;
    private long ttlSeconds;

    Renewal(long id, long revision) {
      this.id = id;
      this.revision = revision;
    }
  }
}
