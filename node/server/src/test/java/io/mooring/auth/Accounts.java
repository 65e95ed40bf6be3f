package io.mooring.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.AuthDisableRequest;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.mooring.api.etcdserverpb.AuthUserDeleteRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.machine.View;
import io.mooring.net.http.DirectConsensus;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** A member whose authentication is on, with the users root and alice, and a caller's loop. */
public final class Accounts implements AutoCloseable {

  public static final long NO_DEADLINE = Long.MAX_VALUE;

  public final DirectConsensus consensus;
  final ThreadLoop loop = new ThreadLoop("caller", Accounts::fatal);

  public Accounts(Path directory) throws Exception {
    consensus = new DirectConsensus(directory);
    add("root", "$2a$04$");
    add("alice", "$2a$04$");
    apply(
        AuthCommand.newBuilder()
            .setUserGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root")));
    enable();
  }

  @SuppressWarnings("DoNotCallSuggester") // it is a handler
  public static void fatal(String where, Throwable cause) {
    throw new AssertionError(where, cause);
  }

  /** Returns the result of a future, or throws its failure. */
  public static <T> T await(Future<T> future) {
    try {
      return future
          .toCompletionStage()
          .toCompletableFuture()
          .orTimeout(20, TimeUnit.SECONDS)
          .join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  View view() {
    return consensus.view();
  }

  public void add(String user, String hash) {
    apply(
        AuthCommand.newBuilder()
            .setUserAdd(
                AuthUserAddRequest.newBuilder().setName(user).setHashedPassword(base64(hash))));
  }

  void delete(String user) {
    apply(AuthCommand.newBuilder().setUserDelete(AuthUserDeleteRequest.newBuilder().setName(user)));
  }

  void changePassword(String user, String hash) {
    apply(
        AuthCommand.newBuilder()
            .setUserChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName(user)
                    .setHashedPassword(base64(hash))));
  }

  void enable() {
    apply(AuthCommand.newBuilder().setEnable(AuthEnableRequest.getDefaultInstance()));
  }

  void disable() {
    apply(AuthCommand.newBuilder().setDisable(AuthDisableRequest.getDefaultInstance()));
  }

  private void apply(AuthCommand.Builder command) {
    Command whole =
        Command.newBuilder()
            .setUser("root")
            .setAuthRevision(view().auth().revision())
            .setAuth(command)
            .build();
    assertThat(consensus.applyNow(whole).rejection()).isNull();
  }

  private static String base64(String hash) {
    return Base64.getEncoder().encodeToString(hash.getBytes(StandardCharsets.US_ASCII));
  }

  @Override
  public void close() {
    loop.close();
    consensus.close();
  }
}
