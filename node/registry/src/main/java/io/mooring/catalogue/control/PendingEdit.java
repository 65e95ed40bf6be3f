package io.mooring.catalogue.control;

import io.mooring.admission.QuotaAdmission;
import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Budget.Priority;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.RegistrationAdmission;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.control.InstanceRegistrar.Edit;
import io.mooring.catalogue.store.Decision;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.Transactions;
import io.mooring.eventloop.Loop;
import io.mooring.machine.lease.Lease;
import io.mooring.raft.Consensus;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The state that all attempts of one instance edit share: its catalog memory and its leases. {@link
 * OptimisticEdit} and {@link SequentialEdit} make the attempts, and both use {@link #decide} to
 * determine what to write.
 *
 * <p>Confined to the registrar's event loop.
 */
final class PendingEdit {

  /**
   * How much an existing instance may grow without an admission check, so that a full catalog
   * cannot reject a status change.
   */
  private static final int MAX_UNCHECKED_GROWTH_BYTES = 2_048;

  private static final WireError TOO_LARGE =
      new TransportError(
          Code.INVALID_ARGUMENT, "mooring: the instance is too large for the catalog");

  /** Provides a lease with a given TTL. */
  @FunctionalInterface
  interface LeaseSource {
    /**
     * Returns the ID of the renewed lease, or of a new one.
     *
     * @param reusableId a lease with this TTL that the instance already has, or 0
     */
    Future<Long> renewOrGrant(long reusableId, long ttlSeconds, Priority priority);
  }

  private final Loop loop;
  private final Consensus consensus;
  private final Catalogue catalogue;
  private final Transactions transactions;
  private final long minTtlSeconds;
  private final Requester requester;
  private final InstanceKeys.Reads reads;
  private final Edit edit;

  /** The catalog memory reserved for this edit; null until it needs any. */
  private RegistrationAdmission.@Nullable Grant memoryGrant;

  /** The leases granted by any attempt so far. */
  private final Set<Long> grantedLeases = new HashSet<>();

  /** The leases to revoke if the latest attempt succeeds. */
  private final Set<Long> leasesToRevoke = new HashSet<>();

  PendingEdit(
      Loop loop,
      Consensus consensus,
      Catalogue catalogue,
      Transactions transactions,
      long minTtlSeconds,
      Requester requester,
      InstanceName name,
      Edit edit) {
    this.loop = loop;
    this.consensus = consensus;
    this.catalogue = catalogue;
    this.transactions = transactions;
    this.minTtlSeconds = minTtlSeconds;
    this.requester = requester;
    this.reads = new InstanceKeys.Reads(name);
    this.edit = edit;
  }

  Requester requester() {
    return requester;
  }

  InstanceKeys.Reads reads() {
    return reads;
  }

  /** Records a lease that an attempt has granted, so that it is revoked if it ends up unused. */
  void recordGrant(long leaseId) {
    grantedLeases.add(leaseId);
  }

  /**
   * Revokes the unused leases of an attempt that is about to be retried.
   *
   * @param written whether that attempt's write was applied
   */
  Future<?> abandonAttempt(boolean written) {
    Future<?> revoked = revokeUnused(written ? leasesToRevoke : grantedLeases);
    grantedLeases.clear();
    return revoked;
  }

  /**
   * Cleans up after the last attempt, and returns its outcome. If the edit failed, its leases are
   * revoked only after a quota rejection, because a write that timed out may still need them.
   */
  Future<Boolean> finish(Future<Boolean> outcome) {
    return outcome
        .andThen(done -> releaseGrantWhenIndexed())
        .onSuccess(existed -> requester.markCaughtUp())
        .compose(
            existed -> revokeUnused(leasesToRevoke).map(existed),
            cause ->
                revokeUnused(QuotaAdmission.isRejection(cause) ? grantedLeases : Set.of())
                    .compose(revoked -> Future.failedFuture(cause)));
  }

  private void releaseGrantWhenIndexed() {
    RegistrationAdmission.Grant grant = memoryGrant;
    if (grant != null) {
      catalogue.current(loop).onComplete(listed -> catalogue.admissions().release(grant));
    }
  }

  /**
   * Applies the edit to the keys that an attempt has read, and returns the write to make and
   * whether the instance existed.
   *
   * @param admission reserves catalog memory for an instance's growth, or throws
   */
  Future<Decision<Boolean>> decide(
      InstanceKeys keys,
      BiFunction<ServiceName, Integer, RegistrationAdmission.Grant> admission,
      LeaseSource source) {
    InstanceDraft before = keys.before();
    InstanceDraft desired = apply(edit, keys.draft());
    if (desired == null) {
      return Future.succeededFuture(toDecision(keys, null));
    }
    int growthBytes = desired.sizeBytes() - (before == null ? 0 : before.sizeBytes());
    if (memoryGrant == null && (before == null || growthBytes > MAX_UNCHECKED_GROWTH_BYTES)) {
      memoryGrant = admission.apply(desired.name().service(), growthBytes);
    }
    if (before != null) {
      restartRemovalTimers(desired, before);
    }
    return attachLeases(desired, before, source).map(ready -> toDecision(keys, desired));
  }

  private Decision<Boolean> toDecision(InstanceKeys keys, @Nullable InstanceDraft desired) {
    leasesToRevoke.clear();
    leasesToRevoke.addAll(grantedLeases);
    leasesToRevoke.addAll(leasesOf(keys.before()));
    leasesToRevoke.removeAll(leasesOf(desired));
    return new Decision<>(keys.buildWrite(desired), keys.before() != null);
  }

  /** Renews or grants the leases that the draft requests, and attaches them to it. */
  private Future<?> attachLeases(
      InstanceDraft desired, @Nullable InstanceDraft before, LeaseSource source) {
    List<Future<?>> attached = new ArrayList<>();
    if (desired.ownLeaseTtlSeconds() > 0) {
      long leaseId =
          before != null && InstanceOwnership.belongsTo(desired.via(), before)
              ? before.leaseId()
              : 0;
      attached.add(
          obtainLease(source, leaseId, desired.ownLeaseTtlSeconds(), Priority.ORDINARY)
              .map(desired::setLease));
    }
    for (HealthCheck check : desired.renewingChecks()) {
      HealthCheck earlier = before == null ? null : before.check(check.id());
      long leaseId = earlier == null ? 0 : earlier.leaseId();
      // An expired check needs a new lease to recover, even if the store is full.
      Priority priority = earlier == null ? Priority.ORDINARY : Priority.RECOVERY;
      attached.add(
          obtainLease(source, leaseId, check.ttlSeconds(), priority)
              .map(lease -> desired.putCheck(check.withLease(lease))));
    }
    return Future.all(attached);
  }

  /** A lease can be reused only if it has the requested TTL. */
  private Future<Long> obtainLease(
      LeaseSource source, long leaseId, long ttlSeconds, Priority priority) {
    Lease lease = consensus.view().leases().get(leaseId);
    boolean reusable = lease != null && lease.ttlSeconds() == Math.max(minTtlSeconds, ttlSeconds);
    return source.renewOrGrant(reusable ? leaseId : 0, ttlSeconds, priority);
  }

  private static void restartRemovalTimers(InstanceDraft desired, InstanceDraft before) {
    for (HealthCheck check : desired.registeredChecks()) {
      HealthCheck earlier = before.check(check.id());
      if (earlier != null) {
        desired.putCheck(check.replacing(earlier));
      }
    }
  }

  /** Returns the leases that members granted for an instance and its checks. */
  private static Set<Long> leasesOf(@Nullable InstanceDraft instance) {
    Set<Long> ids = new HashSet<>();
    if (instance != null) {
      instance.checks().forEach(check -> ids.add(check.leaseId()));
      ids.add(InstanceOwnership.hasOwnLease(instance) ? instance.leaseId() : 0);
      ids.remove(0L);
    }
    return ids;
  }

  /**
   * Revokes only leases that have no keys, because any client could have written a lease's ID into
   * a value.
   */
  private Future<?> revokeUnused(Set<Long> leaseIds) {
    return Future.all(
        leaseIds.stream().map(id -> transactions.revokeIfUnused(requester, id)).toList());
  }

  private static @Nullable InstanceDraft apply(Edit edit, @Nullable InstanceDraft stored) {
    boolean wasTooLarge = stored != null && !stored.fitsCatalogue();
    InstanceDraft desired;
    try {
      desired = edit.apply(stored);
    } catch (IllegalArgumentException e) {
      throw new TransportError(Code.INVALID_ARGUMENT, "mooring: " + e.getMessage()).exception();
    }
    if (desired == null || desired.fitsCatalogue()) {
      return desired;
    }
    // An oversized value that was written directly must still receive its check results.
    boolean changedInPlace = desired.equals(stored);
    if (wasTooLarge && changedInPlace) {
      return desired;
    }
    throw TOO_LARGE.exception();
  }
}
