package io.mooring.auth;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.base.BoundedCache;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Caller;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * etcd's signed tokens (JSON Web Tokens). They contain the name of the user, the revision of the
 * auth tables, and the time at which they expire. Every member that has the key accepts them, also
 * after a restart, and so does a real etcd:
 *
 * <pre>
 *   {"alg":"RS256","typ":"JWT"} . {"username":"alice","revision":7,"exp":1767225600} . signature
 * </pre>
 *
 * <p>{@link JwtKeys} signs and verifies them. This class adds what is etcd's: the claims, and when
 * a token is too old. It checks the times itself, since a cached token must expire, too, and by the
 * member's clock.
 *
 * <p>Clients send the same token with each request. Its signature is checked once, on a reader
 * thread, because that takes up to a few milliseconds. After that the token is found by its hash.
 *
 * <p>A token is too old once its user has another password. Otherwise rights may have changed since
 * it was issued; {@code Authorizer} decides for which requests that matters.
 */
public final class JwtTokens implements Tokens {

  /** Longer texts are not even parsed. */
  private static final int MAX_CHARS = 16_384;

  /** The heap of a token's hash and content, without the name of its user. */
  private static final int SIGNED_BYTES = 128;

  private final JwtKeys keys;
  private final long ttlSeconds;
  private final LoginPool signers;
  private final ReaderPool checkers;
  private final LongSupplier epochMs;

  /** The {@link Signed} content of tokens, by their hashes. */
  private final BoundedCache verified;

  /** The content of a token with a valid signature. */
  private record Signed(Caller caller, double notBeforeSeconds, double expirySeconds) {}

  /** The content of a new token. Equal ones share a signature. */
  private record Claims(String user, long revision, long expirySeconds) {}

  /**
   * Creates the tokens of a member.
   *
   * @param ttlNs how long a new token is valid
   * @param signers sign new tokens
   * @param checkers check the signatures of tokens that are seen for the first time
   * @param epochMs the wall clock, since 1970; all members and clients share it
   * @param memory counts the cache of verified tokens
   */
  public JwtTokens(
      JwtKeys keys,
      long ttlNs,
      LoginPool signers,
      ReaderPool checkers,
      LongSupplier epochMs,
      MemoryAccount memory) {
    this.verified = new BoundedCache(memory);
    this.keys = keys;
    this.ttlSeconds = TimeUnit.NANOSECONDS.toSeconds(ttlNs);
    this.signers = signers;
    this.checkers = checkers;
    this.epochMs = epochMs;
  }

  @Override
  public @Nullable Caller verify(String token, View view) {
    Signed signed = known(SimpleTokens.digest(token));
    return signed != null && isInTime(signed) && !isOutdated(signed.caller, view)
        ? signed.caller
        : null;
  }

  @Override
  public Future<@Nullable Caller> verifyNew(Loop loop, long deadlineNs, String token, View view) {
    return checkers
        .submit(loop, () -> check(token), EtcdError.TOO_MANY_REQUESTS)
        .compose(
            signed -> {
              if (signed == null || !isInTime(signed)) {
                return Future.succeededFuture(null);
              }
              // Clients log in again and repeat the request, as for an invalid token.
              return isOutdated(signed.caller, view)
                  ? Future.failedFuture(EtcdError.OLD_AUTH_REVISION.exception())
                  : Future.succeededFuture(signed.caller);
            });
  }

  private boolean isInTime(Signed signed) {
    double now = epochMs.getAsLong() / 1000.0;
    return signed.notBeforeSeconds <= now && now < signed.expirySeconds;
  }

  /** Whether the user has got another password since. */
  private static boolean isOutdated(Caller caller, View view) {
    AuthTable auth = view.auth();
    return auth.user(caller.user()) != null
        && caller.authRevision() < auth.credentialRevision(caller.user());
  }

  /** Returns the content of a token, or null if its signature or form is wrong. */
  private @Nullable Signed check(String token) {
    ByteString digest = SimpleTokens.digest(token);
    Signed known = known(digest); // a client may have sent many requests at once
    if (known != null) {
      return known;
    }
    Signed signed = decode(token);
    if (signed != null) {
      verified.put(digest, signed, SIGNED_BYTES + 2L * signed.caller.user().length());
    }
    return signed;
  }

  private @Nullable Signed decode(String token) {
    // The parts of a token are written without padding.
    if (token.length() > MAX_CHARS || token.endsWith(".") || token.indexOf('=') >= 0) {
      return null;
    }
    JsonObject claims = keys.verify(token);
    if (claims == null) {
      return null;
    }
    Object notBefore = claims.getValue("nbf", 0);
    return claims.getValue("username") instanceof String name
            && claims.getValue("revision") instanceof Number revision
            && claims.getValue("exp") instanceof Number expiry
            && notBefore instanceof Number start
        ? new Signed(
            new Caller(name, revision.longValue()), start.doubleValue(), expiry.doubleValue())
        : null;
  }

  private @Nullable Signed known(ByteString digest) {
    return (Signed) verified.get(digest);
  }

  @Override
  public Future<String> issue(Loop loop, long deadlineNs, String user, View view) {
    if (!keys.canSign()) {
      return Future.failedFuture(EtcdError.VERIFY_ONLY.exception());
    }
    long expiry = TimeUnit.MILLISECONDS.toSeconds(epochMs.getAsLong()) + ttlSeconds;
    Claims claims = new Claims(user, view.auth().revision(), expiry);
    return signers.run(loop, deadlineNs, user, claims, () -> sign(claims));
  }

  private String sign(Claims claims) {
    return keys.sign(
        new JsonObject()
            .put("username", claims.user)
            .put("revision", claims.revision)
            .put("exp", claims.expirySeconds));
  }
}
