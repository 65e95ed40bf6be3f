package io.mooring.dialect;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.catalogue.store.KeyWatch;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.Transactions;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Authorizer;
import io.mooring.raft.Consensus;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.LeaseService;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.PasswordLogins;
import io.mooring.service.local.LocalClient;
import io.vertx.core.Future;
import java.util.function.Supplier;

/** Keys and leases, for a protocol that has more than instances. Confined to a client loop. */
public final class StoreAccess {

  private final Loop loop;
  private final Consensus consensus;
  private final AccessControl access;
  private final LocalClient client;
  private final Transactions transactions;
  private final LeaseService leases;

  public StoreAccess(
      Loop loop,
      Consensus consensus,
      AccessControl access,
      LocalClient client,
      LeaseService leases) {
    this.loop = loop;
    this.consensus = consensus;
    this.access = access;
    this.client = client;
    this.transactions = new Transactions(client);
    this.leases = leases;
  }

  public Transactions transactions() {
    return transactions;
  }

  /** Returns the requester of work that no request causes. It may read and write all keys. */
  public Requester root() {
    return Requester.member(loop);
  }

  /**
   * Returns {@link #root} with the deadline of a requester, for the keys that a protocol keeps
   * beside those of its users. The dialect checks the requester's own permission first.
   */
  public Requester asRoot(Requester requester) {
    return root().withDeadlineOf(requester);
  }

  /** Fails unless the requester may read some keys. */
  public Future<?> requireRead(Requester requester, Keys keys) {
    return access.local(requester.context(), () -> Access.reading(keys.range()));
  }

  /** Fails unless the requester may write some keys. With users it needs a leader. */
  public Future<?> requireWrite(Requester requester, Keys keys) {
    if (!access.enabled()) {
      return Future.succeededFuture();
    }
    // A member that lags must not go by a permission that has been revoked.
    return access.linearizable(requester.context(), () -> Access.writing(keys.range()));
  }

  /** Like {@link #requireWrite}, but the permission for one of the keys is enough. */
  public Future<?> requireWriteOfAny(Requester requester, Keys keys) {
    if (!access.enabled()) {
      return Future.succeededFuture();
    }
    Supplier<Access> anyUser = () -> Access.need(Access.Need.USER);
    return (requester.isCaughtUp()
            ? access.local(requester.context(), anyUser)
            : access.linearizable(requester.context(), anyUser))
        .onSuccess(view -> requester.markCaughtUp())
        .compose(view -> access.authenticate(requester.context()))
        .map(caller -> Authorizer.mayWriteAny(consensus.view().auth(), caller, keys.range()))
        .compose(
            allowed ->
                allowed
                    ? Future.succeededFuture()
                    : Future.failedFuture(EtcdError.PERMISSION_DENIED.exception()));
  }

  /** Returns whether the requester has the role root, as all have while users are off. */
  public Future<Boolean> isRoot(Requester requester) {
    return access
        .local(requester.context(), () -> Access.need(Access.Need.ROOT))
        .map(true)
        .otherwise(false);
  }

  /**
   * Returns the name of the requester's user. While users are off, that is the name which comes
   * with its password, or else empty. So what it begins then is still its own afterwards.
   */
  public Future<String> user(Requester requester) {
    PasswordLogins.Password password = requester.context().credentials().password();
    return access
        .local(requester.context(), () -> Access.need(Access.Need.USER))
        .compose(view -> access.authenticate(requester.context()))
        .map(caller -> password == null ? caller.user() : password.user());
  }

  /** Revokes a lease. It never fails: the lease would expire anyway. */
  public Future<Void> release(Requester requester, long leaseId) {
    return leases
        .revoke(requester.context(), LeaseRevokeRequest.newBuilder().setID(leaseId).build())
        .onSuccess(ReplyBuffer::close)
        .<Void>mapEmpty()
        .otherwiseEmpty();
  }

  /** Watches keys that the requester may read, from a revision above 0. */
  public Future<KeyWatch> watch(
      Requester requester, Keys keys, long fromRevision, KeyWatch.Listener listener) {
    return KeyWatch.open(client, requester, keys, fromRevision, listener);
  }
}
