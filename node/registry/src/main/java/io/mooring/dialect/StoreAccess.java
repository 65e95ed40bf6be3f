package io.mooring.dialect;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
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
import io.mooring.service.call.CallContext;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.call.KeyText;
import io.mooring.service.local.LocalClient;
import io.vertx.core.Future;
import java.util.function.Supplier;

/**
 * Access to keys and leases, for an API that stores more than instances. Confined to a client event
 * loop.
 */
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

  /** Returns the requester for background work, which may read and write all keys. */
  public Requester root() {
    return Requester.member(loop);
  }

  /**
   * Returns {@link #root} with the requester's deadline, for accessing the API's internal keys on a
   * user's behalf. The caller must check the requester's own permission first.
   */
  public Requester asRoot(Requester requester) {
    return root().withDeadlineOf(requester);
  }

  /** Fails unless the requester may read the keys. */
  public Future<?> requireRead(Requester requester, Keys keys) {
    return access.authorizeLocal(requester.context(), () -> Access.reading(keys.range()));
  }

  /** See {@link AccessControl#isLeader}. */
  public boolean isLeader() {
    return access.isLeader();
  }

  /** Returns whether the requester may read the keys. Fails if it cannot be authenticated. */
  public Future<Boolean> mayRead(Requester requester, Keys keys) {
    return requireRead(requester.tentative(), keys)
        .map(true)
        .recover(cause ->
            EtcdException.is(cause, EtcdError.PERMISSION_DENIED)
                ? Future.succeededFuture(false)
                : Future.failedFuture(cause));
  }

  /**
   * Fails unless the requester may write the keys. With authentication enabled, this needs a
   * leader.
   */
  public Future<?> requireWrite(Requester requester, Keys keys) {
    if (!access.isAuthEnabled()) {
      return Future.succeededFuture();
    }
    // Linearizable, so that a lagging member does not honor a revoked permission.
    return access.authorizeLinearizable(requester.context(), () -> Access.writing(keys.range()));
  }

  /** Like {@link #requireWrite}, but permission for any one of the keys is enough. */
  public Future<?> requireWriteOfAny(Requester requester, Keys keys) {
    if (!access.isAuthEnabled()) {
      return Future.succeededFuture();
    }
    Supplier<Access> anyUser = () -> Access.need(Access.Privilege.USER);
    return (requester.isCaughtUp()
            ? access.authorizeLocal(requester.context(), anyUser)
            : access.authorizeLinearizable(requester.context(), anyUser))
        .onSuccess(view -> requester.markCaughtUp())
        .compose(view -> access.authenticate(requester.context()))
        .map(caller -> Authorizer.mayWriteAny(consensus.view().auth(), caller, keys.range()))
        .compose(allowed ->
            allowed
                ? Future.succeededFuture()
                : deny(
                    requester,
                    "write any key in " + KeyText.describe(keys.range()),
                    EtcdError.PERMISSION_DENIED));
  }

  /**
   * Logs a request that an API's own rule denies, and fails with the error.
   *
   * @param action see {@link AccessControl#logDenial(CallContext, String, String)}
   */
  public <T> Future<T> deny(Requester requester, String action, WireError error) {
    return access
        .authenticate(requester.context())
        .onSuccess(caller -> access.logDenial(requester.context(), caller.user(), action))
        .transform(logged -> Future.failedFuture(error.exception()));
  }

  /**
   * Returns whether the requester has the root role. Everyone does while authentication is
   * disabled.
   */
  public Future<Boolean> isRoot(Requester requester) {
    return access
        .authorize(
            requester.context().tentative(),
            consensus.view(),
            () -> Access.need(Access.Privilege.ROOT))
        .map(true)
        .otherwise(false);
  }

  /**
   * Returns the requester's user name. While authentication is disabled, this is the name sent with
   * the password, or empty if there is none. Anything that the requester creates then still belongs
   * to it after authentication is enabled.
   */
  public Future<String> user(Requester requester) {
    CredentialCache.Password password = requester.context().credentials().password();
    return access
        .authorizeLocal(requester.context(), () -> Access.need(Access.Privilege.USER))
        .compose(view -> access.authenticate(requester.context()))
        .map(caller -> password == null ? caller.user() : password.user());
  }

  /** Revokes a lease. Errors are ignored, because the lease will expire anyway. */
  public Future<Void> revokeQuietly(Requester requester, long leaseId) {
    return leases
        .revoke(requester.context(), LeaseRevokeRequest.newBuilder().setID(leaseId).build())
        .onSuccess(ReplyBuffer::close)
        .<Void>mapEmpty()
        .otherwiseEmpty();
  }

  /**
   * Watches keys that the requester may read, starting at {@code fromRevision}, which must be
   * positive.
   */
  public Future<KeyWatch> watch(
      Requester requester, Keys keys, long fromRevision, KeyWatch.Listener listener) {
    return KeyWatch.open(client, requester, keys, fromRevision, listener);
  }
}
