package io.mooring.member;

import io.mooring.auth.JwtKeys;
import io.mooring.auth.JwtTokens;
import io.mooring.auth.LoginPool;
import io.mooring.auth.PasswordHasher;
import io.mooring.auth.SimpleTokens;
import io.mooring.auth.Tokens;
import io.mooring.base.StartException;
import io.mooring.config.NodeConfig;
import io.mooring.read.ReaderPool;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What all client loops of a member share to log users in: passwords, tokens, and the threads that
 * compute for them.
 */
final class Logins implements AutoCloseable {

  private final LoginPool pool;
  private final PasswordHasher passwords;
  private final Tokens tokens;

  private Logins(LoginPool pool, PasswordHasher passwords, Tokens tokens) {
    this.pool = pool;
    this.passwords = passwords;
    this.tokens = tokens;
  }

  /**
   * Reads the keys of signed tokens. Called before anything else starts, since a wrong file must
   * end the start.
   *
   * @return null for simple tokens
   * @throws StartException names the file, and the rule that it breaks
   */
  static @Nullable JwtKeys readKeys(NodeConfig.Auth settings) {
    NodeConfig.Jwt jwt = settings.jwt();
    if (jwt == null) {
      return null;
    }
    try {
      return JwtKeys.read(jwt.algorithm(), jwt.publicKey(), jwt.privateKey());
    } catch (IllegalArgumentException e) {
      throw new StartException("auth-token: " + e.getMessage());
    }
  }

  /**
   * Starts the threads.
   *
   * @param keys as {@link #readKeys} returned them
   * @param nowNs a monotonic clock
   */
  static Logins start(
      MemberCore core, @Nullable JwtKeys keys, ReaderPool readers, LongSupplier nowNs) {
    NodeConfig.Auth settings = core.config().auth();
    NodeConfig.Jwt jwt = settings.jwt();
    LoginPool pool = LoginPool.of(core.resources(), core.fatal());
    core.metrics()
        .gauge("mooring_logins_waiting", "Logins that wait for a computation.", pool::waiting);
    return new Logins(
        pool,
        new PasswordHasher(pool, settings.bcryptCost()),
        jwt == null || keys == null
            ? new SimpleTokens(
                core.resources(),
                core.raft(),
                settings.tokenTtlNs(),
                core.hooks().tokenClock(nowNs, TimeUnit.NANOSECONDS))
            : new JwtTokens(
                keys,
                jwt.ttlNs(),
                pool,
                readers,
                core.hooks()
                    .tokenClock(() -> Instant.now().toEpochMilli(), TimeUnit.MILLISECONDS)));
  }

  PasswordHasher passwords() {
    return passwords;
  }

  Tokens tokens() {
    return tokens;
  }

  /** Ends the threads. To be called when no client is served any more. */
  @Override
  public void close() {
    pool.close();
  }
}
