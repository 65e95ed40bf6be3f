package io.mooring.catalogue.control;

import io.mooring.api.registry.InstanceRecord;
import io.mooring.api.registry.OverrideValue;
import io.mooring.base.Budget.Priority;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.TxnBuilder;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The keys of an instance as read at one revision. Builds the transaction that replaces them. An
 * instance has either a serving key or a standby key, an optional override key, and one key for
 * each live TTL check.
 */
final class InstanceKeys {

  /** The reads that fetch one instance's keys. */
  record Reads(InstanceName name, Read serving, Read standby, Read override) {

    Reads(InstanceName name) {
      this(
          name,
          Read.key(name.servingKey()),
          Read.key(name.standbyKey()),
          Read.key(name.overrideKey()));
    }

    List<Read> all() {
      return List.of(serving, standby, override);
    }
  }

  private final InstanceName name;
  private final StoredKey serving;
  private final StoredKey standby;
  private final StoredKey override;
  private final JsonObject storedJson;

  /** The instance before any edit, or null if it does not exist. */
  private final @Nullable InstanceDraft before;

  InstanceKeys(Reads reads, ReadResult found) {
    this(reads.name, found.one(reads.serving), found.one(reads.standby), found.one(reads.override));
  }

  private InstanceKeys(
      InstanceName name, StoredKey serving, StoredKey standby, StoredKey override) {
    this.name = name;
    this.serving = serving;
    this.standby = standby;
    this.override = override;
    this.storedJson = stored().json();
    this.before = draft();
  }

  /** Returns the keys of an instance that does not exist and has no override. */
  static InstanceKeys absent(InstanceName name) {
    return new InstanceKeys(
        name,
        StoredKey.absent(name.servingKey()),
        StoredKey.absent(name.standbyKey()),
        StoredKey.absent(name.overrideKey()));
  }

  boolean hasSameRevisions(InstanceKeys other) {
    return serving.modRevision() == other.serving.modRevision()
        && standby.modRevision() == other.standby.modRevision()
        && override.modRevision() == other.override.modRevision();
  }

  /** Returns the stored instance, or null if there is none. The caller must not modify it. */
  @Nullable InstanceDraft before() {
    return before;
  }

  /** Returns a new draft of the stored instance, or null if there is none. */
  @Nullable InstanceDraft draft() {
    StoredKey stored = stored();
    if (!stored.exists()) {
      return null;
    }
    return InstanceDraft.read(name, storedJson, serving.exists(), stored.leaseId());
  }

  /** Returns the parsed override. */
  OverrideValue override() {
    return OverrideValue.parseOrNone(override.text());
  }

  /** Returns whether the override is marked as orphaned. */
  boolean isOverrideOrphaned() {
    return OverrideValue.orphanedSince(override.text()) != null;
  }

  private StoredKey stored() {
    return serving.exists() ? serving : standby;
  }

  /**
   * Returns a transaction that stores the draft if the keys are unchanged, or null if there is
   * nothing to write. A null draft removes the instance.
   */
  @Nullable TxnBuilder buildWrite(@Nullable InstanceDraft desired) {
    if (desired == null) {
      return before == null ? null : buildRemoval();
    }
    if (!desired.isEditable()) {
      return null;
    }
    recordFailures(desired);
    InstanceRecord value = desired.toStored(override());
    return isStored(value, desired.leaseId()) ? null : buildReplacement(desired, value);
  }

  /**
   * Maintains {@link HealthCheck#failedAtRevision} on each check, regardless of which edit produced
   * it. Only the sessions of compatibility APIs need this field. It is omitted from all other
   * instances, because their readers compare values byte for byte.
   */
  private void recordFailures(InstanceDraft desired) {
    if (before == null || !InstanceOwnership.belongsToCompatibilityApi(desired)) {
      return;
    }
    long modRevision = stored().modRevision();
    Map<String, HealthCheck> earlierChecks = new HashMap<>();
    before.checks().forEach(check -> earlierChecks.put(check.id(), check));
    for (HealthCheck check : desired.checks()) {
      HealthCheck earlier = earlierChecks.get(check.id());
      if (earlier != null) {
        boolean recovers = earlier.isFailing() && !check.isFailing();
        long revision = recovers ? modRevision : earlier.lastFailureRevision(modRevision);
        if (revision != check.failedAtRevision()) {
          desired.putCheck(check.withFailedAtRevision(revision));
        }
      }
    }
  }

  private boolean isStored(InstanceRecord value, long leaseId) {
    return before != null
        && before.isEditable()
        && leaseId == stored().leaseId()
        && value.hasSameContent(InstanceRecord.of(storedJson, serving.exists()));
  }

  private TxnBuilder buildRemoval() {
    TxnBuilder write = ifUnchanged();
    deleteIfPresent(serving, write);
    deleteIfPresent(standby, write);
    deleteAliveKeysNotIn(null, write);
    return write;
  }

  private TxnBuilder buildReplacement(InstanceDraft desired, InstanceRecord value) {
    StoredKey target = value.isServing() ? serving : standby;
    StoredKey other = value.isServing() ? standby : serving;
    TxnBuilder write = ifUnchanged().put(target.key(), value.encode(), desired.leaseId());
    for (HealthCheck check : desired.renewingChecks()) {
      write.put(name.aliveKey(check), "", check.leaseId());
    }
    deleteIfPresent(other, write);
    deleteAliveKeysNotIn(desired, write);
    return write.withPriority(priorityOf(desired, value));
  }

  /**
   * Decides how much of a full store's reserve the write may use. A full store accepts no new
   * instances, but the statuses of existing ones must stay accurate. An instance that is out of
   * service may also be modified, because its value determines when it returns.
   */
  private Priority priorityOf(InstanceDraft desired, InstanceRecord value) {
    if (before == null) {
      boolean isFailingNode = name.service().containsNodes() && !value.isServing();
      return isFailingNode ? Priority.RECOVERY : Priority.ORDINARY;
    }
    if (serving.exists() && !value.isServing()) {
      return Priority.REMOVAL;
    }
    return !serving.exists() || haveChecksChanged(before, desired)
        ? Priority.RECOVERY
        : Priority.ORDINARY;
  }

  private static boolean haveChecksChanged(InstanceDraft before, InstanceDraft desired) {
    return before.checks().stream().anyMatch(check -> !check.equals(desired.check(check.id())));
  }

  private TxnBuilder ifUnchanged() {
    return new TxnBuilder().ifUnchanged(serving).ifUnchanged(standby).ifUnchanged(override);
  }

  private static void deleteIfPresent(StoredKey key, TxnBuilder write) {
    if (key.exists()) {
      write.delete(key.key());
    }
  }

  /** Deletes the keys of TTL checks that had a lease and are being removed or losing that lease. */
  private void deleteAliveKeysNotIn(@Nullable InstanceDraft desired, TxnBuilder write) {
    if (before == null) {
      return;
    }
    for (HealthCheck check : before.checks()) {
      HealthCheck after = desired == null ? null : desired.check(check.id());
      if (check.leaseId() != 0 && (after == null || after.leaseId() == 0)) {
        write.delete(name.aliveKey(check));
      }
    }
  }
}
