package io.mooring.client.vertx.internal;

import static io.mooring.client.vertx.internal.SerialExecutor.LOG;

import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Watch;
import io.mooring.client.WatchEvent;
import io.mooring.client.WatchListener;
import io.mooring.client.WatchUpdate;
import io.mooring.client.Watcher;
import io.vertx.core.Completable;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's nodes and consumers, as reported by a single watch. Vert.x gets all of its consumer
 * lists from here, so they never go back in time. Confined to the cluster manager's {@link
 * SerialExecutor}.
 */
public final class ClusterView {
  /** How long a task waits for the view to reach its revision when the watch is lagging. */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(10);

  /**
   * How long the first message to an address waits for Mooring before falling back to the local
   * view.
   */
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(2);

  private final MooringClient client;
  private final ClusterKeys keys;
  private final String nodeId;
  private final SerialExecutor executor;
  private final MembershipNotifier membership;
  private final RegistrationListener listener;
  private final NodeKeyWriter keyWriter;

  private final Map<String, KeyValue> nodes = new HashMap<>();
  private final Map<String, Set<RegistrationInfo>> consumers = new HashMap<>();

  /** The addresses for which Vert.x has cached a consumer list. It does not keep empty lists. */
  private final Set<String> cachedAddresses = new HashSet<>();

  private final TreeMap<Long, List<Runnable>> tasksByRevision = new TreeMap<>();
  private @Nullable Watcher watcher;
  private long revision;
  private volatile boolean closed;

  public ClusterView(
      MooringClient client,
      ClusterKeys keys,
      String nodeId,
      SerialExecutor executor,
      MembershipNotifier membership,
      RegistrationListener listener,
      NodeKeyWriter keyWriter) {
    this.client = client;
    this.keys = keys;
    this.nodeId = nodeId;
    this.executor = executor;
    this.membership = membership;
    this.listener = listener;
    this.keyWriter = keyWriter;
  }

  /** Starts the watch. The future completes when the first listing has been applied. */
  public CompletableFuture<Void> start() {
    watcher =
        client.watch(
            Watch.prefix(keys.livePrefix()).withListing(),
            new WatchListener() {
              @Override
              public void onUpdate(WatchUpdate update) {
                // Blocking here keeps any backlog in the client, which bounds it.
                CompletableFuture.runAsync(() -> apply(update), executor).join();
              }

              @Override
              public void onError(MooringException error) {
                LOG.log(
                    Level.ERROR,
                    "cannot watch the cluster state; this node is leaving the cluster",
                    error);
                executor.execute(() -> {
                  close();
                  var _ = keyWriter.close();
                });
              }
            });
    return watcher.ready();
  }

  public void close() {
    closed = true;
    if (watcher != null) {
      watcher.close();
    }
    runTasksUpTo(Long.MAX_VALUE);
  }

  /** May be called on any thread. */
  public boolean isClosed() {
    return closed;
  }

  /**
   * Runs a task once the view has reached a revision, has been closed, or has lagged for too long.
   */
  public void runAtRevision(long targetRevision, Runnable task) {
    if (targetRevision <= revision || closed) {
      task.run();
      return;
    }
    if (!tasksByRevision.containsKey(targetRevision)) {
      executor.schedule(CATCH_UP_TIMEOUT, () -> runTasksUpTo(targetRevision));
    }
    tasksByRevision.computeIfAbsent(targetRevision, _ -> new ArrayList<>()).add(task);
  }

  /**
   * Looks up an address's consumers, including all whose registration completed on any node before
   * this call.
   */
  public void lookUp(String address, Completable<List<RegistrationInfo>> promise) {
    Runnable respond =
        () -> {
          List<RegistrationInfo> all = consumersOf(address);
          if (!all.isEmpty() && listener.wantsUpdatesFor(address)) {
            cachedAddresses.add(address);
          }
          promise.succeed(all);
        };
    Get newest =
        Get.prefix(keys.consumersPrefix(address)).keysOnly().descending(Get.Sort.MOD_REVISION);
    VertxFutures.relay(
        client.execute(newest.limit(1), LOOKUP_TIMEOUT),
        executor,
        (read, failure) -> {
          if (failure == null) {
            runAtRevision(read.first().map(KeyValue::modRevision).orElse(0L), respond);
          } else {
            respond.run();
          }
        });
  }

  /**
   * Adds or removes a local consumer, which receives only this node's messages and is therefore not
   * stored.
   */
  public void setLocal(String address, RegistrationInfo info, boolean present) {
    setConsumer(address, info, present);
    publishConsumers(address);
  }

  public CompletableFuture<NodeInfo> nodeInfo(String id) {
    KeyValue cached = nodes.get(id);
    CompletableFuture<Optional<KeyValue>> stored =
        cached != null && cached.value().size() > 0
            ? CompletableFuture.completedFuture(Optional.of(cached))
            : client.get(keys.node(id));
    return stored.thenApply(found -> {
      if (found.isEmpty() || found.get().value().size() == 0) {
        throw new NoSuchElementException("node " + id + " is not in the cluster");
      }
      NodeInfo info = new NodeInfo();
      info.readFromBuffer(0, Buffer.buffer(found.get().value().toArray()));
      return info;
    });
  }

  private void apply(WatchUpdate update) {
    if (closed) {
      return;
    }
    boolean restored = indicatesRestore(update);
    Set<String> changed = new LinkedHashSet<>();
    List<WatchEvent> events = new ArrayList<>(update.events());
    if (update.isListing()) {
      events.sort(Comparator.comparingLong(event -> event.keyValue().createRevision()));
    }
    for (WatchEvent event : events) {
      String key = event.key().toString();
      boolean present = event.type() == WatchEvent.Type.PUT;
      String owner = null;
      if (key.startsWith(keys.nodesPrefix())) {
        owner = key.substring(keys.nodesPrefix().length());
        setNode(owner, present ? event.keyValue() : null, event);
      } else if (key.startsWith(keys.consumersPrefix())) {
        try {
          ClusterKeys.Consumer consumer = keys.parseConsumer(key);
          setConsumer(consumer.address(), consumer.info(), present);
          changed.add(consumer.address());
          owner = consumer.info().nodeId();
        } catch (IllegalArgumentException e) {
          LOG.log(
              Level.WARNING, "skipping a malformed consumer key at revision " + event.revision());
        }
      }
      if (nodeId.equals(owner)) {
        keyWriter.onStored(key, present ? event.keyValue().value() : null);
      }
    }
    revision = update.revision();
    changed.forEach(this::publishConsumers);
    runTasksUpTo(restored ? Long.MAX_VALUE : revision);
    if (restored) {
      keyWriter.rejoin("the store's history has changed");
    }
  }

  /**
   * Detects a restore. If the history is unchanged, a listing reports only changes after the view's
   * revision.
   */
  private boolean indicatesRestore(WatchUpdate update) {
    return update.isListing()
        && (update.revision() < revision
            || update.events().stream().anyMatch(event -> event.revision() <= revision));
  }

  private void setNode(String id, @Nullable KeyValue stored, WatchEvent event) {
    KeyValue before = nodes.get(id);
    // In a listing, a node that has left and rejoined appears as a put with a different create
    // revision.
    if (before != null && (stored == null || stored.createRevision() != before.createRevision())) {
      nodes.remove(id);
      membership.onNodeLeft(id, nodeIds(), event.revision());
    }
    if (stored != null && nodes.put(id, stored) == null) {
      membership.onNodeAdded(id, nodeIds(), event.revision());
    }
  }

  private List<String> nodeIds() {
    return nodes.entrySet().stream()
        .sorted(Comparator.comparingLong(node -> node.getValue().createRevision()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private void setConsumer(String address, RegistrationInfo info, boolean present) {
    Set<RegistrationInfo> all = consumers.computeIfAbsent(address, key -> new LinkedHashSet<>());
    if (present) {
      all.add(info);
    } else {
      all.remove(info);
    }
    if (all.isEmpty()) {
      consumers.remove(address);
    }
  }

  private List<RegistrationInfo> consumersOf(String address) {
    return List.copyOf(consumers.getOrDefault(address, Set.of()));
  }

  /**
   * Sends Vert.x the current consumers of an address. Vert.x asks for updates on an address before
   * it calls {@link #lookUp}, but must not receive any until the lookup has completed. An empty
   * update would make it drop the messages that are waiting for the lookup, and any other update
   * would overwrite the lookup's result, which is newer. The exception is a listener that wants
   * updates for every address, which receives them without a lookup. We detect such a listener by
   * asking it about the node's key, which is an unused address.
   */
  private void publishConsumers(String address) {
    if (cachedAddresses.contains(address) || listener.wantsUpdatesFor(keys.node(nodeId))) {
      List<RegistrationInfo> all = consumersOf(address);
      if (all.isEmpty()) {
        cachedAddresses.remove(address);
      }
      if (listener.wantsUpdatesFor(address)) {
        listener.registrationsUpdated(new RegistrationUpdateEvent(address, all));
      }
    }
  }

  private void runTasksUpTo(long upTo) {
    while (!tasksByRevision.isEmpty() && tasksByRevision.firstKey() <= upTo) {
      tasksByRevision.pollFirstEntry().getValue().forEach(Runnable::run);
    }
  }
}
