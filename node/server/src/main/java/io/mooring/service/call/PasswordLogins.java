package io.mooring.service.call;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.User;
import io.mooring.api.error.EtcdError;
import io.mooring.api.internalpb.PasswordsAnswer;
import io.mooring.api.internalpb.PasswordsRequest;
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
 * Checks the passwords of all protocols. bcrypt is far too slow for programs that send theirs with
 * each heartbeat, or log in for each stream. So a right password is remembered until it changes, by
 * a digest that is salted with its stored hash, and therefore fits no other hash.
 *
 * <p>A digest is much cheaper to guess than bcrypt. It must never be stored or logged, and goes to
 * other members only over mutual TLS. Any thread.
 */
public final class PasswordLogins {

  private static final String BASIC = "Basic ";

  /** So many fit into a message between members, even with the longest names. */
  private static final int PAGE_SIZE = 128;

  private final Consensus consensus;
  private final PasswordHasher passwords;

  /** At most one for each user. */
  private final NavigableMap<String, VerifiedPassword> verified = new ConcurrentSkipListMap<>();

  /** Grows after each addition. It starts at random, so that other members notice a restart. */
  private final AtomicLong version = new AtomicLong(new SecureRandom().nextLong());

  public PasswordLogins(Consensus consensus, PasswordHasher passwords) {
    this.consensus = consensus;
    this.passwords = passwords;
  }

  /** Returns {@code user:password} from a header {@code Authorization}; null if it has none. */
  public static @Nullable String ofBasic(@Nullable String header) {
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
   * Returns the credentials for a password. While users are on, it fails if that is wrong.
   *
   * @param login {@code user:password}; null for none
   */
  public Future<Credentials> check(Loop loop, long deadlineNs, @Nullable String login) {
    if (login == null) {
      return Future.succeededFuture(Credentials.NONE);
    }
    Password password = new Password(login);
    Credentials credentials = new Credentials(null, null, null, password);
    return consensus.view().auth().enabled()
        ? password.check(loop, deadlineNs).map(credentials)
        : Future.succeededFuture(credentials);
  }

  /**
   * Checks a password against the users of one moment. A remembered one is accepted at once; any
   * other waits for a whole hash, also if there is no such user.
   *
   * @param loop the present loop, on whose clock the deadline is
   * @return fails if the password is wrong, or if too many clients wait
   */
  public Future<Void> verify(
      Loop loop, long deadlineNs, AuthTable auth, String user, String password) {
    ByteString hash = storedHash(auth, user);
    return passwords
        .verify(loop, deadlineNs, user, password, hash.toStringUtf8(), matches(user, hash))
        .compose(
            right ->
                right && !hash.isEmpty()
                    ? Future.succeededFuture()
                    : Future.failedFuture(EtcdError.AUTH_FAILED.exception()));
  }

  private PasswordHasher.Matches matches(String user, ByteString hash) {
    return new PasswordHasher.Matches() {
      @Override
      public boolean contains(byte[] password) {
        byte[] digest = digest(hash, password);
        VerifiedPassword known = verified.get(user);
        return known != null
            && known.getHash().equals(hash)
            && MessageDigest.isEqual(known.getDigest().toByteArray(), digest);
      }

      @Override
      public void add(byte[] password) {
        remember(
            VerifiedPassword.newBuilder()
                .setUser(user)
                .setHash(hash)
                .setDigest(ByteString.copyFrom(digest(hash, password)))
                .build());
      }
    };
  }

  private void remember(VerifiedPassword password) {
    if (isCurrent(password)) {
      verified.put(password.getUser(), password);
      version.incrementAndGet();
    }
  }

  /** Returns a number that changes whenever a password is added. */
  public long version() {
    return version.get();
  }

  /** Returns a page of the remembered passwords, for another member. */
  public PasswordsAnswer page(PasswordsRequest request) {
    PasswordsAnswer.Builder page = PasswordsAnswer.newBuilder().setVersion(version.get());
    if (page.getVersion() != request.getKnownVersion()) {
      verified.tailMap(request.getAfterUser(), false).values().stream()
          .limit(PAGE_SIZE)
          .forEach(page::addPasswords);
    }
    return page.build();
  }

  /** Remembers what another member has verified, if the user has the same hash on this one. */
  public void learn(VerifiedPassword password) {
    VerifiedPassword known = verified.get(password.getUser());
    if (known == null || !known.getHash().equals(password.getHash())) {
      remember(password);
    }
  }

  /** Drops the digests of changed passwords and deleted users, which no login matches any more. */
  public void forgetOutdated() {
    verified.values().removeIf(password -> !isCurrent(password));
  }

  /** Number of users whose password is remembered. */
  public int size() {
    return verified.size();
  }

  private boolean isCurrent(VerifiedPassword password) {
    ByteString hash = storedHash(consensus.view().auth(), password.getUser());
    return !hash.isEmpty() && hash.equals(password.getHash());
  }

  /** Empty if there is no such user, or if it has no password. */
  private static ByteString storedHash(AuthTable auth, String user) {
    User stored = auth.user(user);
    return stored == null ? ByteString.EMPTY : stored.getPassword();
  }

  /**
   * The password of one request. {@link AccessControl} checks it at each step of the request,
   * against the users of that moment. So a query that waits outlasts any change of other users, and
   * also that users are turned on, but not a change of its own password.
   */
  public final class Password {
    private final String user;
    private final String text;

    /** The stored hash that it is known to match; null before its first check. */
    private volatile @Nullable ByteString matchedHash;

    private Password(String login) {
      // Without a colon it is another system's token, which must not be shown as a name.
      int colon = login.indexOf(':');
      this.user = colon < 0 ? "" : login.substring(0, colon);
      this.text = login.substring(colon + 1);
    }

    /** Returns the name that comes with it, unchecked. */
    public String user() {
      return user;
    }

    /** Returns a text that is equal only for the same user and password, and shows neither. */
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
          .compose(
              right -> {
                matchedHash = hash;
                return check(loop, deadlineNs); // the password may have changed meanwhile
              });
    }
  }

  private static byte[] digest(ByteString salt, byte[] password) {
    MessageDigest sha = Digests.sha256();
    sha.update(salt.asReadOnlyByteBuffer());
    return sha.digest(password);
  }
}
