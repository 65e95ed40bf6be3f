package io.mooring.service.call;

import io.mooring.api.internalpb.PasswordsAnswer;
import io.mooring.api.internalpb.PasswordsRequest;
import io.mooring.machine.auth.AuthTable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;

/**
 * Keeps {@link PasswordLogins} up to date with the users, and with the passwords that other members
 * have verified. When a member stops, all its clients log in at the others at once. To hash the
 * passwords of some hundred users then would take longer than their leases last.
 *
 * <p>No login waits for this. If a member does not answer, for example because it lacks mutual TLS,
 * its passwords are hashed here once more. Confined to one loop.
 */
public final class PasswordSync {

  /** If a member dies, the others lack at most what it hashed in this time plus a ping interval. */
  public static final long PERIOD_NS = TimeUnit.SECONDS.toNanos(1);

  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

  /** The way to the other members. */
  @FunctionalInterface
  public interface Network {
    /** Asks a member for a {@linkplain PasswordLogins#page page}; completes on the same loop. */
    Future<PasswordsAnswer> passwords(long memberId, PasswordsRequest request, long timeoutNs);
  }

  private final PasswordLogins logins;
  private final Supplier<AuthTable> users;
  private final Supplier<List<Long>> peers;
  private final LongUnaryOperator reportedVersions;
  private final Network network;

  /** The members whose answer is awaited. */
  private final Set<Long> fetching = new HashSet<>();

  /** By member: the version of its passwords that was fetched at {@link #authRevision}. */
  private final Map<Long, Long> versions = new HashMap<>();

  private long authRevision;

  /**
   * Creates the task of a member.
   *
   * @param peers the ids of the other members that are connected
   * @param reportedVersions the cache version that a member has last reported, or 0. A member is
   *     not polled while that version has been fetched
   */
  public PasswordSync(
      PasswordLogins logins,
      Supplier<AuthTable> users,
      Supplier<List<Long>> peers,
      LongUnaryOperator reportedVersions,
      Network network) {
    this.logins = logins;
    this.users = users;
    this.peers = peers;
    this.reportedVersions = reportedVersions;
    this.network = network;
  }

  /**
   * To be called once in each {@link #PERIOD_NS}.
   *
   * @return succeeds when each member that this call asks has answered or failed
   */
  public Future<Void> run() {
    AuthTable auth = users.get();
    if (auth.revision() != authRevision) {
      authRevision = auth.revision();
      logins.forgetOutdated();
      versions.clear(); // this member has ignored the passwords that it had not applied yet
    }
    List<Long> connected = auth.enabled() ? peers.get() : List.of();
    versions.keySet().retainAll(connected);
    return Future.join(connected.stream().map(this::fetch).toList()).otherwiseEmpty().mapEmpty();
  }

  private Future<Long> fetch(long memberId) {
    long known = versions.getOrDefault(memberId, 0L);
    boolean upToDate = known != 0 && known == reportedVersions.applyAsLong(memberId);
    if (upToDate || !fetching.add(memberId)) {
      return Future.succeededFuture();
    }
    long revisionAtStart = authRevision;
    return fetchPages(memberId, PasswordsRequest.newBuilder().setKnownVersion(known).build())
        .onComplete(
            version -> {
              fetching.remove(memberId);
              if (version.succeeded() && revisionAtStart == authRevision) {
                versions.put(memberId, version.result());
              }
            });
  }

  /** Returns the version of the first page, since a later addition may belong on that page. */
  private Future<Long> fetchPages(long memberId, PasswordsRequest first) {
    Promise<Long> version = Promise.promise();
    network
        .passwords(memberId, first, TIMEOUT_NS)
        .onSuccess(page -> learn(memberId, page, page.getVersion(), version))
        .onFailure(version::fail);
    return version.future();
  }

  /** Learns a page and all that follow it. A chain of futures would take stack for each page. */
  private void learn(long memberId, PasswordsAnswer page, long firstVersion, Promise<Long> done) {
    if (page.getPasswordsCount() == 0) {
      done.complete(firstVersion);
      return;
    }
    page.getPasswordsList().forEach(logins::learn);
    String last = page.getPasswords(page.getPasswordsCount() - 1).getUser();
    network
        .passwords(memberId, PasswordsRequest.newBuilder().setAfterUser(last).build(), TIMEOUT_NS)
        .onSuccess(next -> learn(memberId, next, firstVersion, done))
        .onFailure(done::fail);
  }
}
