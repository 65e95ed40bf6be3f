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
 * Hashes and checks passwords with bcrypt, on the threads of {@link LoginPool}. The hashes are
 * those of etcd: {@code $2a$}, the cost, and 53 characters for salt and digest.
 *
 * <p>Clients that send the same password for the same hash at the same time share one computation.
 * The password is in memory until that ends.
 *
 * <p>Any thread.
 */
public final class PasswordHasher {

  private static final Logger LOG = LoggerFactory.getLogger(PasswordHasher.class);

  private static final int DEFAULT_COST = 10;

  /** Bcrypt uses no more bytes of a password. */
  private static final int MAX_BYTES = 72;

  /** The passwords that are known to match one hash, as the bytes that bcrypt uses. Any thread. */
  public interface Matches {
    boolean contains(byte[] password);

    void add(byte[] password);
  }

  private final LongAdder checks = new LongAdder();
  private final LoginPool pool;
  private final int cost;

  /** A hash that no password has. */
  private final String decoy;

  /**
   * Creates the hasher of a member.
   *
   * @param cost work for a new hash, as a power of two from 4 to 31. As in etcd, 10 is used instead
   *     of another value, with a warning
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
    this.decoy = String.format(Locale.ROOT, "$2a$%02d$", cost) + ".".repeat(53);
  }

  /**
   * Hashes a new password.
   *
   * @param loop the future completes there
   * @param deadlineNs on that loop's clock
   * @param user name of the user that gets the password
   * @return the hash; fails when the password has more than 72 bytes, or when too many clients wait
   */
  public Future<String> hash(Loop loop, long deadlineNs, String user, String password) {
    byte[] bytes = firstBytes(password, MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      return Future.failedFuture(EtcdError.PASSWORD_TOO_LONG.exception());
    }
    Object unshared = new Object(); // each hash needs a salt of its own
    return pool.run(
        loop,
        deadlineNs,
        user,
        unshared,
        () -> new String(BCrypt.withDefaults().hash(cost, bytes), StandardCharsets.US_ASCII));
  }

  /**
   * Checks a password. As in etcd, bytes after the 72nd do not matter. A password that begins with
   * a byte order mark is also tried without it, since clients read passwords from files. It is
   * tried as it is first, since the API stores any password.
   *
   * @param loop the future completes there
   * @param deadlineNs on that loop's clock
   * @param hash null if there is no such user, empty if it has no password. Both take as long as a
   *     wrong password, so that the time does not tell which users exist
   * @param known a password in it is accepted at once, and a right one is added
   * @return whether the password is right; fails when too many clients wait
   */
  public Future<Boolean> verify(
      Loop loop,
      long deadlineNs,
      String user,
      String password,
      @Nullable String hash,
      Matches known) {
    String expected = hash == null || hash.isEmpty() ? decoy : hash;
    Attempt asItIs = new Attempt(expected, firstBytes(password, MAX_BYTES));
    Attempt unmarked =
        new Attempt(expected, firstBytes(ByteOrderMark.removeFromLine(password), MAX_BYTES));
    if (known.contains(asItIs.password) || known.contains(unmarked.password)) {
      return Future.succeededFuture(true);
    }
    return pool.run(loop, deadlineNs, user, asItIs, () -> check(asItIs, known))
        .compose(
            right ->
                right || unmarked.equals(asItIs)
                    ? Future.succeededFuture(right)
                    : pool.run(loop, deadlineNs, user, unmarked, () -> check(unmarked, known)));
  }

  /** Runs on a thread of the pool. */
  private boolean check(Attempt attempt, Matches known) {
    if (known.contains(attempt.password)) {
      return true; // another member has verified it while it waited here
    }
    checks.increment();
    boolean right = attempt.matches();
    if (right) {
      known.add(attempt.password);
    }
    return right;
  }

  /** Number of hashes that were computed to check a password, right or wrong. */
  public long checks() {
    return checks.sum();
  }

  /** Returns the password in UTF-8, cut after some bytes. It may be as long as a request. */
  private static byte[] firstBytes(String password, int count) {
    // One character more, so that the cut does not split the last one, which may be a pair.
    String start = password.substring(0, Math.min(password.length(), count + 1));
    byte[] bytes = start.getBytes(StandardCharsets.UTF_8);
    return bytes.length > count ? Arrays.copyOf(bytes, count) : bytes;
  }

  /** A password for a hash. Equal attempts have the same result. */
  private record Attempt(String hash, byte[] password) {

    boolean matches() {
      try {
        byte[] expected = hash.getBytes(StandardCharsets.US_ASCII);
        return BCrypt.verifyer().verify(password, expected).verified;
      } catch (IllegalArgumentException malformed) {
        return false; // administrators may store any text as a hash
      }
    }

    /** Compares passwords in constant time: one of them may be a guess, the other the real one. */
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
