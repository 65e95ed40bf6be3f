package io.mooring.auth;

import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.base.StartException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.FatalHandler;
import io.mooring.raft.Consensus;
import io.mooring.read.ReaderPool;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What all client loops of a member share to log users in: passwords, tokens, and the threads that
 * compute for them.
 */
public final class Logins implements AutoCloseable {

  /**
   * The clocks by which tokens expire.
   *
   * @param nowNs monotonic, for simple tokens
   * @param unixMs the time of day, for signed tokens
   */
  public record Clocks(LongSupplier nowNs, LongSupplier unixMs) {}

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
  public static @Nullable JwtKeys readKeys(NodeConfig.Auth settings) {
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
   */
  public static Logins start(
      NodeConfig.Auth settings,
      @Nullable JwtKeys keys,
      Resources resources,
      MemoryLedger ledger,
      Consensus consensus,
      ReaderPool readers,
      Clocks clocks,
      FatalHandler fatal) {
    NodeConfig.Jwt jwt = settings.jwt();
    LoginPool pool = LoginPool.of(resources, ledger.account(MemoryUse.WAITING_LOGINS), fatal);
    return new Logins(
        pool,
        new PasswordHasher(pool, settings.bcryptCost()),
        jwt == null || keys == null
            ? new SimpleTokens(
                ledger.account(MemoryUse.TOKENS), consensus, settings.tokenTtlNs(), clocks.nowNs())
            : new JwtTokens(
                keys,
                jwt.ttlNs(),
                pool,
                readers,
                clocks.unixMs(),
                ledger.account(MemoryUse.TOKENS)));
  }

  /** Logins that wait for a computation. */
  public int waiting() {
    return pool.waiting();
  }

  public PasswordHasher passwords() {
    return passwords;
  }

  public Tokens tokens() {
    return tokens;
  }

  /** Ends the threads. To be called when no client is served any more. */
  @Override
  public void close() {
    pool.close();
  }
}
