package io.mooring.service.call;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.User;
import io.mooring.api.error.EtcdError;
import io.mooring.auth.PasswordHasher;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Caller;
import io.mooring.raft.Consensus;
import io.vertx.core.Future;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates programs that send their password with every request, since they cannot renew a
 * token. A right password is remembered, by a salted digest, until it changes: bcrypt is far too
 * slow for each heartbeat. Any thread.
 */
public final class PasswordLogins {

  private static final String BASIC = "Basic ";

  private record Verified(ByteString hash, byte[] digest) {}

  private final Consensus consensus;
  private final PasswordHasher passwords;
  private final Map<String, Verified> verified = new ConcurrentHashMap<>();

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
      return HexFormat.of().formatHex(digest(ByteString.copyFromUtf8(user + ":"), text));
    }

    Future<Caller> check(Loop loop, long deadlineNs) {
      AuthTable auth = consensus.view().auth();
      User stored = auth.user(user);
      ByteString hash = stored == null ? ByteString.EMPTY : stored.getPassword();
      if (hash.equals(matchedHash) || isVerified(hash)) {
        matchedHash = hash;
        return Future.succeededFuture(new Caller(user, auth.revision()));
      }
      return passwords
          .verify(loop, deadlineNs, user, text, hash.toStringUtf8())
          .compose(
              right -> {
                if (!right || hash.isEmpty()) {
                  return Future.failedFuture(EtcdError.AUTH_FAILED.exception());
                }
                verified
                    .keySet()
                    .removeIf(other -> !other.equals(user) && auth.user(other) == null);
                verified.put(user, new Verified(hash, digest(hash, text)));
                return check(loop, deadlineNs); // the password may have changed meanwhile
              });
    }

    private boolean isVerified(ByteString hash) {
      Verified known = verified.get(user);
      return known != null
          && known.hash.equals(hash)
          && MessageDigest.isEqual(known.digest, digest(hash, text));
    }
  }

  private static byte[] digest(ByteString salt, String password) {
    try {
      MessageDigest sha = MessageDigest.getInstance("SHA-256");
      sha.update(salt.asReadOnlyByteBuffer());
      return sha.digest(password.getBytes(UTF_8));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-256", e);
    }
  }
}
