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
 * etcd's signed tokens (JSON Web Tokens). A token contains the user name, the auth revision and the
 * expiry time. Every member that has the key accepts it, even after a restart, and so does etcd
 * itself:
 *
 * <pre>
 *   {"alg":"RS256","typ":"JWT"} . {"username":"alice","revision":7,"exp":1767225600} . signature
 * </pre>
 *
 * <p>{@link JwtKeys} signs and verifies tokens. This class adds the etcd-specific parts: the
 * claims, and the rule for when a token is outdated. It also checks the validity period itself,
 * because cached tokens must expire too, and the member's clock must be used.
 *
 * <p>Clients send the same token with every request. Verifying a signature takes up to a few
 * milliseconds, so it is done once, on a reader thread. Afterward the token is looked up by its
 * hash.
 *
 * <p>A token is outdated once its user's password changes. Permissions may also have changed since
 * the token was issued; {@code Authorizer} decides which requests such a change affects.
 */
public final class JwtTokens implements Tokens {

  /** Longer tokens are rejected without parsing. */
  private static final int MAX_CHARS = 16_384;

  /** Heap size of a token's hash and content, excluding the user name. */
  private static final int CACHE_ENTRY_BYTES = 128;

  private final JwtKeys keys;
  private final long ttlSeconds;
  private final LoginPool signers;
  private final ReaderPool verifiers;
  private final LongSupplier epochMs;

  /** Maps token hashes to their {@link VerifiedToken} content. */
  private final BoundedCache verified;

  /** The content of a token with a valid signature. */
  private record VerifiedToken(Caller caller, double notBeforeSeconds, double expirySeconds) {}

  /** The content of a new token. Pending requests with equal claims share one signature. */
  private record Claims(String user, long revision, long expirySeconds) {}

  /**
   * Creates a member's token provider.
   *
   * @param ttlNs how long a new token is valid
   * @param signers the pool that signs new tokens
   * @param verifiers the pool that verifies a token's signature on first use
   * @param epochMs the wall clock in Unix time, which all members and clients share
   * @param memory the account for the cache of verified tokens
   */
  public JwtTokens(
      JwtKeys keys,
      long ttlNs,
      LoginPool signers,
      ReaderPool verifiers,
      LongSupplier epochMs,
      MemoryAccount memory) {
    this.verified = new BoundedCache(memory);
    this.keys = keys;
    this.ttlSeconds = TimeUnit.NANOSECONDS.toSeconds(ttlNs);
    this.signers = signers;
    this.verifiers = verifiers;
    this.epochMs = epochMs;
  }

  @Override
  public @Nullable Caller verify(String token, View view) {
    return verifier(token).verify(view);
  }

  @Override
  public Verifier verifier(String token) {
    ByteString digest = SimpleTokens.digest(token);
    return view -> {
      VerifiedToken signed = cached(digest);
      return signed != null && isWithinValidityPeriod(signed) && !isOutdated(signed.caller, view)
          ? signed.caller
          : null;
    };
  }

  @Override
  public Future<@Nullable Caller> verifyNew(Loop loop, long deadlineNs, String token, View view) {
    return verifiers
        .submit(loop, () -> verifyAndCache(token), EtcdError.TOO_MANY_REQUESTS)
        .compose(signed -> {
          if (signed == null || !isWithinValidityPeriod(signed)) {
            return Future.succeededFuture(null);
          }
          // Clients reauthenticate and retry, as they do for an invalid token.
          return isOutdated(signed.caller, view)
              ? Future.failedFuture(EtcdError.OLD_AUTH_REVISION.exception())
              : Future.succeededFuture(signed.caller);
        });
  }

  private boolean isWithinValidityPeriod(VerifiedToken signed) {
    double now = epochMs.getAsLong() / 1000.0;
    return signed.notBeforeSeconds <= now && now < signed.expirySeconds;
  }

  /** Returns whether the user's password has changed since the token was issued. */
  private static boolean isOutdated(Caller caller, View view) {
    AuthTable auth = view.auth();
    return auth.user(caller.user()) != null
        && caller.authRevision() < auth.credentialRevision(caller.user());
  }

  /** Verifies and caches a token. Returns null if it is malformed or its signature is invalid. */
  private @Nullable VerifiedToken verifyAndCache(String token) {
    ByteString digest = SimpleTokens.digest(token);
    VerifiedToken alreadyVerified = cached(digest); // A concurrent request may have verified it.
    if (alreadyVerified != null) {
      return alreadyVerified;
    }
    VerifiedToken signed = decode(token);
    if (signed != null) {
      verified.put(digest, signed, CACHE_ENTRY_BYTES + 2L * signed.caller.user().length());
    }
    return signed;
  }

  private @Nullable VerifiedToken decode(String token) {
    // The parts of a JWT have no Base64 padding.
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
        ? new VerifiedToken(
            new Caller(name, revision.longValue()), start.doubleValue(), expiry.doubleValue())
        : null;
  }

  private @Nullable VerifiedToken cached(ByteString digest) {
    return (VerifiedToken) verified.get(digest);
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
