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
import io.mooring.raft.Consensus;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.PasswordLogins;
import io.mooring.service.call.StreamRetries;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * etcd's Auth service. Everything but the work with passwords happens when a command is applied. As
 * in etcd, questions about users and roles are replicated too. One for each client loop.
 */
public final class AuthService {

  /** Attempts to log in while the leader or the user's password changes. */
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
  private final PasswordLogins logins;
  private final Tokens tokens;

  /** Creates the service of a loop; hasher, logins and tokens are shared by all loops. */
  public AuthService(
      Consensus consensus,
      AccessControl access,
      Proposer proposer,
      PasswordHasher passwords,
      PasswordLogins logins,
      Tokens tokens) {
    this.consensus = consensus;
    this.access = access;
    this.proposer = proposer;
    this.passwords = passwords;
    this.logins = logins;
    this.tokens = tokens;
  }

  /** Serves Auth.Authenticate: checks a password and issues a token. */
  public Future<ReplyBuffer> authenticate(CallContext context, AuthenticateRequest request) {
    return authenticate(context, request, 1)
        .recover(cause -> StreamRetries.failLogin(context, cause));
  }

  private Future<ReplyBuffer> authenticate(
      CallContext context, AuthenticateRequest request, int attempt) {
    return consensus
        .linearizable(context.loop(), context.deadlineNs())
        .compose(view -> login(context, request, view))
        .recover(
            cause ->
                isTransient(cause) && attempt < MAX_ATTEMPTS
                    ? authenticate(context, request, attempt + 1)
                    : Future.failedFuture(cause));
  }

  /** Whether the password has changed before the token was issued, or the leader has. */
  private static boolean isTransient(Throwable cause) {
    return EtcdException.is(cause, EtcdError.OLD_AUTH_REVISION)
        || EtcdException.is(cause, EtcdError.LEADER_CHANGED);
  }

  private Future<ReplyBuffer> login(CallContext context, AuthenticateRequest request, View view) {
    if (!view.auth().enabled()) {
      return Future.failedFuture(EtcdError.AUTH_NOT_ENABLED.exception());
    }
    User user = view.auth().user(request.getName());
    if (user != null && user.getOptions().getNoPassword()) {
      return Future.failedFuture(EtcdError.NO_PASSWORD_USER.exception());
    }
    String name = request.getName();
    return logins
        .verify(context.loop(), context.deadlineNs(), view.auth(), name, request.getPassword())
        .compose(right -> tokens.issue(context.loop(), context.deadlineNs(), name, view))
        .map(
            token ->
                proposer.reply(
                    AuthenticateResponse.newBuilder().setToken(token).build(),
                    consensus.view().revision()));
  }

  /** Serves Auth.UserAdd. The password is hashed first, so that it is never stored. */
  public Future<ReplyBuffer> userAdd(CallContext context, AuthUserAddRequest request) {
    AuthUserAddRequest.Builder add = request.toBuilder().clearPassword().clearHashedPassword();
    if (request.getOptions().getNoPassword()) {
      return propose(context, AuthCommand.newBuilder().setUserAdd(add));
    }
    return hash(context, request.getName(), request.getPassword())
        .compose(
            hash ->
                propose(
                    context,
                    AuthCommand.newBuilder().setUserAdd(add.setHashedPassword(base64(hash)))));
  }

  /**
   * Serves Auth.UserChangePassword. As in etcd, a request without a password may contain its hash;
   * without both the user cannot log in any more.
   */
  public Future<ReplyBuffer> userChangePassword(
      CallContext context, AuthUserChangePasswordRequest request) {
    if (request.getPassword().isEmpty()) {
      return propose(context, AuthCommand.newBuilder().setUserChangePassword(request));
    }
    return hash(context, request.getName(), request.getPassword())
        .compose(
            hash ->
                propose(
                    context,
                    AuthCommand.newBuilder()
                        .setUserChangePassword(
                            request.toBuilder().clearPassword().setHashedPassword(base64(hash)))));
  }

  /** Hashes a new password. The caller is checked first, because hashing is expensive. */
  private Future<String> hash(CallContext context, String user, String password) {
    return access
        .local(context, () -> Access.need(Access.Need.ROOT))
        .compose(allowed -> passwords.hash(context.loop(), context.deadlineNs(), user, password));
  }

  /** Serves all other RPCs, which are answered when their command is applied. */
  public Future<ReplyBuffer> propose(CallContext context, AuthCommand.Builder command) {
    String added =
        command.hasUserAdd() ? command.getUserAdd().getName() : command.getRoleAdd().getName();
    if (added.getBytes(StandardCharsets.UTF_8).length > Limits.USER_NAME_BYTES) {
      return Future.failedFuture(NAME_TOO_LONG.exception());
    }
    return proposer.propose(context, Command.newBuilder().setAuth(command));
  }

  private static String base64(String hash) {
    return Base64.getEncoder().encodeToString(hash.getBytes(StandardCharsets.US_ASCII));
  }
}
