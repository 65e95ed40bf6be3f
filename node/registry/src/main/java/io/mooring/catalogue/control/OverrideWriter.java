package io.mooring.catalogue.control;

import io.mooring.api.registry.OverrideValue;
import io.mooring.base.Budget.Priority;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Decision;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.Transactions;
import io.mooring.catalogue.store.TxnBuilder;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Writes overrides and undrains instances. An instance can be drained in four ways:
 *
 * <pre>
 *  drained by             stored in           can be undrained by
 *  an operator            the override key    any API, with permission for that key
 *  a Eureka override or   the instance's key  any API, with permission for the instance
 *    Consul maintenance
 *  the application        the instance's key  only the application, which would set it again
 *  node maintenance       the node's key      only the node's own API, for the whole node
 * </pre>
 *
 * <p>One instance per event loop, and confined to it.
 */
public final class OverrideWriter {

  private static final String DRAINED_BY_APPLICATION =
      "the application drained this instance itself, and only the application can undrain it";

  /**
   * Handles the API-specific drains that a compatibility API stores in its own instances.
   * Implementations must be thread-safe.
   */
  public interface Undrainer {

    /** Clears the API-specific drain. A drain that the application itself reports remains. */
    default void undrain(InstanceDraft instance) {}

    /**
     * Returns a message saying that the instance's node is drained and how to undrain it, or an
     * empty string if the node is not drained.
     */
    default String nodeDrainMessage(InstanceDraft instance) {
      return "";
    }
  }

  /**
   * The outcome of an undrain.
   *
   * @param clearedAny whether any drain was cleared
   * @param drainedByApplication whether the application itself keeps the instance drained
   * @param nodeDrainMessage see {@link Undrainer#nodeDrainMessage}
   */
  public record UndrainResult(
      boolean clearedAny, boolean drainedByApplication, String nodeDrainMessage) {

    /** Returns why the instance remains drained, or an empty string if it does not. */
    public String remainingDrainReason() {
      return drainedByApplication ? DRAINED_BY_APPLICATION : nodeDrainMessage;
    }
  }

  private final InstanceRegistrar registrar;
  private final Transactions transactions;
  private final Map<String, Undrainer> undrainers;

  /**
   * Creates a writer on the registrar's event loop.
   *
   * @param undrainers keyed by API name
   */
  public OverrideWriter(InstanceRegistrar registrar, Map<String, Undrainer> undrainers) {
    this.registrar = registrar;
    this.transactions = registrar.transactions();
    this.undrainers = undrainers;
  }

  /**
   * Atomically modifies an override, so that concurrent updates are not lost.
   *
   * @param edit maps the old value to the new one; an empty string represents an absent key
   */
  public Future<?> edit(Requester requester, InstanceName name, UnaryOperator<String> edit) {
    return edit(transactions, requester, name, edit);
  }

  static Future<?> edit(
      Transactions transactions,
      Requester requester,
      InstanceName name,
      UnaryOperator<String> edit) {
    Read override = Read.key(name.overrideKey());
    return transactions.update(
        requester,
        List.of(override),
        found -> new Decision<>(buildWrite(found.one(override), edit), true));
  }

  private static @Nullable TxnBuilder buildWrite(StoredKey stored, UnaryOperator<String> edit) {
    String newValue = edit.apply(stored.text());
    if (newValue.equals(stored.text())) {
      return null;
    }
    TxnBuilder write = new TxnBuilder().ifUnchanged(stored);
    if (newValue.isEmpty()) {
      return write.delete(stored.key());
    }
    return write.put(stored.key(), newValue).withPriority(priorityOf(stored.text(), newValue));
  }

  private static Priority priorityOf(String before, String after) {
    if (drains(after)) {
      return drains(before) ? Priority.RECOVERY : Priority.REMOVAL;
    }
    return after.length() < before.length() ? Priority.RECOVERY : Priority.ORDINARY;
  }

  private static boolean drains(String override) {
    return OverrideValue.parseOrNone(override).drain();
  }

  /** Deletes an override, and returns whether it existed. */
  public Future<Boolean> delete(Requester requester, InstanceName name) {
    return transactions
        .commit(requester, new TxnBuilder().delete(name.overrideKey()))
        .map(result -> result.deletedCount() > 0);
  }

  /**
   * Clears an instance's drains. If the requester lacks permission for any of them, this fails and
   * clears none. The caller must already have checked that the requester may learn about the
   * instance.
   */
  public Future<UndrainResult> undrain(Requester requester, InstanceName name) {
    InstanceKeys.Reads reads = new InstanceKeys.Reads(name);
    // Read as the member, because permission for the override need not cover the instance's keys.
    return transactions
        .read(
            registrar.memberRequester().withDeadlineOf(requester),
            Consistency.LINEARIZABLE,
            reads.all())
        .compose(found -> undrain(requester, name, new InstanceKeys(reads, found)));
  }

  private Future<UndrainResult> undrain(Requester requester, InstanceName name, InstanceKeys keys) {
    boolean byOperator = keys.override().drain();
    InstanceDraft trial = keys.draft();
    boolean byApi = trial != null && clearApiDrain(trial);
    boolean byApplication = trial != null && trial.isDrainedByOwner();
    Undrainer undrainer = trial == null ? null : undrainers.get(trial.via());
    String nodeDrainMessage =
        trial == null || undrainer == null ? "" : undrainer.nodeDrainMessage(trial);

    Future<?> steps = Future.succeededFuture();
    if (byApi) {
      steps = registrar.requireWrite(requester, name);
    }
    if (byOperator) {
      steps = steps.compose(allowed -> edit(requester, name, OverrideValue::withoutDrain));
    }
    if (byApi) {
      steps = steps.compose(done -> registrar.edit(requester, name, this::withoutApiDrain));
    } else if (byOperator) {
      // Every member will reconcile soon, but the caller's next read should already see the
      // instance up.
      steps = steps.compose(done -> registrar.reconcile(name).otherwiseEmpty());
    }
    return steps.map(new UndrainResult(byOperator || byApi, byApplication, nodeDrainMessage));
  }

  private @Nullable InstanceDraft withoutApiDrain(@Nullable InstanceDraft stored) {
    if (stored != null) {
      var _ = clearApiDrain(stored);
    }
    return stored;
  }

  /** Clears the draft's API-specific drain, and returns whether it had one. */
  private boolean clearApiDrain(InstanceDraft draft) {
    Undrainer undrainer = undrainers.get(draft.via());
    if (undrainer == null) {
      return false;
    }
    String before = draft.toStored(OverrideValue.NONE).encode();
    undrainer.undrain(draft);
    return !before.equals(draft.toStored(OverrideValue.NONE).encode());
  }
}
