package io.mooring.catalogue.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.registry.OverrideValue;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.RegistrationAdmission;
import io.mooring.catalogue.store.Decision;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.Transactions;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access;
import io.mooring.raft.Availability;
import io.mooring.raft.Consensus;
import io.mooring.raft.RaftStatus;
import io.mooring.service.call.AccessControl;
import io.mooring.service.leader.RenewalForwarder;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The only way in which a member writes instance keys. Every edit takes these steps:
 *
 * <ol>
 *   <li>Check that the requester may write both the serving key and the standby key.
 *   <li>Read the instance's keys.
 *   <li>Enforce the {@link InstanceOwnership} rule, and apply the edit to an {@link InstanceDraft}.
 *   <li>Check any growth against the namespace's share; see {@link RegistrationAdmission}.
 *   <li>Restart the timers of the checks being registered, and renew or grant the instance's
 *       leases.
 *   <li>Write the differences if the keys are unchanged. Otherwise, retry from the read.
 *   <li>Revoke the leases that the instance no longer needs, and those granted by failed attempts.
 * </ol>
 *
 * <p>A {@link SequentialEdit} takes the steps in that order. A client's edit usually begins as an
 * {@link OptimisticEdit}, which combines the read, the leases and the write into one round trip.
 *
 * <p>Revocation takes a second round trip. The response waits for it, because nothing else would
 * revoke the lease if the member crashed, and the lease's TTL can be very long (G8).
 *
 * <p>An edit callback may be invoked several times, and must have no side effects. An exception
 * from it fails the request, and an {@link IllegalArgumentException} is reported to the client as
 * an invalid argument.
 *
 * <p>One instance per event loop, and confined to it.
 */
public final class InstanceRegistrar {

  /** Builds the instance that an API registers. */
  @FunctionalInterface
  public interface Registration {
    /**
     * Returns the instance to store.
     *
     * @param existing the stored instance if the same API registered it, and otherwise null
     */
    InstanceDraft apply(@Nullable InstanceDraft existing);
  }

  /** Modifies an instance on behalf of the API that registered it. */
  @FunctionalInterface
  public interface Update {
    /** Returns the instance to store, which may be the argument, or null to remove it. */
    @Nullable InstanceDraft apply(InstanceDraft existing);
  }

  /** Modifies, adds or removes an instance, regardless of which API registered it. */
  @FunctionalInterface
  public interface Edit {
    /**
     * Returns the instance to store, which may be the argument, or null for no instance.
     *
     * @param stored null if the instance does not exist
     */
    @Nullable InstanceDraft apply(@Nullable InstanceDraft stored);
  }

  private final Loop loop;
  private final Consensus consensus;
  private final Catalogue catalogue;
  private final AccessControl access;
  private final Transactions transactions;
  private final RenewalForwarder leases;
  private final long minTtlSeconds;

  /**
   * Creates the registrar for one event loop.
   *
   * @param minTtlSeconds the minimum lease TTL, to which shorter TTLs are raised
   */
  public InstanceRegistrar(
      Loop loop,
      Consensus consensus,
      Catalogue catalogue,
      AccessControl access,
      Transactions transactions,
      RenewalForwarder leases,
      long minTtlSeconds) {
    this.loop = loop;
    this.consensus = consensus;
    this.catalogue = catalogue;
    this.access = access;
    this.transactions = transactions;
    this.leases = leases;
    this.minTtlSeconds = minTtlSeconds;
  }

  /** Returns a requester with root access, for writes that the member makes on its own behalf. */
  public Requester memberRequester() {
    return Requester.member(loop);
  }

  Transactions transactions() {
    return transactions;
  }

  /**
   * Adds or replaces an instance. Completes once the write has reached this member's catalog.
   *
   * @param api the name of the registering API; see {@link InstanceOwnership}
   */
  public Future<Void> register(
      Requester requester, InstanceName name, String api, Registration registration) {
    Edit replace =
        stored -> {
          if (stored == null) {
            return registration.apply(null);
          }
          InstanceOwnership.checkMayReplace(api, stored);
          return registration.apply(InstanceOwnership.belongsTo(api, stored) ? stored : null);
        };
    return edit(requester, name, replace, isProbablyNew(name))
        .compose(existed -> catalogue.current(loop))
        .mapEmpty();
  }

  private boolean isProbablyNew(InstanceName name) {
    CatalogueView view = catalogue.view();
    return view.loaded()
        && !view.isIncomplete(name.service().namespace())
        && view.instance(name) == null
        && view.overrides().get(name.overrideKey().getBytes(UTF_8)) == null;
  }

  /**
   * Modifies an instance that the given API registered. Returns false if the instance does not
   * exist.
   */
  public Future<Boolean> update(Requester requester, InstanceName name, String api, Update update) {
    Edit change =
        stored -> {
          if (stored == null) {
            return null;
          }
          InstanceOwnership.checkMayChange(api, stored);
          return update.apply(stored);
        };
    return edit(requester, name, change);
  }

  /** Removes an instance. Returns false if it does not exist. */
  public Future<Boolean> deregister(Requester requester, InstanceName name, String api) {
    Edit remove =
        stored -> {
          if (stored != null) {
            InstanceOwnership.checkMayReplace(api, stored);
          }
          return null;
        };
    return edit(requester, name, remove);
  }

  /**
   * Edits an instance without checking which API registered it. Use this for state that all APIs
   * share, such as check results.
   *
   * @return whether the instance existed before the edit
   */
  public Future<Boolean> edit(Requester requester, InstanceName name, Edit edit) {
    return edit(requester, name, edit, false);
  }

  private Future<Boolean> edit(
      Requester requester, InstanceName name, Edit edit, boolean probablyNew) {
    // Check permissions up front, because a no-op edit writes nothing but may still renew leases.
    return requireWrite(requester, name)
        .compose(allowed -> run(requester, name, edit, probablyNew));
  }

  private Future<Boolean> run(
      Requester requester, InstanceName name, Edit edit, boolean probablyNew) {
    PendingEdit pending =
        new PendingEdit(
            loop, consensus, catalogue, transactions, minTtlSeconds, requester, name, edit);
    RegistrationAdmission admission = catalogue.admissions();
    SequentialEdit sequential =
        new SequentialEdit(pending, admission, transactions, id -> renewLease(requester, id));
    return pending.finish(
        mayBeOptimistic(pending, probablyNew)
            ? new OptimisticEdit(pending, sequential, admission, transactions, access, leases)
                .run(probablyNew)
            : sequential.run());
  }

  /**
   * Returns whether the edit may start with an optimistic attempt. The member's own edits of
   * existing instances are never optimistic, because they react to the catalog, which can be ahead
   * of a local read. Neither are edits of contended keys, or edits on a leaderless or lagging
   * member. A lagging member could commit a removal and then time out before revoking the leases.
   */
  private boolean mayBeOptimistic(PendingEdit edit, boolean probablyNew) {
    return (probablyNew || !edit.requester().isMember())
        && Availability.leaderIdForReads(consensus) != 0
        && !transactions.isContended(edit.reads().all());
  }

  /** Fails unless the requester may write both the serving key and the standby key. */
  public Future<?> requireWrite(Requester requester, InstanceName name) {
    return requireWrite(requester, name.servingKey())
        .compose(allowed -> requireWrite(requester, name.standbyKey()));
  }

  private Future<?> requireWrite(Requester requester, String key) {
    return access.authorizeLocal(requester.context(), () -> Access.writing(Keys.key(key).range()));
  }

  /**
   * Renews a lease, provided that the requester may write its keys. The check is needed because the
   * lease ID may come from a value that the requester wrote.
   *
   * @return false if the lease has expired or the ID is 0
   */
  public Future<Boolean> renewLease(Requester requester, long leaseId) {
    if (leaseId == 0) {
      return Future.succeededFuture(false);
    }
    return access
        .authorizeRenewal(requester.context(), leaseId)
        .compose(allowed -> leases.renew(leaseId))
        .map(ttlSeconds -> ttlSeconds > 0);
  }

  /**
   * Like {@link #renewLease}, but completes only when this member has applied every write that was
   * acknowledged before the call. The renewal and the catch-up share one round trip.
   *
   * <p>A leader that has applied its entire Raft log skips the linearizable read, which could
   * otherwise make the renewal wait for a second round of Raft heartbeats. This is safe because the
   * leader renews a lease only after a quorum has confirmed its term, so no other leader can have
   * acknowledged a write before the call.
   */
  public Future<Boolean> renewAndCatchUp(Requester requester, long leaseId) {
    RaftStatus status = consensus.status();
    boolean hasAppliedAll =
        leases.isLeader() && consensus.view().appliedIndex() >= status.lastIndex();
    Future<Boolean> renewed = renewLease(requester, leaseId);
    if (!hasAppliedAll) {
      return Future.all(renewed, catchUp(requester)).compose(both -> renewed);
    }
    return renewed.compose(alive ->
        alive && consensus.status().term() == status.term()
            ? renewed
            : catchUp(requester).map(alive));
  }

  /** Returns a catalog view that includes every write that was acknowledged before the call. */
  public Future<CatalogueView> currentView(Requester requester) {
    return catchUp(requester).compose(caughtUp -> catalogue.current(loop));
  }

  private Future<Void> catchUp(Requester requester) {
    return consensus
        .linearizable(loop, requester.context().deadlineNs())
        .compose(
            applied -> Future.succeededFuture(),
            cause ->
                EtcdException.is(cause, EtcdError.LEADER_CHANGED)
                    ? catchUp(requester)
                    : Future.failedFuture(cause));
  }

  /**
   * Serves an instance's heartbeat without a write. If its lease is delegated to this member, the
   * catalog is less than an election timeout old, and determines the outcome. Otherwise the catalog
   * only suggests which lease to try, and the member catches up concurrently with that renewal.
   *
   * @param leaseOf returns the lease that the heartbeat renews, or 0 if a renewal is not enough
   * @return the instance, or empty if its lease was not renewed
   */
  public Future<Optional<Instance>> renew(
      Requester requester, InstanceName name, ToLongFunction<Instance> leaseOf) {
    return renew(requester, name, leaseOf, true);
  }

  private Future<Optional<Instance>> renew(
      Requester requester,
      InstanceName name,
      ToLongFunction<Instance> leaseOf,
      boolean mayBeLocal) {
    Instance cached = catalogue.view().instance(name);
    long triedId = cached == null ? 0 : leaseOf.applyAsLong(cached);
    Future<Boolean> tried =
        mayBeLocal && triedId != 0
            ? renewLocallyOrCatchUp(requester, triedId)
            : renewAndCatchUp(requester, triedId);
    return tried
        .compose(any -> catalogue.current(loop))
        .compose(view -> {
          Instance current = view.instance(name);
          if (current == null) {
            return Future.succeededFuture(Optional.empty());
          }
          long leaseId = isSameVersion(current, cached) ? triedId : leaseOf.applyAsLong(current);
          return (leaseId == triedId ? tried : renewLease(requester, leaseId))
              .map(alive -> alive ? Optional.of(current) : Optional.empty());
        });
  }

  private Future<Boolean> renewLocallyOrCatchUp(Requester requester, long leaseId) {
    return access
        .authorizeRenewal(requester.context(), leaseId)
        .compose(allowed ->
            leases.tryRenewLocally(leaseId) > 0
                ? Future.succeededFuture(true)
                : renewAndCatchUp(requester, leaseId));
  }

  private static boolean isSameVersion(Instance one, @Nullable Instance other) {
    return other != null && one.modRevision() == other.modRevision();
  }

  /**
   * Renews a TTL check and sets its status. If the status is unchanged, nothing is written, not
   * even a new reason. Only a passing status is judged by the local catalog, so that a failure is
   * never mistaken for one that is already stored.
   *
   * @return false if the cluster has no such TTL check
   */
  public Future<Boolean> renewCheck(
      Requester requester,
      InstanceName name,
      String checkId,
      HealthCheck.State state,
      String reason) {
    ToLongFunction<Instance> leaseIfUnchanged =
        instance -> {
          HealthCheck check = instance.check(checkId);
          return check != null && isLiveWithState(state, check) ? check.leaseId() : 0;
        };
    Instance cached = catalogue.view().instance(name);
    if (cached != null && leaseIfUnchanged.applyAsLong(cached) == 0) {
      return writeCheck(requester, name, checkId, state, reason);
    }
    return renew(requester, name, leaseIfUnchanged, state == HealthCheck.State.PASSING)
        .compose(renewed ->
            renewed.isPresent()
                ? Future.succeededFuture(true)
                : writeCheck(requester, name, checkId, state, reason));
  }

  private static boolean isLiveWithState(HealthCheck.State state, HealthCheck check) {
    return check.state() == state && check.leaseId() != 0;
  }

  private Future<Boolean> writeCheck(
      Requester requester,
      InstanceName name,
      String checkId,
      HealthCheck.State state,
      String reason) {
    AtomicBoolean found = new AtomicBoolean();
    Edit report =
        stored -> {
          HealthCheck check = stored == null ? null : stored.check(checkId);
          if (stored == null || check == null || check.ttlSeconds() == 0) {
            found.set(false);
            return stored;
          }
          found.set(true);
          return stored.renewCheck(
              isLiveWithState(state, check) ? check : check.withResult(state, reason));
        };
    return edit(requester, name, report)
        .compose(existed -> catalogue.current(loop))
        .map(view -> found.get());
  }

  /**
   * Applies the instance's override, and marks a TTL check as critical if its key has expired. This
   * runs as root, so permission for the override key is enough to change the instance.
   *
   * <p>The caller has seen the instance, so this also clears the override's {@linkplain
   * OrphanedOverrideSweeper orphaned} mark.
   */
  Future<?> reconcile(InstanceName name) {
    InstanceKeys.Reads reads = new InstanceKeys.Reads(name);
    Read alive = Read.prefix(name.alivePrefix());
    List<Read> all = new ArrayList<>(reads.all());
    all.add(alive);
    return transactions
        .update(
            memberRequester(),
            all,
            found -> {
              InstanceKeys keys = new InstanceKeys(reads, found);
              InstanceDraft draft = keys.draft();
              if (draft != null) {
                failExpiredChecks(draft, found.all(alive));
              }
              return new Decision<>(keys.buildWrite(draft), keys.isOverrideOrphaned());
            })
        .compose(orphaned -> orphaned ? clearOrphanMark(name) : Future.succeededFuture());
  }

  private Future<Void> clearOrphanMark(InstanceName name) {
    return OverrideWriter.edit(
            transactions, memberRequester(), name, OverrideValue::withoutOrphanMark)
        .mapEmpty();
  }

  private static void failExpiredChecks(InstanceDraft draft, List<StoredKey> aliveKeys) {
    List<String> alive = aliveKeys.stream().map(StoredKey::key).toList();
    for (HealthCheck check : draft.checks()) {
      if (check.leaseId() != 0 && !alive.contains(draft.name().aliveKey(check))) {
        String reason = "not renewed within " + check.ttlSeconds() + " s";
        draft.putCheck(check.withLease(0).withResult(HealthCheck.State.CRITICAL, reason));
      }
    }
  }
}
