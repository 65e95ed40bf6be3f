package io.mooring.auth;

import io.mooring.api.internalpb.IssueToken;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.Caller;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * Issues tokens after password authentication, and resolves tokens to users. A client sends its
 * token with every request, to any member. Thread-safe.
 */
public interface Tokens {

  /**
   * Resolves a token that this member already knows. Cheap enough to call for every request.
   *
   * @param token the untrusted text that the client sent
   * @param view this member's latest view
   * @return the user, or null if the token is invalid or {@link #verifyNew} must decide
   */
  @Nullable Caller verify(String token, View view);

  /** Does the same as {@link Tokens#verify} for one token, on every call. */
  @FunctionalInterface
  interface Verifier {
    @Nullable Caller verify(View view);
  }

  /**
   * Returns a verifier for a token that is checked repeatedly, such as for each message of a
   * stream. It may keep the token's hash, but never a result, so expiry and revocation take effect
   * immediately.
   */
  default Verifier verifier(String token) {
    return view -> verify(token, view);
  }

  /**
   * Resolves a token that {@link #verify} did not accept. This is the slow path: another member may
   * have only just issued the token, or its signature may not have been verified yet.
   *
   * @param loop the event loop on which the future completes
   * @param deadlineNs the deadline on that loop's clock
   * @param view the view that was passed to {@link #verify}
   * @return the user, or null if the token is invalid; fails with an {@link
   *     io.mooring.api.error.EtcdException} if its validity cannot be determined
   */
  Future<@Nullable Caller> verifyNew(Loop loop, long deadlineNs, String token, View view);

  /**
   * Issues a token.
   *
   * @param loop the event loop on which the future completes
   * @param deadlineNs the deadline on that loop's clock
   * @param user an existing user whose password has just been verified
   * @param view the view against which the password was verified
   * @return the token; fails with an {@link io.mooring.api.error.EtcdException}
   */
  Future<String> issue(Loop loop, long deadlineNs, String user, View view);

  /**
   * Like {@link #issue}, but for a member without a leader. The token may be valid only on this
   * member, in which case its client authenticates again when it moves to another.
   */
  default Future<String> issueLocally(Loop loop, long deadlineNs, String user, View view) {
    return issue(loop, deadlineNs, user, view);
  }

  /** Whether {@link #issue} fails if the user's password has changed since the given view. */
  default boolean detectsStaleView() {
    return false;
  }

  /**
   * Registers a token that any member has issued through the Raft log. Called on the apply thread.
   *
   * @param index the command's log index
   * @param authRevision the auth revision at that index
   */
  default void onIssued(long index, IssueToken token, long authRevision) {}
}
