package io.mooring.service;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.v3electionpb.CampaignRequest;
import io.mooring.api.v3electionpb.CampaignResponse;
import io.mooring.api.v3electionpb.LeaderKey;
import io.mooring.api.v3electionpb.LeaderRequest;
import io.mooring.api.v3electionpb.LeaderResponse;
import io.mooring.api.v3electionpb.ProclaimRequest;
import io.mooring.api.v3electionpb.ProclaimResponse;
import io.mooring.api.v3electionpb.ResignRequest;
import io.mooring.api.v3electionpb.ResignResponse;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.raft.Consensus;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.LeaderWatchdog;
import io.mooring.service.call.ReplyStream;
import io.mooring.service.call.StreamRetries;
import io.mooring.service.local.KeyQueue;
import io.mooring.service.local.LocalClient;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * etcd's Election service. An election's leader is the oldest key in the {@link KeyQueue} for its
 * name, and the value that the leader proclaims is that key's value. Each client event loop has its
 * own instance.
 */
public final class ElectionService {

  private final Consensus consensus;
  private final LocalClient client;
  private final KeyQueue queue;
  private final Proposer proposer;
  private final long leaderCheckIntervalNs;

  /**
   * Creates the service for one event loop.
   *
   * @param leaderCheckIntervalNs how often an Observe stream that requires a Raft leader checks for
   *     one; equal to the election timeout
   */
  public ElectionService(
      Consensus consensus,
      LocalClient client,
      KeyQueue queue,
      Proposer proposer,
      long leaderCheckIntervalNs) {
    this.consensus = consensus;
    this.client = client;
    this.queue = queue;
    this.proposer = proposer;
    this.leaderCheckIntervalNs = leaderCheckIntervalNs;
  }

  /** Serves Election.Campaign: responds once the caller is elected. */
  public void campaign(CallContext context, CampaignRequest request, ReplyStream replies) {
    KeyQueue.Claim claim =
        new KeyQueue.Claim(
            request.getName(),
            request.getLease(),
            request.getValue(),
            EtcdError.ELECTION_NOT_LEADER);
    queue.enter(
        context,
        claim,
        replies,
        owned -> {
          LeaderKey leader =
              LeaderKey.newBuilder()
                  .setName(request.getName())
                  .setKey(owned.key())
                  .setRev(owned.createRevision())
                  .setLease(owned.leaseId())
                  .build();
          return proposer.reply(
              CampaignResponse.newBuilder().setLeader(leader).build(), owned.enteredRevision());
        });
  }

  /** Serves Election.Proclaim: replaces the leader's value. */
  public Future<ReplyBuffer> proclaim(CallContext context, ProclaimRequest request) {
    if (!request.hasLeader()) {
      return Future.failedFuture(EtcdError.LEADER_KEY_MISSING.exception());
    }
    LeaderKey leader = request.getLeader();
    return client
        .leaseOrGrant(context, leader.getLease())
        .compose(leaseId -> {
          PutRequest.Builder put =
              PutRequest.newBuilder()
                  .setKey(leader.getKey())
                  .setValue(request.getValue())
                  .setLease(leaseId);
          return client.txn(
              context, ifStillLeader(leader, RequestOp.newBuilder().setRequestPut(put)));
        })
        .compose(response ->
            response.getSucceeded()
                ? Future.succeededFuture(
                    proposer.reply(
                        ProclaimResponse.getDefaultInstance(), response.getHeader().getRevision()))
                : Future.failedFuture(EtcdError.ELECTION_NOT_LEADER.exception()))
        .recover(cause -> Future.failedFuture(LocalClient.withoutCode(cause)));
  }

  /** Serves Election.Resign: gives up leadership, or does nothing if it is already lost. */
  public Future<ReplyBuffer> resign(CallContext context, ResignRequest request) {
    if (!request.hasLeader()) {
      return Future.failedFuture(EtcdError.LEADER_KEY_MISSING.exception());
    }
    LeaderKey leader = request.getLeader();
    DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder().setKey(leader.getKey());
    return client
        .txn(context, ifStillLeader(leader, RequestOp.newBuilder().setRequestDeleteRange(delete)))
        .map(response ->
            proposer.reply(ResignResponse.getDefaultInstance(), response.getHeader().getRevision()))
        .recover(cause -> Future.failedFuture(LocalClient.withoutCode(cause)));
  }

  private static TxnRequest ifStillLeader(LeaderKey leader, RequestOp.Builder operation) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(leader.getKey())
                .setTarget(Compare.CompareTarget.CREATE)
                .setCreateRevision(leader.getRev()))
        .addSuccess(operation)
        .build();
  }

  /** Serves Election.Leader: returns the leader's key and value. */
  public Future<ReplyBuffer> leader(CallContext context, LeaderRequest request) {
    return client
        .range(context, KeyQueue.oldest(request.getName()).build())
        .compose(found ->
            found.getKvsCount() > 0
                ? Future.succeededFuture(reply(found.getKvs(0), found.getHeader().getRevision()))
                : Future.failedFuture(EtcdError.ELECTION_NO_LEADER.exception()))
        .recover(cause -> Future.failedFuture(LocalClient.withoutCode(cause)));
  }

  private ReplyBuffer reply(KeyValue leader, long revision) {
    return proposer.reply(LeaderResponse.newBuilder().setKv(leader).build(), revision);
  }

  /**
   * Serves Election.Observe: sends the current leader, each value that it proclaims, and all later
   * leaders. As in etcd, the stream ends without an error if the caller lacks permission to read
   * the election.
   */
  public void observe(CallContext context, LeaderRequest request, ReplyStream replies) {
    LeaderWatchdog.begin(context, replies, consensus, leaderCheckIntervalNs);
    if (replies.isClosed()) {
      return;
    }
    client
        .open(context, KeyQueue.keysUnder(request.getName()))
        .onSuccess(session -> new Observer(context, session, request.getName(), replies).begin())
        .onFailure(cause -> endObserving(replies, cause));
  }

  /**
   * Ends an Observe stream. A transient failure must be reported, because clients do not reopen a
   * stream that ends without an error.
   */
  private static void endObserving(ReplyStream replies, Throwable cause) {
    if (cause instanceof EtcdException failure && StreamRetries.isTransient(failure.error())) {
      replies.fail(StreamRetries.retryable(failure.error()));
    } else {
      replies.end();
    }
  }

  /**
   * One Observe stream. It watches the leader's key until that key is deleted, and then reads the
   * next leader. While there is no leader, it watches the whole queue for the first key.
   *
   * <p>If the client reads too slowly, events stay in the store instead of being buffered. If
   * compaction removes them, the stream continues with the current leader.
   */
  private final class Observer implements LocalClient.WatchListener {

    private final CallContext call;
    private final LocalClient.Session session;
    private final ByteString name;
    private final ReplyStream replies;
    private LocalClient.@Nullable Watch watch;

    /** Whether {@link #watch} covers the whole queue, because there is no leader. */
    private boolean leaderless;

    /** The last key sent, and its revision. */
    private ByteString sentKey = ByteString.EMPTY;

    private long sentRevision;

    Observer(CallContext call, LocalClient.Session session, ByteString name, ReplyStream replies) {
      this.call = call;
      this.session = session;
      this.name = name;
      this.replies = replies;
    }

    void begin() {
      replies.onClose(this::stopWatching);
      replies.onDrain(this::onWritable);
      findLeader();
    }

    private void onWritable() {
      LocalClient.Watch current = watch;
      if (current != null) {
        current.onDrained();
      }
    }

    private void findLeader() {
      if (!replies.isClosed()) {
        client
            .range(session.context(), KeyQueue.oldest(name).build())
            .onSuccess(this::follow)
            .onFailure(cause -> {
              if (LocalClient.isTransient(cause)) {
                call.loop().timer(KeyQueue.RETRY_NS, this::findLeader);
              } else {
                endObserving(replies, cause);
              }
            });
      }
    }

    private void follow(RangeResponse found) {
      long revision = found.getHeader().getRevision();
      leaderless = found.getKvsCount() == 0;
      if (!leaderless) {
        send(found.getKvs(0), revision);
      }
      watch(leaderless ? KeyQueue.keysUnder(name) : keyOf(found.getKvs(0)), revision + 1);
    }

    private void watch(KeyRange keys, long fromRevision) {
      if (!replies.isClosed()) {
        watch = session.watch(keys, fromRevision, this);
      }
    }

    private void send(KeyValue leader, long revision) {
      // After a compaction, the current leader may be the one that was already sent.
      if (leader.getModRevision() != sentRevision || !leader.getKey().equals(sentKey)) {
        sentKey = leader.getKey();
        sentRevision = leader.getModRevision();
        replies.send(reply(leader, revision));
      }
    }

    @Override
    public boolean isFull() {
      return replies.isFull();
    }

    @Override
    public void onEvents(long revision, List<Event> events) {
      if (!session.mayRead()) {
        replies.end();
        return;
      }
      for (Event event : events) {
        KeyValue kv = event.getKv();
        if (event.getType() == Event.EventType.DELETE) {
          stopWatching();
          call.loop().execute(this::findLeader);
          return;
        }
        if (leaderless) {
          leaderless = false;
          stopWatching();
          send(kv, kv.getModRevision());
          call.loop().execute(() -> watch(keyOf(kv), kv.getModRevision() + 1));
          return;
        }
        send(kv, revision);
      }
    }

    @Override
    public void onEnd(String rejection) {
      watch = null;
      if (rejection.isEmpty()) {
        call.loop().execute(this::findLeader);
      } else {
        replies.end();
      }
    }

    private void stopWatching() {
      LocalClient.Watch ended = watch;
      watch = null;
      if (ended != null) {
        ended.close();
      }
    }
  }

  private static KeyRange keyOf(KeyValue leader) {
    return KeyRange.of(leader.getKey(), ByteString.EMPTY);
  }
}
