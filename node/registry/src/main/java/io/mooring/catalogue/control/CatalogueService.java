package io.mooring.catalogue.control;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.base.MemberInfo;
import io.mooring.catalogue.InstanceFilter;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Keys;
import io.mooring.lease.Renewals;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.raft.Consensus;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.leader.RenewalForwarder;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Supports the catalog API: authenticates callers, checks their key permissions, and looks up
 * remaining lease times.
 *
 * <p>One instance per client event loop, and confined to it.
 */
public final class CatalogueService {

  /**
   * How long a list request waits for the leader before it responds without remaining lease times.
   */
  private static final long LEADER_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(1);

  private static final long AUTHENTICATION_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(15);

  /**
   * The maximum number of concurrent queries to the leader per list request. They compete with
   * client renewals.
   */
  private static final int MAX_PARALLEL_QUERIES = 16;

  private static final Access SOME_KEY = Access.reading(new KeyRange(new byte[1], null, true));

  private final MemberInfo member;
  private final Consensus consensus;
  private final AccessControl access;

  private final RenewalForwarder leases;

  public CatalogueService(
      MemberInfo member, Consensus consensus, AccessControl access, RenewalForwarder leases) {

    this.member = member;
    this.consensus = consensus;
    this.access = access;

    this.leases = leases;
  }

  /** An authenticated caller, and the member's view in which it was authorized. Thread-safe. */
  public static final class AuthorizedCaller implements InstanceFilter.ReadAccess {

    private final Caller caller;
    private final View view;

    private AuthorizedCaller(Caller caller, View view) {
      this.caller = caller;
      this.view = view;
    }

    /** Returns the user name, which is empty if authentication is disabled. */
    public String user() {
      return caller.user();
    }

    @Override
    public boolean mayRead(KeyRange keys) {
      AuthTable auth = view.auth();
      return !auth.enabled() || Authorizer.check(auth, caller, Access.reading(keys)) == null;
    }

    /** Returns whether the caller may write the keys, and so see their checks' credentials. */
    public boolean mayWrite(KeyRange keys) {
      AuthTable auth = view.auth();
      return !auth.enabled() || Authorizer.check(auth, caller, Access.writing(keys)) == null;
    }

    @Override
    public byte @Nullable [] nextReadable(byte[] key) {
      return Authorizer.nextReadable(view.auth(), caller, key);
    }

    /** Returns whether the caller may see a user's client addresses: its own, or any as root. */
    public boolean maySeeAddressOf(String user) {
      return Authorizer.check(view.auth(), caller, Access.need(Access.Privilege.ROOT)) == null
          || user.equals(caller.user());
    }

    /** Returns the member's view, for looking up lease TTLs. */
    public View view() {
      return view;
    }
  }

  /**
   * Authenticates a caller for reading. Any user is accepted, but sees only the keys that it may
   * read.
   */
  public Future<AuthorizedCaller> authenticateReader(CallContext context) {
    View view = consensus.view();
    return access
        .authenticateAndAuthorize(context, view, Access.need(Access.Privilege.USER))
        .map(caller -> {
          // A token with an old auth revision can read nothing. Report an error rather than an
          // empty list.
          if (Authorizer.check(view.auth(), caller, SOME_KEY) == EtcdError.OLD_AUTH_REVISION) {
            throw EtcdError.OLD_AUTH_REVISION.exception();
          }
          return new AuthorizedCaller(caller, view);
        });
  }

  /**
   * Like {@link #authenticateReader}, but fails if the user may read no key in the namespace, which
   * would otherwise look empty. The default namespace is exempt, because clients such as the
   * console start there before they know what their user can read.
   */
  public Future<AuthorizedCaller> authorizeReader(CallContext context, Namespace namespace) {
    return authenticateReader(context)
        .map(reader -> {
          KeyRange keys = Keys.prefix(namespace.root() + "/").range();
          if (namespace.isDefault()
              || Authorizer.readable(reader.view.auth(), reader.caller).stream()
                  .anyMatch(keys::overlaps)) {
            return reader;
          }
          logDeniedRead(context, reader, keys);
          String text = "permission denied: this user may not read namespace " + namespace;
          throw new TransportError(Code.PERMISSION_DENIED, text).exception();
        });
  }

  /** Logs that a request was denied because its user may not read the keys. */
  public void logDeniedRead(CallContext context, AuthorizedCaller reader, KeyRange keys) {
    access.logDenial(context, reader.user(), Access.reading(keys));
  }

  /**
   * Refreshes a stream's reader with the user's current permissions. A password is verified again,
   * but a stream may outlive its token.
   *
   * @return a future that fails if the user has been deleted, or if the stream is anonymous and
   *     authentication has since been enabled
   */
  public Future<AuthorizedCaller> refresh(CallContext context, AuthorizedCaller reader) {
    if (context.credentials().password() != null) {
      return authenticateReader(
          context.derive(
              context.loop().nowNs() + AUTHENTICATION_TIMEOUT_NS, context.credentials()));
    }
    View view = consensus.view();
    AuthTable auth = view.auth();
    if (auth.enabled() && auth.user(reader.user()) == null) {
      EtcdError error =
          reader.user().isEmpty() ? EtcdError.USER_EMPTY : EtcdError.PERMISSION_DENIED;
      return Future.failedFuture(error.exception());
    }
    return Future.succeededFuture(new AuthorizedCaller(Caller.neverOutdated(reader.user()), view));
  }

  /** Returns the cluster ID, which a restore changes. */
  public long clusterId() {
    return member.clusterId();
  }

  /**
   * Returns whether the cluster has reached a revision, and if so, waits until this member has too.
   * Never fails: if the leader does not respond in time, the result is false.
   */
  public Future<Boolean> hasReached(CallContext context, long revision) {
    if (revision <= consensus.view().revision()) {
      return Future.succeededFuture(true);
    }
    return consensus
        .linearizable(context.loop(), context.loop().nowNs() + LEADER_TIMEOUT_NS)
        .map(view -> revision <= view.revision())
        .otherwise(false);
  }

  /** Authenticates a caller, and checks that it may write a key. */
  public Future<AuthorizedCaller> authorizeWriter(CallContext context, String key) {
    View view = consensus.view();
    if (view.members().isLearner(member.memberId())) {
      return Future.failedFuture(EtcdError.LEARNER_UNSUPPORTED.exception());
    }
    Access writing = Access.writing(Keys.key(key).range());
    return access
        .authenticateAndAuthorize(context, view, writing)
        .map(caller -> new AuthorizedCaller(caller, view));
  }

  /**
   * Asks the leader for the remaining time of each lease. Never fails.
   *
   * @return the times by lease ID, as in {@link Renewals#remainingNs}, omitting leases that no
   *     longer exist or for which no response arrived in time
   */
  public Future<Map<Long, Long>> remainingNs(CallContext context, Set<Long> leaseIds) {
    long deadlineNs = context.loop().nowNs() + LEADER_TIMEOUT_NS;
    Map<Long, Long> times = new HashMap<>();
    Iterator<Long> ids = leaseIds.iterator();
    List<Future<Void>> queryChains =
        Stream.generate(() -> queryEach(ids, deadlineNs, times))
            .limit(MAX_PARALLEL_QUERIES)
            .toList();
    // A leader that has lost its quorum can delay its responses past the deadline.
    Promise<Map<Long, Long>> result = context.loop().promise();
    var timer =
        context.loop().timer(LEADER_TIMEOUT_NS, () -> result.tryComplete(Map.copyOf(times)));
    Future.join(queryChains)
        .onComplete(done -> {
          timer.cancel();
          result.tryComplete(times);
        });
    return result.future();
  }

  private Future<Void> queryEach(Iterator<Long> ids, long deadlineNs, Map<Long, Long> times) {
    if (!ids.hasNext()) {
      return Future.succeededFuture();
    }
    long id = ids.next();
    return leases
        .remainingNs(deadlineNs, id)
        .compose(remainingNs -> {
          if (remainingNs != Renewals.UNKNOWN) {
            times.put(id, remainingNs);
          }
          return queryEach(ids, deadlineNs, times);
        });
  }
}
