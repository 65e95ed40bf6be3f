package io.mooring.auth;

import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.FatalHandler;
import io.mooring.raft.Consensus;
import io.mooring.read.ReaderPool;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The authentication state shared by a member's client event loops: the password hasher, the token
 * provider and their thread pools.
 */
public final class Logins implements AutoCloseable {

  /**
   * The clocks used for token expiry.
   *
   * @param nowNs the monotonic clock, for simple tokens
   * @param unixMs the wall clock, for signed tokens
   */
  public record Clocks(LongSupplier nowNs, LongSupplier unixMs) {}

  private final List<LoginPool> pools;
  private final PasswordHasher passwords;
  private final Tokens tokens;

  private Logins(List<LoginPool> pools, PasswordHasher passwords, Tokens tokens) {
    this.pools = pools;
    this.passwords = passwords;
    this.tokens = tokens;
  }

  /**
   * Reads the JWT keys. Called before anything else starts, because an invalid key file must fail
   * startup.
   *
   * @return null if simple tokens are configured
   * @throws StartupException if a key is unusable; the message names the file and the problem
   */
  public static @Nullable JwtKeys readKeys(NodeConfig.Auth settings) {
    NodeConfig.Jwt jwt = settings.jwt();
    if (jwt == null) {
      return null;
    }
    try {
      return JwtKeys.read(jwt.algorithm(), jwt.publicKey(), jwt.privateKey());
    } catch (IllegalArgumentException e) {
      throw new StartupException("auth-token: " + e.getMessage());
    }
  }

  /**
   * Starts the thread pools.
   *
   * @param keys the result of {@link #readKeys}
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
    LoginPool hashers = LoginPool.of(resources, ledger.account(MemoryUse.WAITING_LOGINS), fatal);
    PasswordHasher passwords = new PasswordHasher(hashers, settings.bcryptCost());
    MemoryAccount memory = ledger.account(MemoryUse.TOKENS);
    if (jwt == null || keys == null) {
      Tokens simple = new SimpleTokens(memory, consensus, settings.tokenTtlNs(), clocks.nowNs());
      return new Logins(List.of(hashers), passwords, simple);
    }
    // Signing has its own threads and memory, so that wrong passwords cannot delay or crowd out
    // token requests.
    LoginPool signers =
        LoginPool.of(resources, ledger.account(MemoryUse.WAITING_SIGNATURES), fatal);
    Tokens signed = new JwtTokens(keys, jwt.ttlNs(), signers, readers, clocks.unixMs(), memory);
    return new Logins(List.of(hashers, signers), passwords, signed);
  }

  /** Returns the number of logins waiting for a hash or a signature. */
  public int waiting() {
    return pools.stream().mapToInt(LoginPool::waiting).sum();
  }

  public PasswordHasher passwords() {
    return passwords;
  }

  public Tokens tokens() {
    return tokens;
  }

  /** Stops the threads. Call it only once clients are no longer served. */
  @Override
  public void close() {
    pools.forEach(LoginPool::close);
  }
}
