package io.mooring.service;

import com.google.protobuf.MessageLite;
import io.mooring.api.error.EtcdError;
import io.mooring.api.v3lockpb.LockRequest;
import io.mooring.api.v3lockpb.LockResponse;
import io.mooring.api.v3lockpb.UnlockRequest;
import io.mooring.api.v3lockpb.UnlockResponse;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.ReplyStream;
import io.mooring.service.local.KeyQueue;
import io.mooring.service.local.LocalClient;
import io.vertx.core.Future;

/**
 * etcd's Lock service. A lock is identified by name, and its owner is the oldest key in the {@link
 * KeyQueue} for that name. Each client event loop has its own instance.
 */
public final class LockService {

  private final LocalClient client;
  private final KeyQueue queue;
  private final Proposer proposer;

  public LockService(LocalClient client, KeyQueue queue, Proposer proposer) {
    this.client = client;
    this.queue = queue;
    this.proposer = proposer;
  }

  /** Serves Lock.Lock: responds once the caller owns the lock. */
  public void lock(CallContext context, LockRequest request, ReplyStream replies) {
    KeyQueue.Claim claim =
        new KeyQueue.Claim(request.getName(), request.getLease(), null, EtcdError.SESSION_EXPIRED);
    queue.enter(
        context,
        claim,
        replies,
        owned -> {
          MessageLite response = LockResponse.newBuilder().setKey(owned.key()).build();
          return proposer.reply(response, owned.ownedRevision());
        });
  }

  /** Serves Lock.Unlock: deletes the owner's key. Succeeds even if the key does not exist. */
  public Future<ReplyBuffer> unlock(CallContext context, UnlockRequest request) {
    return client
        .delete(context, request.getKey())
        .map(deleted ->
            proposer.reply(UnlockResponse.getDefaultInstance(), deleted.getHeader().getRevision()))
        .recover(cause -> Future.failedFuture(LocalClient.withoutCode(cause)));
  }
}
