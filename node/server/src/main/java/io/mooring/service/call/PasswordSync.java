package io.mooring.service.call;

import io.mooring.api.internalpb.PasswordsRequest;
import io.mooring.api.internalpb.PasswordsResponse;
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
 * Keeps {@link CredentialCache} up to date with user changes, and with the passwords that other
 * members have verified. When a member stops, all of its clients log in to the other members
 * simultaneously. Hashing the passwords of a few hundred users at that point would take longer than
 * their leases last.
 *
 * <p>Logins never wait for this task. If a member does not respond, for example because mutual TLS
 * is not configured, its passwords are simply hashed again here. Confined to one event loop.
 */
public final class PasswordSync {

  /**
   * If a member fails, the others are missing at most the passwords that it hashed in the last
   * period plus one ping interval.
   */
  public static final long PERIOD_NS = TimeUnit.SECONDS.toNanos(1);

  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

  /** The transport to other members. */
  @FunctionalInterface
  public interface Network {
    /**
     * Requests a {@linkplain CredentialCache#page page} from a member. Completes on the same event
     * loop.
     */
    Future<PasswordsResponse> fetchPage(long memberId, PasswordsRequest request, long timeoutNs);
  }

  private final CredentialCache credentialCache;
  private final Supplier<AuthTable> users;
  private final Supplier<List<Long>> peers;
  private final LongUnaryOperator reportedVersions;
  private final Network network;

  /** The members with a fetch in progress. */
  private final Set<Long> fetching = new HashSet<>();

  /** The cache version fetched from each member at the current {@link #authRevision}. */
  private final Map<Long, Long> fetchedVersions = new HashMap<>();

  private long authRevision;

  /**
   * Creates a member's sync task.
   *
   * @param peers the IDs of the other members that are connected
   * @param reportedVersions returns the cache version that a member last reported, or 0. A member
   *     is not polled if that version has already been fetched
   */
  public PasswordSync(
      CredentialCache credentialCache,
      Supplier<AuthTable> users,
      Supplier<List<Long>> peers,
      LongUnaryOperator reportedVersions,
      Network network) {
    this.credentialCache = credentialCache;
    this.users = users;
    this.peers = peers;
    this.reportedVersions = reportedVersions;
    this.network = network;
  }

  /**
   * Runs one round. Call it once per {@link #PERIOD_NS}.
   *
   * @return a future that succeeds once every member polled in this round has responded or failed
   */
  public Future<Void> run() {
    AuthTable auth = users.get();
    if (auth.revision() != authRevision) {
      authRevision = auth.revision();
      credentialCache.evictOutdated();
      // Fetch again: entries for password changes not yet applied here were ignored.
      fetchedVersions.clear();
    }
    List<Long> connected = auth.enabled() ? peers.get() : List.of();
    fetchedVersions.keySet().retainAll(connected);
    return Future.join(connected.stream().map(this::fetch).toList()).otherwiseEmpty().mapEmpty();
  }

  private Future<Long> fetch(long memberId) {
    long fetchedVersion = fetchedVersions.getOrDefault(memberId, 0L);
    boolean upToDate =
        fetchedVersion != 0 && fetchedVersion == reportedVersions.applyAsLong(memberId);
    if (upToDate || !fetching.add(memberId)) {
      return Future.succeededFuture();
    }
    long revisionAtStart = authRevision;
    return fetchPages(
            memberId, PasswordsRequest.newBuilder().setKnownVersion(fetchedVersion).build())
        .onComplete(version -> {
          fetching.remove(memberId);
          if (version.succeeded() && revisionAtStart == authRevision) {
            fetchedVersions.put(memberId, version.result());
          }
        });
  }

  /**
   * Fetches all pages. Returns the first page's version, because a later addition may belong on a
   * page already fetched.
   */
  private Future<Long> fetchPages(long memberId, PasswordsRequest first) {
    Promise<Long> version = Promise.promise();
    network
        .fetchPage(memberId, first, TIMEOUT_NS)
        .onSuccess(page -> fetchRemainingPages(memberId, page, page.getVersion(), version))
        .onFailure(version::fail);
    return version.future();
  }

  /**
   * Caches a page and fetches the following ones. Uses a promise, because a chain of futures would
   * use stack for every page.
   */
  private void fetchRemainingPages(
      long memberId, PasswordsResponse page, long firstVersion, Promise<Long> done) {
    if (page.getPasswordsCount() == 0) {
      done.complete(firstVersion);
      return;
    }
    page.getPasswordsList().forEach(credentialCache::addFromPeer);
    String last = page.getPasswords(page.getPasswordsCount() - 1).getUser();
    network
        .fetchPage(memberId, PasswordsRequest.newBuilder().setAfterUser(last).build(), TIMEOUT_NS)
        .onSuccess(next -> fetchRemainingPages(memberId, next, firstVersion, done))
        .onFailure(done::fail);
  }
}
