package io.mooring.service;

import io.mooring.api.authpb.User;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.auth.PasswordHasher;
import io.mooring.auth.Tokens;
import io.mooring.base.Limits;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.raft.Availability;
import io.mooring.raft.Consensus;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.call.StreamRetries;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.function.Consumer;

/**
 * etcd's Auth service. Apart from password handling, all work happens when a command is applied. As
 * in etcd, even queries about users and roles are replicated. Each client event loop has its own
 * instance.
 */
public final class AuthService {

  /** Maximum login attempts when the leader or the user's password changes during the login. */
  private static final int MAX_ATTEMPTS = 5;

  private static final WireError NAME_TOO_LONG =
      new TransportError(
          Code.INVALID_ARGUMENT,
          "mooring: user or role name is too long (max %s bytes)"
              .formatted(Limits.USER_NAME_BYTES));

  private final Consensus consensus;
  private final AccessControl access;
  private final Proposer proposer;
  private final PasswordHasher passwords;
  private final CredentialCache credentialCache;
  private final Tokens tokens;

  /**
   * Creates the service for one event loop. All loops share {@code passwords}, {@code
   * credentialCache} and {@code tokens}.
   */
  public AuthService(
      Consensus consensus,
      AccessControl access,
      Proposer proposer,
      PasswordHasher passwords,
      CredentialCache credentialCache,
      Tokens tokens) {
    this.consensus = consensus;
    this.access = access;
    this.proposer = proposer;
    this.passwords = passwords;
    this.credentialCache = credentialCache;
    this.tokens = tokens;
  }

  /** Serves Auth.Authenticate: verifies a password and issues a token. */
  public Future<ReplyBuffer> authenticate(CallContext context, AuthenticateRequest request) {
    return authenticate(context, request, cause -> {});
  }

  /** Also passes the actual cause of a failure, which the client may not see, to a listener. */
  public Future<ReplyBuffer> authenticate(
      CallContext context, AuthenticateRequest request, Consumer<Throwable> onFailure) {
    return authenticate(context, request, 1)
        .onFailure(onFailure::accept)
        .recover(cause ->
            StreamRetries.failLogin(
                context, mayBeOutdated(cause) ? EtcdError.NO_LEADER.exception() : cause));
  }

  /**
   * Returns whether a password was rejected without a leader. It may have been set since, and
   * clients would treat the rejection as final instead of trying another member.
   */
  private boolean mayBeOutdated(Throwable cause) {
    return Availability.rejectsWrites(consensus)
        && (EtcdException.is(cause, EtcdError.AUTH_FAILED)
            || EtcdException.is(cause, EtcdError.NO_PASSWORD_USER));
  }

  private Future<ReplyBuffer> authenticate(
      CallContext context, AuthenticateRequest request, int attempt) {
    if (Availability.rejectsWrites(consensus)) {
      // Serializable reads need no leader, so neither does the login that they require.
      return login(context, request, consensus.view(), true);
    }
    View local = consensus.view();
    Future<View> current =
        attempt == 1 && isCheckedWhenIssued(request, local)
            ? Future.succeededFuture(local)
            : consensus.linearizable(context.loop(), context.deadlineNs());
    return current
        .compose(view -> login(context, request, view, false))
        .recover(cause ->
            isTransient(cause) && attempt < MAX_ATTEMPTS
                ? authenticate(context, request, attempt + 1)
                : Future.failedFuture(cause));
  }

  /**
   * Returns whether the login failed because the password or the leader changed before the token
   * was issued.
   */
  private static boolean isTransient(Throwable cause) {
    return EtcdException.is(cause, EtcdError.OLD_AUTH_REVISION)
        || EtcdException.is(cause, EtcdError.LEADER_CHANGED);
  }

  /**
   * Returns whether a login can skip the linearizable read, which saves a round trip: the password
   * is known to be right in the local view, and issuing the token proves that it still is.
   */
  private boolean isCheckedWhenIssued(AuthenticateRequest request, View view) {
    return tokens.detectsStaleView()
        && consensus.leaderlessNs() == 0
        && view.auth().enabled()
        && credentialCache.isCached(view.auth(), request.getName(), request.getPassword());
  }

  private Future<ReplyBuffer> login(
      CallContext context, AuthenticateRequest request, View view, boolean leaderless) {
    if (!view.auth().enabled()) {
      return Future.failedFuture(EtcdError.AUTH_NOT_ENABLED.exception());
    }
    User user = view.auth().user(request.getName());
    if (user != null && user.getOptions().getNoPassword()) {
      return Future.failedFuture(EtcdError.NO_PASSWORD_USER.exception());
    }
    String name = request.getName();
    return credentialCache
        .verify(context.loop(), context.deadlineNs(), view.auth(), name, request.getPassword())
        .compose(_ ->
            leaderless
                ? tokens.issueLocally(context.loop(), context.deadlineNs(), name, view)
                : tokens.issue(context.loop(), context.deadlineNs(), name, view))
        .map(token ->
            proposer.reply(
                AuthenticateResponse.newBuilder().setToken(token).build(),
                consensus.view().revision()));
  }

  /** Serves Auth.UserAdd. The password is hashed first, so that the plaintext is never stored. */
  public Future<ReplyBuffer> userAdd(CallContext context, AuthUserAddRequest request) {
    AuthUserAddRequest.Builder add = request.toBuilder().clearPassword().clearHashedPassword();
    if (request.getOptions().getNoPassword()) {
      return propose(context, AuthCommand.newBuilder().setUserAdd(add));
    }
    return authorizeAndHash(context, request.getName(), request.getPassword())
        .compose(hash ->
            propose(
                context, AuthCommand.newBuilder().setUserAdd(add.setHashedPassword(base64(hash)))));
  }

  /**
   * Serves Auth.UserChangePassword. As in etcd, a request may contain a hash instead of a password.
   * If it has neither, the user can no longer log in.
   */
  public Future<ReplyBuffer> userChangePassword(
      CallContext context, AuthUserChangePasswordRequest request) {
    if (request.getPassword().isEmpty()) {
      return propose(context, AuthCommand.newBuilder().setUserChangePassword(request));
    }
    return authorizeAndHash(context, request.getName(), request.getPassword())
        .compose(hash ->
            propose(
                context,
                AuthCommand.newBuilder()
                    .setUserChangePassword(
                        request.toBuilder().clearPassword().setHashedPassword(base64(hash)))));
  }

  /** Hashes a new password. Checks the caller's permission first, because hashing is expensive. */
  private Future<String> authorizeAndHash(CallContext context, String user, String password) {
    return access
        .authorizeLocal(context, () -> Access.need(Access.Privilege.ROOT))
        .compose(allowed -> passwords.hash(context.loop(), context.deadlineNs(), user, password));
  }

  /** Serves all other RPCs, whose response is produced when their command is applied. */
  public Future<ReplyBuffer> propose(CallContext context, AuthCommand.Builder command) {
    String newName =
        command.hasUserAdd() ? command.getUserAdd().getName() : command.getRoleAdd().getName();
    if (newName.getBytes(StandardCharsets.UTF_8).length > Limits.USER_NAME_BYTES) {
      return Future.failedFuture(NAME_TOO_LONG.exception());
    }
    return proposer.propose(context, Command.newBuilder().setAuth(command));
  }

  private static String base64(String hash) {
    return Base64.getEncoder().encodeToString(hash.getBytes(StandardCharsets.US_ASCII));
  }
}
