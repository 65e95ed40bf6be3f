package io.mooring.service.call;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.auth.Tokens;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.mvcc.CredentialMask;
import io.mooring.raft.Consensus;
import io.mooring.raft.RaftStatus;
import io.mooring.read.LeaseReader;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The single path by which client requests read this member's state. A service declares what a
 * request reads, and gets a view only if the caller has permission. Writes are only authenticated
 * here, and are authorized when they are applied.
 *
 * <p>With authentication disabled, the cost is a single comparison. Each client event loop has its
 * own instance.
 */
public final class AccessControl {

  private static final Future<Caller> ANONYMOUS = Future.succeededFuture(Caller.ANONYMOUS);

  /** How long {@link #catchUp} waits for ReadIndex. */
  private static final long CATCH_UP_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(3);

  private final Consensus consensus;
  private final long memberId;
  private final Tokens tokens;
  private final LeaseReader leases;
  private final RenewalCache renewals;
  private final DenialLog denials;

  /**
   * Creates the access control for one client event loop.
   *
   * @param leases finds the keys attached to leases
   * @param renewals shared by all event loops
   * @param denials shared by all event loops
   */
  public AccessControl(
      Consensus consensus,
      long memberId,
      Tokens tokens,
      LeaseReader leases,
      RenewalCache renewals,
      DenialLog denials) {
    this.memberId = memberId;
    this.consensus = consensus;
    this.tokens = tokens;
    this.leases = leases;
    this.renewals = renewals;
    this.denials = denials;
  }

  /**
   * Returns this member's latest view, which may be behind other members.
   *
   * @param access what the request reads; called only if authentication is enabled
   * @return the view; fails if the caller lacks permission
   */
  public Future<View> authorizeLocal(CallContext context, Supplier<Access> access) {
    View view = consensus.view();
    return view.auth().enabled()
        ? authorizeLatest(context, access.get(), (latest, caller) -> latest)
        : Future.succeededFuture(view);
  }

  /** Checks an access, and again if the leader denies it while it may be missing a grant. */
  private <T> Future<T> authorizeLatest(
      CallContext context, Access access, BiFunction<View, Caller, T> result) {
    Function<CallContext, Future<T>> check =
        call -> {
          View view = consensus.view();
          return authenticateAndAuthorize(call, view, access).map(it -> result.apply(view, it));
        };
    if (!isLeaderWithUnappliedEntries()) {
      return check.apply(context);
    }
    return check
        .apply(context.tentative())
        .recover(cause ->
            EtcdException.is(cause, EtcdError.PERMISSION_DENIED)
                ? catchUp(context).compose(upToDate -> check.apply(context))
                : Future.failedFuture(cause));
  }

  /**
   * Returns this member's latest view, for a request that has no consistency option. A follower can
   * acknowledge a write before the leader applies it (R34), but etcd's clients expect the leader to
   * be current. A leader with writes in progress therefore {@linkplain #catchUp catches up} first.
   */
  public Future<View> currentView(CallContext context) {
    return isLeaderWithUnappliedEntries()
        ? catchUp(context).map(upToDate -> consensus.view())
        : Future.succeededFuture(consensus.view());
  }

  /** Returns whether this member believes that it is the leader. */
  public boolean isLeader() {
    return consensus.status().leaderId() == memberId;
  }

  private boolean isLeaderWithUnappliedEntries() {
    RaftStatus status = consensus.status();
    return status.leaderId() == memberId && status.lastIndex() > status.appliedIndex();
  }

  /**
   * Waits briefly for a linearizable read (ReadIndex), and returns whether this member has every
   * acknowledged write. Never fails.
   */
  public Future<Boolean> catchUp(CallContext context) {
    if (consensus.status().leaderId() == 0) {
      return Future.succeededFuture(false);
    }
    long nowNs = context.loop().nowNs();
    long waitNs = CATCH_UP_TIMEOUT_NS;
    if (context.deadlineNs() != CallContext.NO_DEADLINE) {
      // Leave most of the time for the request itself.
      waitNs = Math.min(waitNs, (context.deadlineNs() - nowNs) / 4);
    }
    return consensus.linearizable(context.loop(), nowNs + waitNs).map(true).otherwise(false);
  }

  /**
   * Returns a view that contains every write acknowledged before this call.
   *
   * @param access as for {@link #authorizeLocal}
   * @return the view; fails if it is not available in time, or if the caller lacks permission
   */
  public Future<View> authorizeLinearizable(CallContext context, Supplier<Access> access) {
    return consensus
        .linearizable(context.loop(), context.deadlineNs())
        .compose(view -> authorize(context, view, access));
  }

  /**
   * Authorizes a read from a view that the request already has, for example a read of a lease's
   * keys.
   *
   * @param access as for {@link #authorizeLocal}
   * @return the view; fails if the caller lacks permission
   */
  public Future<View> authorize(CallContext context, View view, Supplier<Access> access) {
    return view.auth().enabled()
        ? authenticateAndAuthorize(context, view, access.get()).map(caller -> view)
        : Future.succeededFuture(view);
  }

  /**
   * Authenticates a call, and authorizes what the request reads.
   *
   * @return the user; fails if the call is unauthenticated, or if the user lacks permission
   */
  public Future<Caller> authenticateAndAuthorize(CallContext context, View view, Access access) {
    return authenticate(context).compose(caller -> require(context, view, caller, access));
  }

  /** Like the other overload, against this member's latest view. */
  public Future<Caller> authenticateAndAuthorize(CallContext context, Access access) {
    return authorizeLatest(context, access, (latest, caller) -> caller);
  }

  /**
   * Checks that the call's user may write all of a lease's keys, which a renewal requires. Reads
   * the keys from storage only if they or the permissions have changed since the last renewal.
   *
   * @return the view that was checked; fails if the user may not renew the lease
   */
  public Future<View> authorizeRenewal(CallContext context, long leaseId) {
    View view = consensus.view();
    return view.auth().enabled()
        ? authenticate(context)
            .compose(caller -> requireRenewal(context, view, caller, leaseId))
            .map(view)
        : Future.succeededFuture(view);
  }

  private Future<Caller> requireRenewal(
      CallContext context, View view, Caller caller, long leaseId) {
    Lease lease = view.leases().get(leaseId);
    Object permissions = Authorizer.permissionsToken(view.auth(), caller);
    if (lease == null || permissions == null) {
      return require(context, view, caller, Access.writingKeysOf(leaseId));
    }
    return renewals.contains(lease, permissions)
        ? Future.succeededFuture(caller)
        : require(context, view, caller, Access.writingKeysOf(leaseId))
            .onSuccess(allowed -> renewals.add(lease, permissions, consensus.view().leases()));
  }

  private Future<Caller> require(CallContext context, View view, Caller caller, Access access) {
    return check(view, caller, access)
        .compose(rejection -> {
          if (rejection == EtcdError.PERMISSION_DENIED) {
            logDenial(context, caller.user(), access);
          }
          return rejection == null
              ? Future.succeededFuture(caller)
              : Future.failedFuture(rejection.exception());
        });
  }

  /** Logs the part of a denied access that the user lacks permission for. */
  public void logDenial(CallContext context, String user, Access access) {
    if (denials.hasRoom(context.loop().nowNs(), user)) {
      logDenial(context, user, DenialLog.deniedAction(consensus.view().auth(), user, access));
    }
  }

  /**
   * Logs a denied client request, at a limited rate. The checks in this class call it themselves.
   *
   * @param action completes "the user may not"; any client text in it must be {@linkplain KeyText
   *     quoted}
   */
  public void logDenial(CallContext context, String user, String action) {
    CallOrigin origin = context.origin();
    if (origin != null && !context.isTentative()) {
      denials.record(context.loop().nowNs(), origin, user, action);
    }
  }

  private Future<@Nullable WireError> check(View view, Caller caller, Access access) {
    int leaseCount = access.leasesRead().size() + access.leasesWritten().size();
    if (leaseCount == 0 || Authorizer.isRoot(view.auth(), caller)) {
      return Future.succeededFuture(Authorizer.check(view.auth(), caller, access));
    }
    Function<Authorizer.AttachedKeys, @Nullable WireError> check =
        keys -> Authorizer.check(view.auth(), caller, access, keys);
    return leaseCount == 1 ? leases.withKeys(view, check) : leases.withKeysUnbatched(view, check);
  }

  /** A view in which a user may read values, and the mask to apply to them. */
  public record AuthorizedRead(View view, String user, CredentialMask mask) {

    private static Future<AuthorizedRead> unrestricted(View view) {
      return Future.succeededFuture(new AuthorizedRead(view, "", CredentialMask.NONE));
    }

    private static AuthorizedRead of(View view, Caller caller, Access access) {
      CredentialMask mask =
          access.reads().stream().anyMatch(CredentialMask::mayAffect)
              ? Authorizer.maskFor(view.auth(), caller.user())
              : CredentialMask.NONE;
      return new AuthorizedRead(view, caller.user(), mask);
    }
  }

  /** Like {@link #authorizeLocal}, for a request that returns values. */
  public Future<AuthorizedRead> authorizeLocalRead(CallContext context, Supplier<Access> access) {
    View view = consensus.view();
    if (!view.auth().enabled()) {
      return AuthorizedRead.unrestricted(view);
    }
    Access read = access.get();
    return authorizeLatest(
        context, read, (latest, caller) -> AuthorizedRead.of(latest, caller, read));
  }

  /** Like {@link #authorizeLinearizable}, for a request that returns values. */
  public Future<AuthorizedRead> authorizeLinearizableRead(
      CallContext context, Supplier<Access> access) {
    return consensus
        .linearizable(context.loop(), context.deadlineNs())
        .compose(view -> {
          if (!view.auth().enabled()) {
            return AuthorizedRead.unrestricted(view);
          }
          Access read = access.get();
          return authenticateAndAuthorize(context, view, read)
              .map(caller -> AuthorizedRead.of(view, caller, read));
        });
  }

  /** Returns whether authentication is currently enabled. */
  public boolean isAuthEnabled() {
    return consensus.view().auth().enabled();
  }

  /**
   * Determines a call's user. Completes immediately, unless its token or password is new to this
   * member.
   *
   * @return {@link Caller#ANONYMOUS} if there are no credentials or authentication is disabled;
   *     fails if the token or password is invalid
   */
  @SuppressWarnings("ReferenceEquality") // Identity comparison is intended.
  public Future<Caller> authenticate(CallContext context) {
    View view = consensus.view();
    AuthTable auth = view.auth();
    Credentials credentials = context.credentials();
    if (!auth.enabled() || credentials == Credentials.NONE) {
      return ANONYMOUS;
    }
    Future<Caller> verified = verify(context, view);
    CallOrigin origin = context.origin();
    // Requests that the member makes on a call's behalf have other credentials, such as root's.
    return origin == null || origin.credentials() != credentials
        ? verified
        : verified.onSuccess(caller -> origin.onAuthenticated(caller.user()));
  }

  private Future<Caller> verify(CallContext context, View view) {
    AuthTable auth = view.auth();
    Credentials credentials = context.credentials();
    if (credentials.caller() != null) {
      return Future.succeededFuture(credentials.caller());
    }
    String token = credentials.token();
    if (token != null) {
      Caller caller = context.tokenVerifier(tokens).verify(view);
      return caller != null
          ? Future.succeededFuture(caller)
          : tokens
              .verifyNew(context.loop(), context.deadlineNs(), token, view)
              .compose(AccessControl::requireValidToken);
    }
    if (credentials.password() != null) {
      return credentials.password().check(context.loop(), context.deadlineNs());
    }
    String name = credentials.certificateName();
    return name == null ? ANONYMOUS : Future.succeededFuture(new Caller(name, auth.revision()));
  }

  private static Future<Caller> requireValidToken(@Nullable Caller caller) {
    return caller == null
        ? Future.failedFuture(EtcdError.INVALID_TOKEN.exception())
        : Future.succeededFuture(caller);
  }
}
