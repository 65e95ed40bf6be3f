package io.mooring.auth;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.IssueToken;
import io.mooring.api.internalpb.IssuedToken;
import io.mooring.api.internalpb.UserRecord;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.auth.Caller;
import io.mooring.raft.Consensus;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * etcd's simple tokens: random letters, a dot, and the log index at which the token was issued.
 * Issuing is replicated, so that every member knows the token. The letters themselves are nowhere
 * but at the client: log and members have their SHA-256 hash, by which a token is also found. So
 * the time of a comparison tells nothing about the letters.
 *
 * <p>A token ends when its user is deleted or gets another password, and when authentication is
 * disabled. Each member forgets a token that it has not seen for the TTL, and all tokens when it
 * restarts. When a member knows too many tokens, it forgets those that were not used for the
 * longest time. The clients then get {@link EtcdError#INVALID_TOKEN} and log in again by
 * themselves.
 *
 * <p>Any thread, except {@link #issued}.
 */
public final class SimpleTokens implements Tokens {

  private static final Logger LOG = LoggerFactory.getLogger(SimpleTokens.class);

  private static final int SECRET_LETTERS = 24; // 136 bits
  private static final int LETTERS = 52;

  /** Sessions that are examined for each new one. */
  private static final int SWEPT_AT_ONCE = 8;

  /** Heap that a session takes. */
  static final int SESSION_BYTES = 320;

  /** Cloned for each token, which is faster than to look the algorithm up. */
  private static final MessageDigest SHA256 = sha256();

  private final Consensus consensus;
  private final long ttlNs;
  private final MemoryAccount memory;
  private final LongSupplier nowNs;
  private final SecureRandom random = new SecureRandom();
  private final ConcurrentMap<ByteString, Session> sessions = new ConcurrentHashMap<>();
  private Iterator<Map.Entry<ByteString, Session>> sweep = sessions.entrySet().iterator();

  /** What this member knows about a token besides its hash. */
  private static final class Session {
    private final String user;
    private final String index;
    private final long authRevision;
    private volatile long lastUsedNs;

    Session(String user, long index, long authRevision, long lastUsedNs) {
      this.user = user;
      this.index = Long.toString(index);
      this.authRevision = authRevision;
      this.lastUsedNs = lastUsedNs;
    }
  }

  /**
   * Creates the tokens of a member.
   *
   * @param memory counts the tokens that it knows
   * @param ttlNs how long a token lives without being used
   * @param nowNs a monotonic clock
   */
  public SimpleTokens(MemoryAccount memory, Consensus consensus, long ttlNs, LongSupplier nowNs) {
    this.consensus = consensus;
    this.ttlNs = ttlNs;
    this.memory = memory;
    this.nowNs = nowNs;
  }

  @Override
  public @Nullable Caller verify(String token, View view) {
    int dot = token.indexOf('.');
    if (dot != SECRET_LETTERS) {
      return null;
    }
    ByteString digest = digest(token.substring(0, dot));
    Session session = sessions.get(digest);
    if (session == null || !token.substring(dot + 1).equals(session.index)) {
      return null;
    }
    long now = nowNs.getAsLong();
    if (isExpired(session, now)
        || session.authRevision < view.auth().credentialRevision(session.user)) {
      forget(digest);
      return null;
    }
    session.lastUsedNs = now;
    return new Caller(session.user, view.auth().revision());
  }

  private boolean isExpired(Session session, long now) {
    return now - session.lastUsedNs > ttlNs;
  }

  /** Waits until this member has applied the command that issued the token, if that is to come. */
  @Override
  public Future<@Nullable Caller> verifyNew(Loop loop, long deadlineNs, String token, View view) {
    String index = token.substring(token.lastIndexOf('.') + 1);
    boolean toCome = index.matches("[0-9]{1,18}") && Long.parseLong(index) > view.appliedIndex();
    return toCome
        ? currentView(loop, deadlineNs).map(newer -> verify(token, newer))
        : Future.succeededFuture(null);
  }

  /** Outlasts a change of leader, which would otherwise cancel the watch that brings the token. */
  private Future<View> currentView(Loop loop, long deadlineNs) {
    return consensus
        .linearizable(loop, deadlineNs)
        .recover(
            cause ->
                cause instanceof EtcdException refused
                        && refused.error() == EtcdError.LEADER_CHANGED
                    ? currentView(loop, deadlineNs)
                    : Future.failedFuture(cause));
  }

  @Override
  public Future<String> issue(Loop loop, long deadlineNs, String user, View view) {
    UserRecord record = view.auth().userRecord(user);
    if (record == null) {
      return Future.failedFuture(EtcdError.AUTH_FAILED.exception());
    }
    String secret = newSecret();
    IssueToken issue =
        IssueToken.newBuilder()
            .setUser(user)
            .setDigest(digest(secret))
            .setCredentialRevision(record.getCredentialRevision())
            .build();
    Command command =
        Command.newBuilder().setAuth(AuthCommand.newBuilder().setIssueToken(issue)).build();
    return consensus
        .propose(loop, command, deadlineNs)
        .compose(
            outcome ->
                outcome.refusal() == null
                    ? Future.succeededFuture(secret + "." + indexOf(outcome))
                    : Future.failedFuture(outcome.refusal().exception()));
  }

  private static long indexOf(Outcome outcome) {
    return ((IssuedToken) Check.present(outcome.response(), "no response")).getIndex();
  }

  @Override
  public void issued(long index, IssueToken token, long authRevision) {
    long now = nowNs.getAsLong();
    sweep(now);
    memory.acquire(SESSION_BYTES);
    Session session = new Session(token.getUser(), index, authRevision, now);
    if (sessions.put(token.getDigest(), session) != null) {
      memory.release(SESSION_BYTES);
    }
  }

  private void forget(ByteString digest) {
    if (sessions.remove(digest) != null) {
      memory.release(SESSION_BYTES);
    }
  }

  /**
   * Examines a few sessions, the next ones at each call. It removes those that have expired, so
   * that their number stays in proportion, and the least recently used one if there are too many.
   */
  private void sweep(long now) {
    Map.Entry<ByteString, Session> oldest = null;
    for (int i = 0; i < SWEPT_AT_ONCE; i++) {
      if (!sweep.hasNext()) {
        sweep = sessions.entrySet().iterator();
        if (!sweep.hasNext()) {
          return;
        }
      }
      Map.Entry<ByteString, Session> next = sweep.next();
      if (isExpired(next.getValue(), now)) {
        forget(next.getKey());
      } else if (oldest == null || next.getValue().lastUsedNs - oldest.getValue().lastUsedNs < 0) {
        oldest = next;
      }
    }
    if (oldest != null && !memory.requestCapacity(SESSION_BYTES)) {
      forget(oldest.getKey());
      LOG.warn(
          "reached the limit of {} auth tokens for this heap size; evicting the least recently"
              + " used, whose clients must authenticate again",
          sessions.size() + 1);
    }
  }

  /** Number of tokens that this member knows. */
  public int size() {
    return sessions.size();
  }

  private String newSecret() {
    StringBuilder letters = new StringBuilder(SECRET_LETTERS);
    byte[] bytes = new byte[2 * SECRET_LETTERS];
    while (letters.length() < SECRET_LETTERS) {
      random.nextBytes(bytes);
      for (int i = 0; i < bytes.length && letters.length() < SECRET_LETTERS; i++) {
        int value = bytes[i] & 0xff;
        if (value < 4 * LETTERS) { // higher ones would make some letters more likely
          int letter = value % LETTERS;
          letters.append((char) (letter < 26 ? 'A' + letter : 'a' + letter - 26));
        }
      }
    }
    return letters.toString();
  }

  /** Returns the SHA-256 hash under which a member keeps a token. */
  static ByteString digest(String secret) {
    try {
      MessageDigest sha256 = (MessageDigest) SHA256.clone();
      return ByteString.copyFrom(sha256.digest(secret.getBytes(StandardCharsets.UTF_8)));
    } catch (CloneNotSupportedException e) {
      throw new IllegalStateException(e); // the digests of every JDK can be cloned
    }
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e); // every JDK has it
    }
  }
}
