package io.mooring.auth;

import io.mooring.api.internalpb.IssueToken;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.Caller;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * Issues tokens after a login with a password, and finds the user of a token. A client sends its
 * token with every request, and uses it with all members. Any thread.
 */
public interface Tokens {

  /**
   * Finds the user of a token that this member knows already. Cheap enough for every request.
   *
   * @param token as the client sent it; may be anything
   * @param view this member's newest view
   * @return the user; null if the token is invalid, or if {@link #verifyNew} must decide
   */
  @Nullable Caller verify(String token, View view);

  /**
   * Finds the user of a token that {@link #verify} did not accept. This may take longer: another
   * member has issued the token a moment ago, or its signature was not checked yet.
   *
   * @param loop the future completes there
   * @param deadlineNs on that loop's clock
   * @param view the view that {@link #verify} got
   * @return the user, or null if the token is invalid; fails with an {@link
   *     io.mooring.api.error.EtcdException} if that cannot be decided
   */
  Future<@Nullable Caller> verifyNew(Loop loop, long deadlineNs, String token, View view);

  /**
   * Issues a token.
   *
   * @param loop the future completes there
   * @param deadlineNs on that loop's clock
   * @param user an existing user, whose password was just checked
   * @param view the view against which it was checked
   * @return the token; fails with an {@link io.mooring.api.error.EtcdException}
   */
  Future<String> issue(Loop loop, long deadlineNs, String user, View view);

  /**
   * Makes a token known to this member, which any member has issued through the log. Apply thread.
   *
   * @param index log index of the command
   * @param authRevision revision of the auth tables at that index
   */
  default void issued(long index, IssueToken token, long authRevision) {}
}
