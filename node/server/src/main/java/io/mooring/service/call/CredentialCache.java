package io.mooring.service.call;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.User;
import io.mooring.api.error.EtcdError;
import io.mooring.api.internalpb.PasswordsRequest;
import io.mooring.api.internalpb.PasswordsResponse;
import io.mooring.api.internalpb.VerifiedPassword;
import io.mooring.api.util.Digests;
import io.mooring.auth.PasswordHasher;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Caller;
import io.mooring.raft.Consensus;
import io.vertx.core.Future;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Verifies and caches passwords for all APIs. bcrypt is far too slow for clients that send their
 * password with every heartbeat, or log in for every stream. A correct password is therefore cached
 * until it changes. The cache stores a digest that is salted with the user's stored hash, and is
 * therefore valid only for that hash.
 *
 * <p>A digest is much cheaper to brute-force than a bcrypt hash. It must never be persisted or
 * logged, and is sent to other members only over mutual TLS. Thread-safe.
 */
public final class CredentialCache {

  private static final String BASIC = "Basic ";

  /** This many entries fit in one peer message, even with the longest user names. */
  private static final int PAGE_SIZE = 128;

  private final Consensus consensus;
  private final PasswordHasher passwords;

  /** At most one entry per user. */
  private final NavigableMap<String, VerifiedPassword> verified = new ConcurrentSkipListMap<>();

  /**
   * Incremented after each addition. It starts at a random value, so that other members notice a
   * restart.
   */
  private final AtomicLong version = new AtomicLong(new SecureRandom().nextLong());

  public CredentialCache(Consensus consensus, PasswordHasher passwords) {
    this.consensus = consensus;
    this.passwords = passwords;
  }

  /**
   * Extracts {@code user:password} from an {@code Authorization} header. Returns null if it has no
   * Basic credentials.
   */
  public static @Nullable String parseBasicAuth(@Nullable String header) {
    if (header == null || !header.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
      return null;
    }
    try {
      return new String(
          Base64.getDecoder().decode(header.substring(BASIC.length()).strip()), UTF_8);
    } catch (IllegalArgumentException malformed) {
      return "";
    }
  }

  /**
   * Returns the credentials for a password. With authentication enabled, fails if the password is
   * wrong.
   *
   * @param userAndPassword {@code user:password}, or null if there is none
   */
  public Future<Credentials> check(Loop loop, long deadlineNs, @Nullable String userAndPassword) {
    if (userAndPassword == null) {
      return Future.succeededFuture(Credentials.NONE);
    }
    Password password = new Password(userAndPassword);
    Credentials credentials = new Credentials(null, null, null, password);
    return consensus.view().auth().enabled()
        ? password.check(loop, deadlineNs).map(credentials)
        : Future.succeededFuture(credentials);
  }

  /**
   * Verifies a password against the given users. A cached password is accepted immediately. Any
   * other password costs a full hash, even if the user does not exist.
   *
   * @param loop the current event loop, whose clock the deadline uses
   * @return a future that fails if the password is wrong or too many clients are waiting
   */
  public Future<Void> verify(
      Loop loop, long deadlineNs, AuthTable auth, String user, String password) {
    ByteString hash = storedHash(auth, user);
    return passwords
        .verify(
            loop, deadlineNs, user, password, hash.toStringUtf8(), verifiedPasswordsOf(user, hash))
        .compose(correct ->
            correct && !hash.isEmpty()
                ? Future.succeededFuture()
                : Future.failedFuture(EtcdError.AUTH_FAILED.exception()));
  }

  /** Returns whether {@link #verify} would accept a password without hashing it. */
  public boolean isCached(AuthTable auth, String user, String password) {
    return verifiedPasswordsOf(user, storedHash(auth, user)).contains(password.getBytes(UTF_8));
  }

  private PasswordHasher.VerifiedPasswords verifiedPasswordsOf(String user, ByteString hash) {
    return new PasswordHasher.VerifiedPasswords() {
      @Override
      public boolean contains(byte[] password) {
        byte[] digest = digest(hash, password);
        VerifiedPassword cached = verified.get(user);
        return cached != null
            && cached.getHash().equals(hash)
            && MessageDigest.isEqual(cached.getDigest().toByteArray(), digest);
      }

      @Override
      public void add(byte[] password) {
        cacheIfCurrent(
            VerifiedPassword.newBuilder()
                .setUser(user)
                .setHash(hash)
                .setDigest(ByteString.copyFrom(digest(hash, password)))
                .build());
      }
    };
  }

  private void cacheIfCurrent(VerifiedPassword password) {
    if (isCurrent(password)) {
      verified.put(password.getUser(), password);
      version.incrementAndGet();
    }
  }

  /** Returns a number that changes whenever a password is added. */
  public long version() {
    return version.get();
  }

  /** Returns a page of the cached digests, for another member. */
  public PasswordsResponse page(PasswordsRequest request) {
    PasswordsResponse.Builder page = PasswordsResponse.newBuilder().setVersion(version.get());
    if (page.getVersion() != request.getKnownVersion()) {
      verified.tailMap(request.getAfterUser(), false).values().stream()
          .limit(PAGE_SIZE)
          .forEach(page::addPasswords);
    }
    return page.build();
  }

  /**
   * Caches a password that another member has verified, if the user has the same hash on this
   * member.
   */
  public void addFromPeer(VerifiedPassword password) {
    VerifiedPassword cached = verified.get(password.getUser());
    if (cached == null || !cached.getHash().equals(password.getHash())) {
      cacheIfCurrent(password);
    }
  }

  /** Drops the digests for changed passwords and deleted users, which can no longer match. */
  public void evictOutdated() {
    verified.values().removeIf(password -> !isCurrent(password));
  }

  /** Returns the number of users with a cached password. */
  public int size() {
    return verified.size();
  }

  private boolean isCurrent(VerifiedPassword password) {
    ByteString hash = storedHash(consensus.view().auth(), password.getUser());
    return !hash.isEmpty() && hash.equals(password.getHash());
  }

  /** Returns an empty hash if the user does not exist or has no password. */
  private static ByteString storedHash(AuthTable auth, String user) {
    User stored = auth.user(user);
    return stored == null ? ByteString.EMPTY : stored.getPassword();
  }

  /**
   * The password of one request. {@link AccessControl} rechecks it against the current users at
   * each step of the request. A blocking query therefore survives changes to other users and the
   * enabling of authentication, but not a change to its own password.
   */
  public final class Password {
    private final String user;
    private final String text;

    /** The stored hash that this password is known to match; null before the first check. */
    private volatile @Nullable ByteString matchedHash;

    private Password(String userAndPassword) {
      // Without a colon, this is another system's token, which must not be shown as a user name.
      int colon = userAndPassword.indexOf(':');
      this.user = colon < 0 ? "" : userAndPassword.substring(0, colon);
      this.text = userAndPassword.substring(colon + 1);
    }

    /** Returns the unverified user name. */
    public String user() {
      return user;
    }

    /** Returns a string that identifies this user and password without revealing either. */
    public String fingerprint() {
      return HexFormat.of()
          .formatHex(digest(ByteString.copyFromUtf8(user + ":"), text.getBytes(UTF_8)));
    }

    Future<Caller> check(Loop loop, long deadlineNs) {
      AuthTable auth = consensus.view().auth();
      ByteString hash = storedHash(auth, user);
      if (hash.equals(matchedHash)) {
        return Future.succeededFuture(new Caller(user, auth.revision()));
      }
      return verify(loop, deadlineNs, auth, user, text)
          .compose(correct -> {
            matchedHash = hash;
            return check(loop, deadlineNs); // The password may have changed meanwhile.
          });
    }
  }

  private static byte[] digest(ByteString salt, byte[] password) {
    MessageDigest sha = Digests.sha256();
    sha.update(salt.asReadOnlyByteBuffer());
    return sha.digest(password);
  }
}
