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
   * Checks a password against this member's state.
   *
   * @param login {@code user:password}; null for none
   * @return no credentials while users are off; fails if the password is wrong
   */
  public Future<Credentials> check(Loop loop, long deadlineNs, @Nullable String login) {
    AuthTable auth = consensus.view().auth();
    if (!auth.enabled() || login == null) {
      return Future.succeededFuture(Credentials.NONE);
    }
    String[] parts = login.split(":", 2);
    String name = parts[0];
    String password = parts.length == 2 ? parts[1] : "";
    User user = auth.user(name);
    ByteString hash = user == null ? ByteString.EMPTY : user.getPassword();
    byte[] digest = digest(hash, password);
    Verified known = verified.get(name);
    if (known != null && known.hash.equals(hash) && MessageDigest.isEqual(known.digest, digest)) {
      return Future.succeededFuture(Credentials.of(new Caller(name, auth.revision())));
    }
    return passwords
        .verify(loop, deadlineNs, name, password, hash.toStringUtf8())
        .compose(
            right -> {
              if (!right || hash.isEmpty()) {
                return Future.failedFuture(EtcdError.AUTH_FAILED.exception());
              }
              verified.keySet().removeIf(other -> !other.equals(name) && auth.user(other) == null);
              verified.put(name, new Verified(hash, digest));
              return check(loop, deadlineNs, login); // the password may have changed meanwhile
            });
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
