package io.mooring.auth;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.IssueToken;
import io.mooring.api.internalpb.IssuedToken;
import io.mooring.api.internalpb.UserRecord;
import io.mooring.api.util.Digests;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.auth.Caller;
import io.mooring.raft.Availability;
import io.mooring.raft.Consensus;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * etcd's simple tokens: a secret of random letters, a dot, and the Raft log index at which the
 * token was issued. Tokens are issued through Raft, so every member knows them, except those that a
 * member issues while it has no leader. Only the client has the secret. The Raft log and the
 * members store its SHA-256 hash, which is also the lookup key, so comparison timing reveals
 * nothing about the secret.
 *
 * <p>A token becomes invalid when its user is deleted, the user's password changes, or
 * authentication is disabled. A member forgets a token that it has not seen for the TTL, and
 * forgets all tokens on restart. When it has too many tokens, it evicts the least recently used.
 * The affected clients get {@link EtcdError#INVALID_TOKEN} and reauthenticate automatically.
 *
 * <p>Thread-safe.
 */
public final class SimpleTokens implements Tokens {

  private static final Logger LOG = LoggerFactory.getLogger(SimpleTokens.class);

  private static final int SECRET_LETTERS = 24; // 136 bits
  private static final int LETTERS = 52;

  /** Number of existing sessions to sweep for each new one. */
  private static final int SWEEP_BATCH_SIZE = 8;

  /** Heap used by one session. */
  static final int SESSION_BYTES = 320;

  /** Cloned for each token, which is faster than looking up the algorithm. */
  private static final MessageDigest SHA256 = Digests.sha256();

  private final Consensus consensus;
  private final long ttlNs;
  private final MemoryAccount memory;
  private final LongSupplier nowNs;
  private final SecureRandom random = new SecureRandom();
  private final ConcurrentMap<ByteString, Session> sessions = new ConcurrentHashMap<>();

  /** Guards {@link #sweep}. Only tokens that are issued locally come from several threads. */
  private final AtomicBoolean sweeping = new AtomicBoolean();

  private Iterator<Map.Entry<ByteString, Session>> sweep = sessions.entrySet().iterator();

  /** The state of a token on this member, apart from its hash. */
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
   * Creates a member's token provider.
   *
   * @param memory the account for the known tokens
   * @param ttlNs the idle time after which a token expires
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
    return verifier(token).verify(view);
  }

  @Override
  public Verifier verifier(String token) {
    int dot = token.indexOf('.');
    if (dot != SECRET_LETTERS) {
      return view -> null;
    }
    ByteString digest = digest(token.substring(0, dot));
    String index = token.substring(dot + 1);
    return view -> verifySession(digest, index, view);
  }

  private @Nullable Caller verifySession(ByteString digest, String index, View view) {
    Session session = sessions.get(digest);
    if (session == null || !index.equals(session.index)) {
      return null;
    }
    long now = nowNs.getAsLong();
    if (isExpired(session, now)
        || session.authRevision < view.auth().credentialRevision(session.user)) {
      removeSession(digest);
      return null;
    }
    session.lastUsedNs = now;
    return new Caller(session.user, view.auth().revision());
  }

  private boolean isExpired(Session session, long now) {
    return now - session.lastUsedNs > ttlNs;
  }

  /**
   * If the token's log index is not yet applied, waits for this member to catch up and verifies the
   * token again. A member without a leader cannot catch up, so it makes the client log in again.
   */
  @Override
  public Future<@Nullable Caller> verifyNew(Loop loop, long deadlineNs, String token, View view) {
    String index = token.substring(token.lastIndexOf('.') + 1);
    boolean notYetApplied =
        index.matches("[0-9]{1,18}") && Long.parseLong(index) > view.appliedIndex();
    return notYetApplied && !Availability.rejectsWrites(consensus)
        ? currentView(loop, deadlineNs).map(newer -> verify(token, newer))
        : Future.succeededFuture(null);
  }

  /**
   * Retries after a leader change, which would otherwise cancel the watch that presented the token.
   */
  private Future<View> currentView(Loop loop, long deadlineNs) {
    return consensus
        .linearizable(loop, deadlineNs)
        .recover(cause ->
            EtcdException.is(cause, EtcdError.LEADER_CHANGED)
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
        .compose(outcome ->
            outcome.rejection() == null
                ? Future.succeededFuture(secret + "." + indexOf(outcome))
                : Future.failedFuture(outcome.rejection().exception()));
  }

  @Override
  public Future<String> issueLocally(Loop loop, long deadlineNs, String user, View view) {
    String secret = newSecret();
    IssueToken token = IssueToken.newBuilder().setUser(user).setDigest(digest(secret)).build();
    onIssued(view.appliedIndex(), token, view.auth().revision());
    return Future.succeededFuture(secret + "." + view.appliedIndex());
  }

  @Override
  public boolean detectsStaleView() {
    return true;
  }

  private static long indexOf(Outcome outcome) {
    return ((IssuedToken) Check.present(outcome.response(), "no response")).getIndex();
  }

  @Override
  public void onIssued(long index, IssueToken token, long authRevision) {
    long now = nowNs.getAsLong();
    if (sweeping.compareAndSet(false, true)) {
      sweep(now);
      sweeping.set(false);
    }
    memory.acquire(SESSION_BYTES);
    Session session = new Session(token.getUser(), index, authRevision, now);
    if (sessions.put(token.getDigest(), session) != null) {
      memory.release(SESSION_BYTES);
    }
  }

  private void removeSession(ByteString digest) {
    if (sessions.remove(digest) != null) {
      memory.release(SESSION_BYTES);
    }
  }

  /**
   * Examines the next few sessions in a rolling sweep. Removes the expired ones, which keeps their
   * share of the map bounded. If memory is full, also evicts the least recently used of those
   * examined.
   */
  private void sweep(long now) {
    Map.Entry<ByteString, Session> oldest = null;
    for (int i = 0; i < SWEEP_BATCH_SIZE; i++) {
      if (!sweep.hasNext()) {
        sweep = sessions.entrySet().iterator();
        if (!sweep.hasNext()) {
          return;
        }
      }
      Map.Entry<ByteString, Session> next = sweep.next();
      if (isExpired(next.getValue(), now)) {
        removeSession(next.getKey());
      } else if (oldest == null || next.getValue().lastUsedNs - oldest.getValue().lastUsedNs < 0) {
        oldest = next;
      }
    }
    if (oldest != null && !memory.requestCapacity(SESSION_BYTES)) {
      removeSession(oldest.getKey());
      LOG.warn(
          "reached the limit of {} auth tokens for this heap size; evicting the least recently"
              + " used, whose clients must authenticate again",
          sessions.size() + 1);
    }
  }

  /** Returns the number of tokens that this member knows. */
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
        if (value < 4 * LETTERS) { // Higher values would bias the letters.
          int letter = value % LETTERS;
          letters.append((char) (letter < 26 ? 'A' + letter : 'a' + letter - 26));
        }
      }
    }
    return letters.toString();
  }

  /** Returns the SHA-256 hash under which a member stores a token. */
  static ByteString digest(String secret) {
    try {
      MessageDigest sha256 = (MessageDigest) SHA256.clone();
      return ByteString.copyFrom(sha256.digest(secret.getBytes(StandardCharsets.UTF_8)));
    } catch (CloneNotSupportedException e) {
      throw new IllegalStateException(e); // Every JDK's digests are cloneable.
    }
  }
}
