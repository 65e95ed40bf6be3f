package io.mooring.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import io.mooring.api.error.EtcdError;
import io.mooring.api.os.ByteOrderMark;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hashes and verifies passwords with bcrypt, on {@link LoginPool} threads. Hashes have etcd's
 * format: {@code $2a$}, the cost, and 53 characters of salt and digest.
 *
 * <p>Concurrent attempts with the same password and hash share one computation. The password stays
 * in memory until that computation finishes.
 *
 * <p>Thread-safe.
 */
public final class PasswordHasher {

  private static final Logger LOG = LoggerFactory.getLogger(PasswordHasher.class);

  private static final int DEFAULT_COST = 10;

  /** Bcrypt uses only this many bytes of a password. */
  private static final int MAX_BYTES = 72;

  /**
   * The passwords known to match one hash, in the form of the bytes that bcrypt uses. Thread-safe.
   */
  public interface VerifiedPasswords {
    boolean contains(byte[] password);

    void add(byte[] password);
  }

  private final LongAdder checks = new LongAdder();
  private final LoginPool pool;
  private final int cost;

  /** A hash that no password matches. */
  private final String decoyHash;

  /**
   * Creates a member's hasher.
   *
   * @param cost the base-2 logarithm of the work for a new hash, from 4 to 31. As in etcd, any
   *     other value is replaced by 10, with a warning
   */
  public PasswordHasher(LoginPool pool, int cost) {
    this.pool = pool;
    if (cost < BCrypt.MIN_COST || cost > BCrypt.MAX_COST) {
      LOG.warn(
          "bcrypt-cost: {} must be from {} to {}; using {}",
          cost,
          BCrypt.MIN_COST,
          BCrypt.MAX_COST,
          DEFAULT_COST);
      cost = DEFAULT_COST;
    }
    this.cost = cost;
    this.decoyHash = String.format(Locale.ROOT, "$2a$%02d$", cost) + ".".repeat(53);
  }

  /**
   * Hashes a new password.
   *
   * @param loop the event loop on which the future completes
   * @param deadlineNs the deadline on that loop's clock
   * @param user the user whose password is being set
   * @return the hash; fails if the password is longer than 72 bytes or too many clients are waiting
   */
  public Future<String> hash(Loop loop, long deadlineNs, String user, String password) {
    byte[] bytes = firstBytes(password, MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      return Future.failedFuture(EtcdError.PASSWORD_TOO_LONG.exception());
    }
    Object unshared = new Object(); // Each hash needs its own salt.
    return pool.run(
        loop,
        deadlineNs,
        user,
        unshared,
        () -> new String(BCrypt.withDefaults().hash(cost, bytes), StandardCharsets.US_ASCII));
  }

  /**
   * Verifies a password. As in etcd, only the first 72 bytes matter. A password that begins with a
   * byte order mark is also tried without it, because clients read passwords from files. The
   * unmodified password is tried first, because the API can store any password.
   *
   * @param loop the event loop on which the future completes
   * @param deadlineNs the deadline on that loop's clock
   * @param hash null if the user does not exist, or empty if the user has no password. Both cases
   *     take as long as a wrong password, so that timing does not reveal which users exist
   * @param verifiedPasswords passwords to accept without hashing; a correct password is added to it
   * @return whether the password is correct; fails if too many clients are waiting
   */
  public Future<Boolean> verify(
      Loop loop,
      long deadlineNs,
      String user,
      String password,
      @Nullable String hash,
      VerifiedPasswords verifiedPasswords) {
    String expected = hash == null || hash.isEmpty() ? decoyHash : hash;
    Attempt verbatim = new Attempt(expected, firstBytes(password, MAX_BYTES));
    Attempt withoutBom =
        new Attempt(expected, firstBytes(ByteOrderMark.removeFromLine(password), MAX_BYTES));
    if (verifiedPasswords.contains(verbatim.password)
        || verifiedPasswords.contains(withoutBom.password)) {
      return Future.succeededFuture(true);
    }
    return pool.run(loop, deadlineNs, user, verbatim, () -> check(verbatim, verifiedPasswords))
        .compose(correct ->
            correct || withoutBom.equals(verbatim)
                ? Future.succeededFuture(correct)
                : pool.run(
                    loop,
                    deadlineNs,
                    user,
                    withoutBom,
                    () -> check(withoutBom, verifiedPasswords)));
  }

  /** Runs on a pool thread. */
  private boolean check(Attempt attempt, VerifiedPasswords verifiedPasswords) {
    if (verifiedPasswords.contains(attempt.password)) {
      return true; // Another member verified it while this task was queued.
    }
    checks.increment();
    boolean correct = attempt.matches();
    if (correct) {
      verifiedPasswords.add(attempt.password);
    }
    return correct;
  }

  /** Returns the number of hashes computed to verify passwords, whether correct or not. */
  public long checks() {
    return checks.sum();
  }

  /**
   * Returns at most {@code count} bytes of the password in UTF-8. The password may be as large as a
   * request, so only its beginning is encoded.
   */
  private static byte[] firstBytes(String password, int count) {
    // Take one extra char, so that the last character needed is not a split surrogate pair.
    String start = password.substring(0, Math.min(password.length(), count + 1));
    byte[] bytes = start.getBytes(StandardCharsets.UTF_8);
    return bytes.length > count ? Arrays.copyOf(bytes, count) : bytes;
  }

  /** A password to verify against a hash. Equal attempts have the same result. */
  private record Attempt(String hash, byte[] password) {

    boolean matches() {
      try {
        byte[] expected = hash.getBytes(StandardCharsets.US_ASCII);
        return BCrypt.verifyer().verify(password, expected).verified;
      } catch (IllegalArgumentException malformed) {
        return false; // Administrators can store any text as a hash.
      }
    }

    /** Compares passwords in constant time, because one may be a guess and the other correct. */
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Attempt attempt
          && hash.equals(attempt.hash)
          && MessageDigest.isEqual(password, attempt.password);
    }

    @Override
    public int hashCode() {
      return hash.hashCode();
    }
  }
}
