package io.mooring.service.call;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import it.unimi.dsi.fastutil.ints.Int2LongLinkedOpenHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Chooses errors that make a client resume its watches, if a retry can succeed.
 *
 * <p>etcd's Go client never recreates a canceled watcher. It does reopen a stream that fails with
 * {@code UNAVAILABLE} or {@code INTERNAL}, except for "no leader", and resumes every watcher on it.
 * It authenticates before each attempt, and gives up if that call fails with any of etcd's own
 * messages, even one with a retryable status. It backs off for at most 100 ms.
 *
 * <p>jetcd and Mooring's client also reopen failed streams, but replace their token only after a
 * cancellation that reports it as invalid. When a token is stale, the server therefore fails the
 * stream for the Go client, but cancels the watcher for other clients.
 *
 * <p>An instance is confined to one client event loop.
 */
public final class StreamRetries {

  /** Delays a failed login on the server, to make up for the Go client's short backoff. */
  private static final long LOGIN_BACKOFF_NS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * How long after a token's first rejection its streams are still told to retry. All streams that
   * share the token retry within this time, so a client that presents the token later is assumed to
   * have a fixed token that it cannot refresh.
   */
  private static final long TOKEN_RETRY_WINDOW_NS = TimeUnit.SECONDS.toNanos(2);

  private static final int MAX_REJECTED_TOKENS = 4096;

  /**
   * The time of each token's first rejection, keyed by its hash code, least recently used first.
   */
  private final Int2LongLinkedOpenHashMap firstRejectionNsByToken = new Int2LongLinkedOpenHashMap();

  /** Returns an error with the same meaning, which every client retries. */
  public static WireError retryable(WireError cause) {
    return new TransportError(Code.UNAVAILABLE, "mooring: retry the request: " + cause.text());
  }

  /** Returns whether an error is caused by overload, an election or a shutdown. */
  public static boolean isTransient(WireError error) {
    return switch (error.code()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED -> true;
      default -> error == EtcdError.TOO_MANY_REQUESTS || error == EtcdError.PROPOSAL_DROPPED;
    };
  }

  /**
   * Fails an Authenticate call. A transient error is made retryable for the Go client, which may be
   * logging in to reopen a watch stream.
   */
  public static <T> Future<T> failLogin(CallContext context, Throwable cause) {
    if (!isGoClient(context)
        || !(cause instanceof EtcdException failure)
        || !isTransient(failure.error())
        || (failure.error() == EtcdError.NO_LEADER && context.requireLeader())) {
      return Future.failedFuture(cause);
    }
    EtcdException retry = retryable(failure.error()).exception();
    if (!context.clientIdentity().recordIfRejected(cause)) {
      return Future.failedFuture(retry);
    }
    Promise<T> delayed = Promise.promise();
    context.loop().timer(LOGIN_BACKOFF_NS, () -> delayed.fail(retry));
    return delayed.future();
  }

  /**
   * Returns whether a watch stream should fail so that its client reopens it with a new token. A
   * client that keeps presenting the same token, or none, soon gets a cancellation instead.
   *
   * @param error why a watcher was rejected
   * @param everAuthorized whether the stream's credentials were accepted earlier
   */
  public boolean shouldRetryWithNewToken(
      CallContext context, WireError error, boolean everAuthorized) {
    boolean stale =
        error == EtcdError.INVALID_TOKEN
            || error == EtcdError.OLD_AUTH_REVISION
            || error == EtcdError.USER_EMPTY;
    if (!stale || !isGoClient(context)) {
      return false;
    }
    String token = context.credentials().token();
    return everAuthorized || (token != null && isNewlyRejected(token, context.loop().nowNs()));
  }

  private boolean isNewlyRejected(String token, long nowNs) {
    long firstNs = firstRejectionNsByToken.getOrDefault(token.hashCode(), nowNs);
    firstRejectionNsByToken.putAndMoveToLast(token.hashCode(), firstNs);
    if (firstRejectionNsByToken.size() > MAX_REJECTED_TOKENS) {
      firstRejectionNsByToken.removeFirstLong();
    }
    return nowNs - firstNs < TOKEN_RETRY_WINDOW_NS;
  }

  private static boolean isGoClient(CallContext context) {
    CallOrigin origin = context.origin();
    return origin != null && origin.isGoClient();
  }
}
