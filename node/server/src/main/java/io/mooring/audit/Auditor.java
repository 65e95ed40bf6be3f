package io.mooring.audit;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Check;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.CallOrigin;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.call.Credentials;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records who changed what. Every API makes its changes through the proposer, which reports each
 * one to {@link #recordProposal}. Each event loop that proposes has its own instance, confined to
 * that loop.
 *
 * <p>With authentication enabled, calls without valid credentials are not recorded. They change
 * nothing, and unauthenticated clients could otherwise flood the queue to hide a change. Only wrong
 * passwords are recorded, rate-limited by {@link FailedLoginLimiter}.
 */
public final class Auditor {

  /**
   * The state shared by the auditors of all event loops.
   *
   * @param leasedKeys whether to record lease grants and revocations, and every put with a lease
   */
  public record Log(AuditFile file, boolean leasedKeys, FailedLoginLimiter failedLogins) {
    public Log(AuditFile file, boolean leasedKeys) {
      this(file, leasedKeys, new FailedLoginLimiter(file));
    }
  }

  /** Errors after which the command may have been applied, or may still be applied. */
  private static final Set<EtcdError> OUTCOME_UNKNOWN =
      EnumSet.of(
          EtcdError.TIMEOUT,
          EtcdError.TIMEOUT_LEADER_FAIL,
          EtcdError.TIMEOUT_CONNECTION_LOST,
          EtcdError.TIMEOUT_WAIT_APPLIED,
          EtcdError.LEADER_CHANGED,
          EtcdError.DEADLINE_EXCEEDED,
          EtcdError.REQUEST_CANCELED,
          EtcdError.STOPPED);

  private final AuditFile file;
  private final AuditChanges changes;
  private final FailedLoginLimiter failedLogins;
  private final AccessControl access;
  private final Supplier<View> view;

  /**
   * Creates the auditor for one event loop.
   *
   * @param view supplies the member's latest view, for looking up member and user names
   */
  public Auditor(Log log, AccessControl access, Supplier<View> view) {
    this.failedLogins = log.failedLogins();
    this.view = view;
    this.file = log.file();
    this.changes = new AuditChanges(log.leasedKeys());
    this.access = access;
  }

  /** Records a command once its outcome is known or the wait for it has failed. */
  @SuppressWarnings("ReferenceEquality") // CallOrigin.FORWARDED is a sentinel.
  public void recordProposal(CallContext context, Command command, Future<Outcome> outcome) {
    CallOrigin origin = context.origin();
    if (origin == CallOrigin.FORWARDED) {
      return;
    }
    if (origin instanceof AdminCallOrigin adminOrigin) {
      adminOrigin.proposed = true;
    }
    record(new Author(origin, userOf(context, command)), command, outcome);
  }

  /**
   * Records a command that the member proposes without a client call, such as adding a joining
   * member.
   */
  public void recordMemberProposal(Command command, Future<Outcome> outcome) {
    record(
        new Author(null, Future.succeededFuture("")),
        command,
        outcome.compose(Auditor::failIfRejected));
  }

  private static Future<Outcome> failIfRejected(Outcome outcome) {
    WireError rejection = outcome.rejection();
    return rejection == null
        ? Future.succeededFuture(outcome)
        : Future.failedFuture(rejection.exception());
  }

  private void record(Author author, Command command, Future<Outcome> outcome) {
    outcome.onComplete(result -> {
      JsonObject change = changes.describe(command, result.result(), isRejection(result.cause()));
      if (change != null) {
        write(author, change, result);
      }
    });
  }

  /**
   * Runs and records an administrative call that may complete without this member proposing
   * anything, because it is rejected first, is executed by the leader, or needs no command. The
   * call produces one line either way.
   *
   * @param change the description from {@link AuditChanges} to record if there is no proposal
   */
  public <T> Future<T> runAdminCall(
      CallContext context, JsonObject change, Supplier<Future<T>> call) {
    AdminCallOrigin adminOrigin =
        new AdminCallOrigin(Check.present(context.origin(), "missing call origin"));
    context.setOrigin(adminOrigin);
    boolean authEnabled = access.isAuthEnabled();
    Future<String> user =
        access
            .authenticate(context)
            .map(Caller::user)
            .compose(name ->
                authEnabled && name.isEmpty()
                    ? Future.failedFuture(EtcdError.USER_EMPTY.exception())
                    : Future.succeededFuture(name));
    Author author = new Author(adminOrigin, user);
    return call.get()
        .onComplete(result -> {
          if (!adminOrigin.proposed) {
            write(author, change, result);
          }
        });
  }

  /**
   * Records a failed login if the password was wrong. Runs on the call's event loop.
   *
   * @param failure why the login failed; overload and timeouts are not recorded
   */
  public void recordFailedLogin(Loop loop, CallOrigin origin, String name, Throwable failure) {
    boolean wrongPassword =
        EtcdException.is(failure, EtcdError.AUTH_FAILED)
            || EtcdException.is(failure, EtcdError.NO_PASSWORD_USER);
    if (wrongPassword && failedLogins.admit(loop)) {
      write(
          new Author(origin, Future.succeededFuture("")),
          AuditChanges.ofUser("login", name),
          Future.failedFuture(failure));
    }
  }

  /**
   * Returns the user responsible for a command, or a failed future if the client is
   * unauthenticated.
   */
  private Future<String> userOf(CallContext context, Command command) {
    CallOrigin origin = context.origin();
    if (origin == null) {
      return Future.succeededFuture("");
    }
    String proposer = command.getUser();
    if (proposer.isEmpty() && access.isAuthEnabled()) {
      return Future.failedFuture(EtcdError.USER_EMPTY.exception());
    }
    if (!proposer.equals(AuthTable.ROOT) || origin.credentials().equals(context.credentials())) {
      return Future.succeededFuture(proposer);
    }
    // The member is acting as root on behalf of a client. Record the change even if the client's
    // token has expired or its password has changed since the permission check.
    CredentialCache.Password password = origin.credentials().password();
    if (password != null) {
      return Future.succeededFuture(password.user());
    }
    return access
        .authenticate(context.subrequest(origin.credentials()))
        .map(Caller::user)
        .otherwise(proposer);
  }

  private void write(Author author, JsonObject change, AsyncResult<?> result) {
    AuditChanges.addMemberName(change, author.members);
    if (result.failed()) {
      AuditChanges.omitUnknownUser(change, author.users);
    }
    // An unauthenticated write can succeed if authentication is disabled concurrently.
    Future<String> known = result.succeeded() ? author.user.otherwise("") : author.user;
    known.onSuccess(user -> {
      JsonObject line =
          file.newLine()
              .put("user", KeyEscaper.of(user))
              .put("address", author.address)
              .put("call", author.call)
              .mergeIn(change);
      putResult(line, result.cause());
      file.add(line);
    });
  }

  private static void putResult(JsonObject line, @Nullable Throwable failure) {
    if (failure == null) {
      line.put("result", "ok");
    } else if (failure instanceof EtcdException known) {
      line.put("result", isRejection(known) ? "refused" : "unknown")
          .put("error", KeyEscaper.of(known.error().text()));
    } else {
      line.put("result", "unknown");
    }
  }

  private static boolean isRejection(@Nullable Throwable failure) {
    return failure instanceof EtcdException known && !isOutcomeUnknown(known.error());
  }

  private static boolean isOutcomeUnknown(WireError error) {
    if (error instanceof EtcdError etcd) {
      return OUTCOME_UNKNOWN.contains(etcd);
    }
    // The connection to the leader can fail after the leader has received a forwarded call.
    return error.code() == Code.UNAVAILABLE || error.code() == Code.DEADLINE_EXCEEDED;
  }

  /**
   * Who made a change. Captured when the change begins, because the client may disconnect before it
   * completes.
   */
  private final class Author {
    final Future<String> user;
    final String address;
    final String call;

    /** The members before the change, so that a removed member's name is still available. */
    final MemberTable members = view.get().members();

    final AuthTable users = view.get().auth();

    Author(@Nullable CallOrigin origin, Future<String> user) {
      this.user = user;
      this.address = origin == null ? "" : origin.clientAddress();
      this.call = origin == null ? "internal" : origin.callName();
    }
  }

  /**
   * The origin of a call run by {@link #runAdminCall}. Tracks whether a proposal has already
   * recorded the call.
   */
  private static final class AdminCallOrigin implements CallOrigin {
    private final CallOrigin call;
    boolean proposed;

    AdminCallOrigin(CallOrigin call) {
      this.call = call;
    }

    @Override
    public String callName() {
      return call.callName();
    }

    @Override
    public String clientAddress() {
      return call.clientAddress();
    }

    @Override
    public Credentials credentials() {
      return call.credentials();
    }

    @Override
    public ClientIdentity clientIdentity() {
      return call.clientIdentity();
    }

    @Override
    public boolean isGoClient() {
      return call.isGoClient();
    }

    @Override
    public void onAuthenticated(String user) {
      call.onAuthenticated(user);
    }
  }
}
