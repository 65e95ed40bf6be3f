package io.mooring.auth;

import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.base.StartException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.FatalHandler;
import io.mooring.raft.Consensus;
import io.mooring.read.ReaderPool;
import java.util.List;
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

  private final List<LoginPool> pools;
  private final PasswordHasher passwords;
  private final Tokens tokens;

  private Logins(List<LoginPool> pools, PasswordHasher passwords, Tokens tokens) {
    this.pools = pools;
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
    LoginPool hashers = LoginPool.of(resources, ledger.account(MemoryUse.WAITING_LOGINS), fatal);
    PasswordHasher passwords = new PasswordHasher(hashers, settings.bcryptCost());
    MemoryAccount memory = ledger.account(MemoryUse.TOKENS);
    if (jwt == null || keys == null) {
      Tokens simple = new SimpleTokens(memory, consensus, settings.tokenTtlNs(), clocks.nowNs());
      return new Logins(List.of(hashers), passwords, simple);
    }
    // Threads and memory of their own, so that wrong passwords neither delay nor displace a token.
    LoginPool signers =
        LoginPool.of(resources, ledger.account(MemoryUse.WAITING_SIGNATURES), fatal);
    Tokens signed = new JwtTokens(keys, jwt.ttlNs(), signers, readers, clocks.unixMs(), memory);
    return new Logins(List.of(hashers, signers), passwords, signed);
  }

  /** Logins that wait for a computation. */
  public int waiting() {
    return pools.stream().mapToInt(LoginPool::waiting).sum();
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
    pools.forEach(LoginPool::close);
  }
}
