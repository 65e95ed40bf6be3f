package io.mooring.audit;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.service.call.Origin;
import io.mooring.service.call.PasswordLogins;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records who has changed what. Every API makes its changes through the proposer, which reports
 * each to {@link #proposed}. One for each loop that proposes, and confined to it.
 *
 * <p>While users are on, a call without a valid login leaves no line. It changes nothing, and
 * strangers could otherwise fill the queue to hide a change. Only wrong passwords are recorded, at
 * the rate of {@link FailedLogins}.
 */
public final class Auditor {

  /**
   * What all loops share.
   *
   * @param leasedKeys whether leases, and all puts with a lease, are recorded
   */
  public record Log(AuditFile file, boolean leasedKeys, FailedLogins failedLogins) {
    public Log(AuditFile file, boolean leasedKeys) {
      this(file, leasedKeys, new FailedLogins(file));
    }
  }

  /** After these errors a command may have been applied, or may still be. */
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
  private final Changes changes;
  private final FailedLogins failedLogins;
  private final AccessControl access;
  private final Supplier<View> view;

  /**
   * Creates the auditor of a loop.
   *
   * @param view the member's newest, for the names of members and users
   */
  public Auditor(Log log, AccessControl access, Supplier<View> view) {
    this.failedLogins = log.failedLogins();
    this.view = view;
    this.file = log.file();
    this.changes = new Changes(log.leasedKeys());
    this.access = access;
  }

  /** Records a command when its outcome is known, or the wait for that has ended. */
  @SuppressWarnings("ReferenceEquality") // the constant is a marker
  public void proposed(CallContext context, Command command, Future<Outcome> outcome) {
    Origin origin = context.origin();
    if (origin == Origin.FORWARDED) {
      return;
    }
    if (origin instanceof Administration administration) {
      administration.proposed = true;
    }
    record(new Author(origin, userOf(context, command)), command, outcome);
  }

  /** Records a command that the member proposes without a call, such as for a newcomer. */
  public void proposedByMember(Command command, Future<Outcome> outcome) {
    record(
        new Author(null, Future.succeededFuture("")),
        command,
        outcome.compose(Auditor::unlessRefused));
  }

  private static Future<Outcome> unlessRefused(Outcome outcome) {
    WireError refusal = outcome.refusal();
    return refusal == null
        ? Future.succeededFuture(outcome)
        : Future.failedFuture(refusal.exception());
  }

  private void record(Author author, Command command, Future<Outcome> outcome) {
    outcome.onComplete(
        result -> {
          JsonObject change = changes.describe(command, result.result(), isRefusal(result.cause()));
          if (change != null) {
            write(author, change, result);
          }
        });
  }

  /**
   * Runs and records an administrator's call that may end without a proposal by this member: it is
   * refused before, is carried out by the leader, or needs no command. It leaves one line in each
   * case.
   *
   * @param change one of {@link Changes}, for the case without a proposal
   */
  public <T> Future<T> administer(
      CallContext context, JsonObject change, Supplier<Future<T>> call) {
    Administration administration = new Administration(Check.present(context.origin(), "origin"));
    context.setOrigin(administration);
    boolean needsLogin = access.enabled();
    Future<String> user =
        access
            .authenticate(context)
            .map(Caller::user)
            .compose(
                name ->
                    needsLogin && name.isEmpty()
                        ? Future.failedFuture(EtcdError.USER_EMPTY.exception())
                        : Future.succeededFuture(name));
    Author author = new Author(administration, user);
    return call.get()
        .onComplete(
            result -> {
              if (!administration.proposed) {
                write(author, change, result);
              }
            });
  }

  /**
   * Records a login if its password was wrong, on the loop of the call.
   *
   * @param failure why the login has failed; an overload or a timeout leaves no line
   */
  public void loginFailed(Loop loop, Origin origin, String name, Throwable failure) {
    boolean wrong =
        failure instanceof EtcdException known
            && (known.error() == EtcdError.AUTH_FAILED
                || known.error() == EtcdError.NO_PASSWORD_USER);
    if (wrong && failedLogins.admit(loop)) {
      write(
          new Author(origin, Future.succeededFuture("")),
          Changes.ofUser("login", name),
          Future.failedFuture(failure));
    }
  }

  /** Returns the user who has caused a command; fails if that is a stranger. */
  private Future<String> userOf(CallContext context, Command command) {
    Origin origin = context.origin();
    if (origin == null) {
      return Future.succeededFuture("");
    }
    String proposer = command.getUser();
    if (proposer.isEmpty() && access.enabled()) {
      return Future.failedFuture(EtcdError.USER_EMPTY.exception());
    }
    if (!proposer.equals(AuthTable.ROOT) || origin.credentials().equals(context.credentials())) {
      return Future.succeededFuture(proposer);
    }
    // The member acts as root for a client. The change is recorded even if the client's token has
    // expired, or its password changed, since its permission was checked.
    PasswordLogins.Password password = origin.credentials().password();
    if (password != null) {
      return Future.succeededFuture(password.user());
    }
    return access
        .authenticate(context.subrequest(origin.credentials()))
        .map(Caller::user)
        .otherwise(proposer);
  }

  private void write(Author author, JsonObject change, AsyncResult<?> result) {
    Changes.nameMember(change, author.members);
    if (result.failed()) {
      Changes.omitUnknownUser(change, author.users);
    }
    // A stranger's write can succeed if users are turned off at that moment.
    Future<String> known = result.succeeded() ? author.user.otherwise("") : author.user;
    known.onSuccess(
        user -> {
          JsonObject line =
              file.newLine()
                  .put("user", KeyText.of(user))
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
      line.put("result", isRefusal(known) ? "refused" : "unknown")
          .put("error", KeyText.of(known.error().text()));
    } else {
      line.put("result", "unknown");
    }
  }

  private static boolean isRefusal(@Nullable Throwable failure) {
    return failure instanceof EtcdException known && !isOutcomeUnknown(known.error());
  }

  private static boolean isOutcomeUnknown(WireError error) {
    if (error instanceof EtcdError etcd) {
      return OUTCOME_UNKNOWN.contains(etcd);
    }
    // The connection to the leader can fail after that has got a forwarded call.
    return error.code() == Code.UNAVAILABLE || error.code() == Code.DEADLINE_EXCEEDED;
  }

  /** Who has caused a change. Read when it begins, since the client may leave before it ends. */
  private final class Author {
    final Future<String> user;
    final String address;
    final String call;

    /** With the name of a member that the change removes. */
    final MemberTable members = view.get().members();

    final AuthTable users = view.get().auth();

    Author(@Nullable Origin origin, Future<String> user) {
      this.user = user;
      this.address = origin == null ? "" : origin.clientAddress();
      this.call = origin == null ? "internal" : origin.callName();
    }
  }

  /** The origin of a call of {@link #administer}, which remembers whether it has its line. */
  private static final class Administration implements Origin {
    private final Origin call;
    boolean proposed;

    Administration(Origin call) {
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
  }
}
