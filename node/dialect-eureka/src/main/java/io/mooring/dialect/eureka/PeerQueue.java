package io.mooring.dialect.eureka;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.dialect.eureka.Instances.Outcome;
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
import org.jspecify.annotations.Nullable;

/**
 * What is still to be sent to one Eureka server: the latest change of each instance, and the rest
 * of the current round. Changes go first. An instance that came from a peer is never sent back, but
 * an override that it gets or loses here is.
 *
 * <pre>
 *   an instance                       is sent as
 *   arrives or changes                Register
 *   leaves                            Cancel; also after an expiry, which the server would
 *                                     otherwise count towards its self-preservation
 *   loses or changes its override     DeleteStatusOverride, and then Register
 *   is reached by a round             Heartbeat, and then Register if the server does not know it
 *   is reached by a repairing round   DeleteStatusOverride, and then Register
 *   of a peer has an unconfirmed      StatusUpdate or DeleteStatusOverride; again in a repairing
 *   change of its override            round
 * </pre>
 *
 * <p>A round repairs if a change may not have been sent, since a heartbeat would not carry a new
 * status. A Register brings its override only to a server that has none, and never removes one.
 *
 * <p>Confined to the loop of its {@link Peer}.
 */
final class PeerQueue implements CatalogueCursor.Follower {

  /** As many as Eureka's servers send. */
  static final int BATCH_ITEMS = 250;

  /** Changes that wait for a server that is away; beyond that, the next round repairs. */
  static final int MAX_CHANGES = 10_000;

  /** The server gets each instance with the default lease, so none is renewed less often. */
  private static final long MAX_INTERVAL_MS =
      TimeUnit.SECONDS.toMillis(Registration.DEFAULT_INTERVAL_SECONDS);

  /**
   * The {@code sid} of the documents that Mooring sends, so that it never copies one back. Eureka
   * stores that field and has no use for it.
   */
  private static final String SENT_BY_MOORING = "mooring";

  /** An item of a batch, with the instance as it was when the item was queued. */
  record Item(Action action, Named named) {

    JsonObject toJson() {
      JsonObject document = Documents.of(named);
      JsonObject json =
          new JsonObject()
              .put("appName", document.getString("app"))
              .put("id", Documents.idOf(document))
              .put("lastDirtyTimestamp", Long.parseLong(document.getString("lastDirtyTimestamp")))
              .put("status", status().name())
              .put("action", action.wireName());
      if (action == Action.REGISTER) {
        document.put("leaseInfo", Registration.defaultLease()); // it fits the rounds
        document.getMap().putIfAbsent("sid", SENT_BY_MOORING);
        json.put("instanceInfo", document);
      }
      return json;
    }

    private InstanceStatus status() {
      InstanceDetails.Summary ofPeer = detailsIfFromPeer(named.instance());
      if (ofPeer == null) {
        return InstanceStatus.of(named.instance().status());
      }
      return action == Action.SET_OVERRIDE ? ofPeer.override() : InstanceStatus.of(ofPeer.status());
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

  /** Returns whether a document that a server has is one that Mooring has sent. */
  static boolean isSentByMooring(JsonObject document) {
    return SENT_BY_MOORING.equals(document.getValue("sid"));
  }

  // What is queued.

  @Override
  public void reset(CatalogueView view) {
    repairInNextRound();
  }

  private void repairInNextRound() {
    nextRoundAction = Action.DELETE_OVERRIDE;
  }

  @Override
  public void changed(Change change) {
    if (!change.service().namespace().equals(namespace)) {
      return;
    }
    Named named = new Named(change.service(), change.instance());
    InstanceDetails.Summary ofPeer = detailsIfFromPeer(named.instance());
    if (ofPeer == null) {
      queue(new Item(actionFor(change), named));
    } else if (ofPeer.unconfirmed() && change.after() != null) {
      queue(overrideItem(named, ofPeer));
    } else {
      // One server's confirmation does not show that this server has the override.
      changes.computeIfPresent(
          named.name(), (name, item) -> isFromPeer(item.named.instance()) ? item : null);
    }
  }

  private void queue(Item item) {
    if (changes.size() < MAX_CHANGES || changes.containsKey(item.named.name())) {
      changes.merge(item.named.name(), item, PeerQueue::superseded);
    } else {
      repairInNextRound();
    }
  }

  private static Item overrideItem(Named named, InstanceDetails.Summary ofPeer) {
    boolean removed = ofPeer.override() == InstanceStatus.NO_OVERRIDE;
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

  /** Returns what replaces two items of an instance. An override must still be deleted first. */
  private static Item superseded(Item older, Item newer) {
    boolean aboutOverride =
        older.action == Action.DELETE_OVERRIDE || older.action == Action.SET_OVERRIDE;
    if (aboutOverride && newer.action == Action.REGISTER) {
      return new Item(Action.DELETE_OVERRIDE, newer.named);
    }
    return newer;
  }

  /**
   * Queues the instances whose heartbeats are due, unless the last round has not ended. Each keeps
   * its own interval, since a server that gets fewer heartbeats than it expects stops expiring any
   * instance. Rounds follow each other at the shortest interval.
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
        InstanceDetails.Summary ofPeer = detailsIfFromPeer(instance);
        if (ofPeer != null) {
          if (ofPeer.unconfirmed() && roundAction != Action.HEARTBEAT) {
            queue(overrideItem(new Named(service.fullName(), instance), ofPeer));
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

  /** Removes the next items; each batch must be {@link #answered} or {@link #failed}. */
  List<Item> takeBatch(CatalogueView view) {
    List<Item> batch = new ArrayList<>();
    Iterator<Item> changed = changes.values().iterator();
    while (changed.hasNext() && batch.size() < BATCH_ITEMS) {
      Item item = changed.next();
      changed.remove();
      if (!isObsoleteOverride(item, view)) {
        batch.add(item);
      }
    }
    while (!round.isEmpty() && batch.size() < BATCH_ITEMS) {
      Named named = current(view, round.remove());
      if (named != null) {
        batch.add(new Item(roundAction, named));
      }
    }
    return batch;
  }

  /** Returns whether a peer has changed the override of its instance since an item was queued. */
  private static boolean isObsoleteOverride(Item item, CatalogueView view) {
    InstanceDetails.Summary queued = detailsIfFromPeer(item.named.instance());
    if (queued == null) {
      return false;
    }
    InstanceDetails.Summary now = InstanceDetails.Summary.of(view.instance(item.named.name()));
    return now == null || now.override() != queued.override();
  }

  /** Queues the registrations that follow from the server's results. */
  void answered(List<Item> batch, JsonArray results, CatalogueView view) {
    for (int i = 0; i < Math.min(batch.size(), results.size()); i++) {
      Item item = batch.get(i);
      if (needsRegistration(item.action, results.getValue(i))) {
        Named named = current(view, item.named.name());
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

  /** Queues the items of a batch again, unless newer changes have replaced them. */
  void failed(List<Item> batch) {
    for (Item item : batch) {
      if (item.action == Action.HEARTBEAT) {
        round.add(item.named.name());
      } else {
        changes.merge(item.named.name(), item, (newer, lost) -> superseded(lost, newer));
      }
    }
  }

  // Instances.

  /** Returns an instance as it is now; null if it is gone, or has moved to Eureka. */
  private static @Nullable Named current(CatalogueView view, InstanceName name) {
    Service service = view.service(name.service());
    if (service == null) {
      return null;
    }
    List<Instance> found = service.withId(name.id());
    if (found.isEmpty() || isFromPeer(found.get(0))) {
      return null;
    }
    return new Named(name.service(), found.get(0));
  }

  private static boolean isFromPeer(Instance instance) {
    return detailsIfFromPeer(instance) != null;
  }

  private static InstanceDetails.@Nullable Summary detailsIfFromPeer(Instance instance) {
    InstanceDetails.Summary details = InstanceDetails.Summary.of(instance);
    return details != null && details.sender() == Sender.PEER ? details : null;
  }

  private static InstanceStatus overrideOf(@Nullable Instance instance) {
    return instance == null ? InstanceStatus.NO_OVERRIDE : Documents.overrideOf(instance);
  }
}
