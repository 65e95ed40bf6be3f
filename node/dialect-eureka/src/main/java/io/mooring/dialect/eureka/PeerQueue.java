package io.mooring.dialect.eureka;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.dialect.eureka.InstanceOperations.Outcome;
import io.mooring.dialect.eureka.PeerBatch.Action;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The pending replication work for one Eureka server: the latest change to each instance, and the
 * rest of the current round. Changes are sent first. An instance that came from a peer is never
 * sent back, but local changes to its override are sent.
 *
 * <pre>
 *   when an instance                  it is sent as
 *   is added or changed               Register
 *   is removed                        Cancel; also after an expiry, which the server would
 *                                     otherwise count toward its self-preservation
 *   loses or changes its override     DeleteStatusOverride, then Register
 *   is due in a normal round          Heartbeat, then Register if the server does not know it
 *   is due in a repair round          DeleteStatusOverride, then Register
 *   from a peer has an unconfirmed    StatusUpdate or DeleteStatusOverride; resent in a repair
 *   override change                   round
 * </pre>
 *
 * <p>A repair round runs whenever a change may not have been sent, because a heartbeat would not
 * carry a new status. The override is deleted first because a Register never replaces or removes an
 * override that the server already has.
 *
 * <p>Confined to the event loop of its {@link PeerReplicator}.
 */
final class PeerQueue implements CatalogueCursor.ChangeConsumer {

  /** Matches the batch size of Eureka servers. */
  static final int MAX_BATCH_ITEMS = 250;

  /**
   * Maximum number of changes queued for an unreachable server. Beyond that, changes are dropped
   * and the next round is a repair round.
   */
  static final int MAX_CHANGES = 10_000;

  /**
   * The longest heartbeat interval. Every instance is sent with the default lease, so none may be
   * renewed less often than the default.
   */
  private static final long MAX_INTERVAL_MS =
      TimeUnit.SECONDS.toMillis(EurekaRegistration.DEFAULT_INTERVAL_SECONDS);

  /**
   * The {@code sid} that marks documents sent by Mooring, so that they are never copied back.
   * Eureka stores this field but does not use it.
   */
  private static final String SENT_BY_MOORING = "mooring";

  /** A batch item, with the instance's state at the time it was queued. */
  record Item(Action action, NamedInstance named) {

    JsonObject toJson(Function<NamedInstance, JsonObject> documents) {
      JsonObject document = documents.apply(named);
      JsonObject json =
          new JsonObject()
              .put("appName", document.getString("app"))
              .put("id", InstanceDocuments.idOf(document))
              .put("lastDirtyTimestamp", Long.parseLong(document.getString("lastDirtyTimestamp")))
              .put("status", status().name())
              .put("action", action.wireName());
      if (action == Action.REGISTER) {
        document.put(
            "leaseInfo",
            EurekaRegistration.defaultLease()); // matches the interval of the heartbeat rounds
        document.getMap().putIfAbsent("sid", SENT_BY_MOORING);
        json.put("instanceInfo", document);
      }
      return json;
    }

    private InstanceStatus status() {
      InstanceDetails.Summary peerDetails = detailsIfFromPeer(named.instance());
      if (peerDetails == null) {
        return InstanceStatus.of(named.instance().status());
      }
      return action == Action.SET_OVERRIDE
          ? peerDetails.override()
          : InstanceStatus.of(peerDetails.status());
    }
  }

  private final Namespace namespace;
  private final Map<InstanceName, Item> changes = new LinkedHashMap<>();

  /** The instances that the current round has not reached yet. */
  private final Deque<InstanceName> round = new ArrayDeque<>();

  private Action roundAction = Action.HEARTBEAT;
  private Action nextRoundAction = Action.HEARTBEAT;
  private long roundIntervalMs = MAX_INTERVAL_MS;
  private long lastRoundMs;

  PeerQueue(Namespace namespace) {
    this.namespace = namespace;
  }

  /** Returns whether a server's document was originally sent by Mooring. */
  static boolean isSentByMooring(JsonObject document) {
    return SENT_BY_MOORING.equals(document.getValue("sid"));
  }

  // Queuing.

  @Override
  public void reset(CatalogueView view) {
    repairInNextRound();
  }

  private void repairInNextRound() {
    nextRoundAction = Action.DELETE_OVERRIDE;
  }

  @Override
  public void applyChange(Change change) {
    if (!change.service().namespace().equals(namespace)) {
      return;
    }
    NamedInstance named = new NamedInstance(change.service(), change.instance());
    InstanceDetails.Summary peerDetails = detailsIfFromPeer(named.instance());
    if (peerDetails == null) {
      enqueue(new Item(actionFor(change), named));
    } else if (peerDetails.unconfirmed() && change.after() != null) {
      enqueue(overrideItem(named, peerDetails));
    } else {
      // Keep a queued override: one server's confirmation does not mean that this server has it.
      changes.computeIfPresent(
          named.name(), (name, item) -> isFromPeer(item.named.instance()) ? item : null);
    }
  }

  private void enqueue(Item item) {
    if (changes.size() < MAX_CHANGES || changes.containsKey(item.named.name())) {
      changes.merge(item.named.name(), item, PeerQueue::merge);
    } else {
      repairInNextRound();
    }
  }

  private static Item overrideItem(NamedInstance named, InstanceDetails.Summary peerDetails) {
    boolean removed = peerDetails.override() == InstanceStatus.NO_OVERRIDE;
    return new Item(removed ? Action.DELETE_OVERRIDE : Action.SET_OVERRIDE, named);
  }

  private static Action actionFor(Change change) {
    if (change.after() == null) {
      return Action.CANCEL;
    }
    InstanceStatus before = overrideOf(change.before());
    boolean overrideEnded =
        before != InstanceStatus.NO_OVERRIDE && before != overrideOf(change.after());
    return overrideEnded ? Action.DELETE_OVERRIDE : Action.REGISTER;
  }

  /**
   * Merges two items for the same instance. If the older one changes the override, the override
   * must still be deleted before a Register.
   */
  private static Item merge(Item older, Item newer) {
    boolean changesOverride =
        older.action == Action.DELETE_OVERRIDE || older.action == Action.SET_OVERRIDE;
    if (changesOverride && newer.action == Action.REGISTER) {
      return new Item(Action.DELETE_OVERRIDE, newer.named);
    }
    return newer;
  }

  /**
   * Queues the instances whose heartbeats are due, unless the previous round is still in progress.
   * Each instance keeps its own interval, because a server that receives fewer heartbeats than it
   * expects stops expiring instances. Rounds run at the shortest of these intervals.
   */
  void beginRoundIfDue(CatalogueView view, long nowMs) {
    if (!round.isEmpty() || nowMs / roundIntervalMs == lastRoundMs / roundIntervalMs) {
      return;
    }
    roundAction = nextRoundAction;
    nextRoundAction = Action.HEARTBEAT;
    roundIntervalMs = MAX_INTERVAL_MS;
    for (Service service : view.servicesOf(namespace)) {
      for (Instance instance : service.allInstances()) {
        InstanceDetails.Summary peerDetails = detailsIfFromPeer(instance);
        if (peerDetails != null) {
          if (peerDetails.unconfirmed() && roundAction != Action.HEARTBEAT) {
            enqueue(overrideItem(new NamedInstance(service.fullName(), instance), peerDetails));
          }
          continue;
        }
        long intervalMs = intervalMsOf(instance);
        roundIntervalMs = Math.min(roundIntervalMs, intervalMs);
        if (roundAction != Action.HEARTBEAT || nowMs / intervalMs != lastRoundMs / intervalMs) {
          round.add(new InstanceName(service.fullName(), instance.id()));
        }
      }
    }
    lastRoundMs = nowMs;
  }

  private static long intervalMsOf(Instance instance) {
    InstanceDetails.Summary details = InstanceDetails.Summary.of(instance);
    if (details == null) {
      return MAX_INTERVAL_MS;
    }
    return Math.min(MAX_INTERVAL_MS, TimeUnit.SECONDS.toMillis(details.intervalSeconds()));
  }

  // Batches.

  /**
   * Removes and returns the next batch. The caller must report its result to {@link
   * #onBatchSucceeded} or {@link #onBatchFailed}.
   */
  List<Item> takeBatch(CatalogueView view) {
    List<Item> batch = new ArrayList<>();
    Iterator<Item> changed = changes.values().iterator();
    while (changed.hasNext() && batch.size() < MAX_BATCH_ITEMS) {
      Item item = changed.next();
      changed.remove();
      if (!isObsoleteOverride(item, view)) {
        batch.add(item);
      }
    }
    while (!round.isEmpty() && batch.size() < MAX_BATCH_ITEMS) {
      NamedInstance named = current(view, round.remove());
      if (named != null) {
        batch.add(new Item(roundAction, named));
      }
    }
    return batch;
  }

  /**
   * Returns whether the item is for a peer's instance that has been removed, or whose override has
   * changed, since the item was queued.
   */
  private static boolean isObsoleteOverride(Item item, CatalogueView view) {
    InstanceDetails.Summary queued = detailsIfFromPeer(item.named.instance());
    if (queued == null) {
      return false;
    }
    InstanceDetails.Summary currentDetails =
        InstanceDetails.Summary.of(view.instance(item.named.name()));
    return currentDetails == null || currentDetails.override() != queued.override();
  }

  /** Queues the follow-up registrations that the server's results require. */
  void onBatchSucceeded(List<Item> batch, JsonArray results, CatalogueView view) {
    for (int i = 0; i < Math.min(batch.size(), results.size()); i++) {
      Item item = batch.get(i);
      if (needsRegistration(item.action, results.getValue(i))) {
        NamedInstance named = current(view, item.named.name());
        if (named != null) {
          changes.putIfAbsent(named.name(), new Item(Action.REGISTER, named));
        }
      }
    }
  }

  private static boolean needsRegistration(Action action, @Nullable Object result) {
    boolean notFound =
        result instanceof JsonObject object
            && Objects.equals(object.getValue("statusCode"), Outcome.NOT_FOUND.statusCode());
    return action == Action.DELETE_OVERRIDE || (action == Action.HEARTBEAT && notFound);
  }

  /** Requeues the items of a failed batch, unless newer changes supersede them. */
  void onBatchFailed(List<Item> batch) {
    for (Item item : batch) {
      if (item.action == Action.HEARTBEAT) {
        round.add(item.named.name());
      } else {
        changes.merge(item.named.name(), item, (newer, failedItem) -> merge(failedItem, newer));
      }
    }
  }

  // Instances.

  /**
   * Returns the instance's current state, or null if it no longer exists or now belongs to a peer.
   */
  private static @Nullable NamedInstance current(CatalogueView view, InstanceName name) {
    Service service = view.service(name.service());
    if (service == null) {
      return null;
    }
    List<Instance> found = service.withId(name.id());
    if (found.isEmpty() || isFromPeer(found.get(0))) {
      return null;
    }
    return new NamedInstance(name.service(), found.get(0));
  }

  private static boolean isFromPeer(Instance instance) {
    return detailsIfFromPeer(instance) != null;
  }

  private static InstanceDetails.@Nullable Summary detailsIfFromPeer(Instance instance) {
    InstanceDetails.Summary details = InstanceDetails.Summary.of(instance);
    return details != null && details.sender() == Sender.PEER ? details : null;
  }

  private static InstanceStatus overrideOf(@Nullable Instance instance) {
    return instance == null ? InstanceStatus.NO_OVERRIDE : InstanceDocuments.overrideOf(instance);
  }
}
