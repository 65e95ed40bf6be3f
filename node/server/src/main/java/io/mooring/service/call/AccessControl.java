package io.mooring.service.call;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.auth.Tokens;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.lease.Lease;
import io.mooring.raft.Consensus;
import io.mooring.read.LeaseReader;
import io.vertx.core.Future;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The way to the state of this member for everything that a client asks. A service states what a
 * request reads, and gets a view only if the caller may read that. Writes are authorized when they
 * are applied; here their callers are only authenticated.
 *
 * <p>While authentication is off, none of this costs more than one comparison. One for each client
 * loop.
 */
public final class AccessControl {

  private static final Future<Caller> ANONYMOUS = Future.succeededFuture(Caller.ANONYMOUS);

  private final Consensus consensus;
  private final Tokens tokens;
  private final LeaseReader leases;
  private final RenewalCache renewals;

  /**
   * Creates the access control of a client loop.
   *
   * @param leases finds the keys that are attached to leases
   * @param renewals shared by all loops
   */
  public AccessControl(
      Consensus consensus, Tokens tokens, LeaseReader leases, RenewalCache renewals) {
    this.consensus = consensus;
    this.tokens = tokens;
    this.leases = leases;
    this.renewals = renewals;
  }

  /**
   * Returns this member's newest view, in which other members may already be ahead.
   *
   * @param access what the request reads; called only while authentication is on
   * @return fails when the caller may not read that
   */
  public Future<View> local(CallContext context, Supplier<Access> access) {
    return authorize(context, consensus.view(), access);
  }

  /**
   * Returns a view that contains every write acknowledged before this call.
   *
   * @param access as for {@link #local}
   * @return fails when there is no such view in time, or when the caller may not read it
   */
  public Future<View> linearizable(CallContext context, Supplier<Access> access) {
    return consensus
        .linearizable(context.loop(), context.deadlineNs())
        .compose(view -> authorize(context, view, access));
  }

  /**
   * Checks what a request reads in a view that it has got before, such as the keys that a lease has
   * there.
   *
   * @param access as for {@link #local}
   * @return the view; fails when the caller may not read that
   */
  public Future<View> authorize(CallContext context, View view, Supplier<Access> access) {
    return view.auth().enabled()
        ? callerWith(context, view, access.get()).map(caller -> view)
        : Future.succeededFuture(view);
  }

  /**
   * Authenticates the user of a call, and checks what the request reads.
   *
   * @return the user; fails when the call has none, or when the user may not read that
   */
  public Future<Caller> callerWith(CallContext context, View view, Access access) {
    return authenticate(context).compose(caller -> require(view, caller, access));
  }

  /**
   * Checks that the user of a call may write all keys of a lease, which a renewal requires. Reads
   * the keys from storage only if they or the permissions have changed since the last renewal.
   *
   * @return the view that was checked; fails if the user may not renew the lease
   */
  public Future<View> renewing(CallContext context, long leaseId) {
    View view = consensus.view();
    return view.auth().enabled()
        ? authenticate(context).compose(caller -> requireRenewal(view, caller, leaseId)).map(view)
        : Future.succeededFuture(view);
  }

  private Future<Caller> requireRenewal(View view, Caller caller, long leaseId) {
    Lease lease = view.leases().get(leaseId);
    Object permissions = Authorizer.permissionsToken(view.auth(), caller);
    if (lease == null || permissions == null) {
      return require(view, caller, Access.writingKeysOf(leaseId));
    }
    return renewals.contains(lease, permissions)
        ? Future.succeededFuture(caller)
        : require(view, caller, Access.writingKeysOf(leaseId))
            .onSuccess(allowed -> renewals.add(lease, permissions, consensus.view().leases()));
  }

  private Future<Caller> require(View view, Caller caller, Access access) {
    return check(view, caller, access)
        .compose(
            refusal ->
                refusal == null
                    ? Future.succeededFuture(caller)
                    : Future.failedFuture(refusal.exception()));
  }

  private Future<@Nullable WireError> check(View view, Caller caller, Access access) {
    int leaseCount = access.leasesRead().size() + access.leasesWritten().size();
    if (leaseCount == 0 || Authorizer.isRoot(view.auth(), caller)) {
      return Future.succeededFuture(Authorizer.check(view.auth(), caller, access));
    }
    Function<Authorizer.LeaseKeys, @Nullable WireError> check =
        keys -> Authorizer.check(view.auth(), caller, access, keys);
    return leaseCount == 1 ? leases.withKeys(view, check) : leases.withManyKeys(view, check);
  }

  /** Whether requests need a user at the moment. */
  public boolean enabled() {
    return consensus.view().auth().enabled();
  }

  /**
   * Finds the user of a call. Completes at once, unless its token or password is new here.
   *
   * @return {@link Caller#ANONYMOUS} without credentials, or while authentication is off; fails if
   *     the token or the password is not valid
   */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  public Future<Caller> authenticate(CallContext context) {
    View view = consensus.view();
    AuthTable auth = view.auth();
    Credentials credentials = context.credentials();
    if (!auth.enabled() || credentials == Credentials.NONE) {
      return ANONYMOUS;
    }
    Future<Caller> verified = verify(context, view);
    Origin origin = context.origin();
    // The member's own requests for a call have other credentials, such as those of root.
    return origin == null || origin.credentials() != credentials
        ? verified
        : verified.onSuccess(caller -> origin.authenticated(caller.user()));
  }

  private Future<Caller> verify(CallContext context, View view) {
    AuthTable auth = view.auth();
    Credentials credentials = context.credentials();
    if (credentials.caller() != null) {
      return Future.succeededFuture(credentials.caller());
    }
    String token = credentials.token();
    if (token != null) {
      Caller caller = tokens.verify(token, view);
      return caller != null
          ? Future.succeededFuture(caller)
          : tokens
              .verifyNew(context.loop(), context.deadlineNs(), token, view)
              .compose(AccessControl::valid);
    }
    if (credentials.password() != null) {
      return credentials.password().check(context.loop(), context.deadlineNs());
    }
    String name = credentials.certificateName();
    return name == null ? ANONYMOUS : Future.succeededFuture(new Caller(name, auth.revision()));
  }

  private static Future<Caller> valid(@Nullable Caller caller) {
    return caller == null
        ? Future.failedFuture(EtcdError.INVALID_TOKEN.exception())
        : Future.succeededFuture(caller);
  }
}
