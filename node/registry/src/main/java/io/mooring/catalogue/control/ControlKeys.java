package io.mooring.catalogue.control;

import io.mooring.admission.Reserve.Claim;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Decision;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.Transaction;
import io.mooring.catalogue.store.Transactions;
import io.mooring.client.internal.ControlValue;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Writes control keys, and ends drains. An instance can be drained in four ways:
 *
 * <pre>
 *   who                       stored in          ended by
 *   an operator               the control key    any door, with the permission for that key
 *   its protocol: an override the instance's key any door, with the permission for the instance
 *     of Eureka, or Consul's maintenance
 *   its program               the instance's key only the program, which would write it again
 *   its node's maintenance    the node's key     only for the whole node, through its protocol
 * </pre>
 *
 * <p>One for each loop that uses it, and confined to that.
 */
public final class ControlKeys {

  private static final String DRAINED_BY_PROGRAM =
      "the application drained this instance itself, and only the application can undrain it";

  /** The drains that a door keeps in its own instances. Any thread. */
  public interface Undrainer {

    /** Ends the door's own kind of drain. One that the instance's program reports stays. */
    default void undrain(Draft own) {}

    /** Returns that the instance's node is drained, and how to end that; empty if it is not. */
    default String drainOfNode(Draft own) {
      return "";
    }
  }

  /**
   * What an undrain has achieved.
   *
   * @param endedAny whether it has ended a drain
   * @param byProgram whether the instance's program keeps it drained
   * @param byNode see {@link Undrainer#drainOfNode}
   */
  public record Undrain(boolean endedAny, boolean byProgram, String byNode) {

    /** Returns why the instance stays out of service; empty if no drain remains. */
    public String obstacle() {
      return byProgram ? DRAINED_BY_PROGRAM : byNode;
    }
  }

  private final InstanceRegistrar registrar;
  private final Transactions transactions;
  private final Map<String, Undrainer> undrainers;

  /**
   * Creates the writer of a registrar's loop.
   *
   * @param undrainers by the names of their doors
   */
  public ControlKeys(InstanceRegistrar registrar, Map<String, Undrainer> undrainers) {
    this.registrar = registrar;
    this.transactions = registrar.transactions();
    this.undrainers = undrainers;
  }

  /**
   * Changes a control key without losing what another writer stores meanwhile.
   *
   * @param edit from the old value to the new one; an empty text stands for no key
   */
  public Future<?> edit(Requester requester, InstanceName name, UnaryOperator<String> edit) {
    return edit(transactions, requester, name, edit);
  }

  static Future<?> edit(
      Transactions transactions,
      Requester requester,
      InstanceName name,
      UnaryOperator<String> edit) {
    Read control = Read.key(name.controlKey());
    return transactions.update(
        requester,
        List.of(control),
        found -> new Decision<>(write(found.one(control), edit), true));
  }

  private static @Nullable Transaction write(StoredKey stored, UnaryOperator<String> edit) {
    String wanted = edit.apply(stored.text());
    if (wanted.equals(stored.text())) {
      return null;
    }
    Transaction write = new Transaction().ifUnchanged(stored);
    if (wanted.isEmpty()) {
      return write.delete(stored.key());
    }
    return write.put(stored.key(), wanted).claiming(claimOf(stored.text(), wanted));
  }

  private static Claim claimOf(String before, String after) {
    if (drains(after)) {
      return drains(before) ? Claim.RECOVERY : Claim.REMOVAL;
    }
    return after.length() < before.length() ? Claim.RECOVERY : Claim.NONE;
  }

  private static boolean drains(String control) {
    return ControlValue.parseOrNone(control).drain();
  }

  /** Deletes a control key, and returns whether it existed. */
  public Future<Boolean> delete(Requester requester, InstanceName name) {
    return transactions
        .commit(requester, new Transaction().delete(name.controlKey()))
        .map(result -> result.deletedCount() > 0);
  }

  /**
   * Ends the drains of an instance. If the requester lacks the permission for one of them, it
   * fails, and ends none. The caller has checked that the requester may know the instance.
   */
  public Future<Undrain> undrain(Requester requester, InstanceName name) {
    InstanceKeys.Reads reads = new InstanceKeys.Reads(name);
    // As the member: the permission for a control key need not include the instance's keys.
    return transactions
        .read(registrar.member().withDeadlineOf(requester), Consistency.LINEARIZABLE, reads.all())
        .compose(found -> undrain(requester, name, new InstanceKeys(reads, found)));
  }

  private Future<Undrain> undrain(Requester requester, InstanceName name, InstanceKeys keys) {
    boolean byOperator = keys.control().drain();
    Draft trial = keys.draft();
    boolean byProtocol = trial != null && endOwnDrain(trial);
    boolean byProgram = trial != null && trial.isDrainedByOwner();
    Undrainer undrainer = trial == null ? null : undrainers.get(trial.via());
    String byNode = trial == null || undrainer == null ? "" : undrainer.drainOfNode(trial);

    Future<?> steps = Future.succeededFuture();
    if (byProtocol) {
      steps = registrar.requireWrite(requester, name);
    }
    if (byOperator) {
      steps = steps.compose(allowed -> edit(requester, name, ControlValue::undrained));
    }
    if (byProtocol) {
      steps = steps.compose(done -> registrar.edit(requester, name, this::withoutOwnDrain));
    } else if (byOperator) {
      // Every member does so soon; but the caller's next read is to find the instance up.
      steps = steps.compose(done -> registrar.reconcile(name).otherwiseEmpty());
    }
    return steps.map(new Undrain(byOperator || byProtocol, byProgram, byNode));
  }

  private @Nullable Draft withoutOwnDrain(@Nullable Draft stored) {
    if (stored != null) {
      var unused = endOwnDrain(stored);
    }
    return stored;
  }

  /** Ends the drain of the draft's protocol, and returns whether there was one. */
  private boolean endOwnDrain(Draft draft) {
    Undrainer undrainer = undrainers.get(draft.via());
    if (undrainer == null) {
      return false;
    }
    String before = draft.stored(ControlValue.NONE).encode();
    undrainer.undrain(draft);
    return !before.equals(draft.stored(ControlValue.NONE).encode());
  }
}
