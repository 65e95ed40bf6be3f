package io.mooring.client.vertx;

import io.mooring.client.Bytes;
import io.mooring.client.MooringClient;
import io.mooring.client.vertx.internal.AsyncSharedMap;
import io.mooring.client.vertx.internal.ClusterKeys;
import io.mooring.client.vertx.internal.ClusterView;
import io.mooring.client.vertx.internal.ExpiryLeases;
import io.mooring.client.vertx.internal.MembershipNotifier;
import io.mooring.client.vertx.internal.NodeKeyWriter;
import io.mooring.client.vertx.internal.SerialExecutor;
import io.mooring.client.vertx.internal.Serializer;
import io.mooring.client.vertx.internal.SharedCounter;
import io.mooring.client.vertx.internal.SharedDataUpdater;
import io.mooring.client.vertx.internal.SharedLocks;
import io.mooring.client.vertx.internal.SharedMap;
import io.mooring.client.vertx.internal.SyncSharedMap;
import io.mooring.client.vertx.internal.VertxFutures;
import io.vertx.core.Completable;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeListener;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import java.io.ObjectInputFilter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A Vert.x cluster manager backed by Mooring. It supports the event bus, high availability, and
 * shared maps, counters and locks.
 *
 * <pre>{@code
 * Vertx.builder().withClusterManager(MooringClusterManager.create(mooring)).buildClustered();
 * }</pre>
 *
 * <p>A manager represents one node for the lifetime of one Vert.x instance. The node owns a lease,
 * so if it dies, the others see it leave after the {@linkplain Builder#nodeTtl TTL}. A node that is
 * partitioned for longer than that loses its locks, and then rejoins automatically with its
 * consumers. If Mooring is unavailable for that long, the nodes lose only their locks.
 *
 * <p>The {@link ClusterManager} methods are meant to be called by Vert.x. They are thread-safe, and
 * report store failures by failing their promises with a {@link
 * io.mooring.client.MooringException}.
 */
public final class MooringClusterManager implements ClusterManager {
  /** The components that {@link #init(Vertx)} creates. */
  private record Node(
      Vertx vertx,
      MooringClient client,
      NodeKeyWriter keyWriter,
      ClusterView view,
      SharedDataUpdater updater,
      ExpiryLeases leases,
      SharedLocks locks) {}

  private final Supplier<MooringClient> clientSupplier;
  private final boolean ownsClient;
  private final ClusterKeys keys;
  private final Duration nodeTtl;
  private final @Nullable ObjectInputFilter serialFilter;
  private final String nodeId = UUID.randomUUID().toString();
  private final SerialExecutor executor = new SerialExecutor("mooring-vertx-cluster");
  private final MembershipNotifier membership = new MembershipNotifier();

  private volatile RegistrationListener registrationListener = new RegistrationListener() {};
  private volatile @Nullable Node node;
  private volatile @Nullable NodeInfo nodeInfo;
  private volatile boolean joined;

  private MooringClusterManager(
      Builder builder, Supplier<MooringClient> clientSupplier, boolean ownsClient) {
    this.clientSupplier = clientSupplier;
    this.ownsClient = ownsClient;
    keys = new ClusterKeys(builder.prefix);
    nodeTtl = builder.nodeTtl;
    serialFilter = builder.serialFilter;
  }

  /** Returns a manager with default settings; see {@link Builder#build}. */
  public static MooringClusterManager create(MooringClient client) {
    return builder().build(client);
  }

  /** Returns a builder for setting the prefix, TTL or serialization filter. */
  public static Builder builder() {
    return new Builder();
  }

  @Override
  public synchronized void init(Vertx vertx) {
    if (node != null) {
      throw new IllegalStateException(
          "this cluster manager is already in use; create one for each Vert.x instance");
    }
    MooringClient client = clientSupplier.get();
    SharedLocks locks = new SharedLocks(client, keys, nodeTtl, executor);
    NodeKeyWriter keyWriter = new NodeKeyWriter(client, nodeTtl, executor, locks);
    node =
        new Node(
            vertx,
            client,
            keyWriter,
            new ClusterView(
                client, keys, nodeId, executor, membership, registrationListener, keyWriter),
            new SharedDataUpdater(client, executor),
            new ExpiryLeases(client),
            locks);
  }

  @Override
  public void join(Completable<Void> promise) {
    // Start a Vert.x thread. Ours are daemon threads, so the JVM would otherwise exit if main
    // returns during the join.
    node().vertx().runOnContext(nothing -> {});
    Completable<Void> outcome =
        (nothing, failure) -> {
          if (failure != null) {
            leave((left, never) -> promise.fail(failure));
            return;
          }
          membership.runAfterEvents(() -> {
            joined = true;
            executor.execute(promise::succeed);
          });
        };
    runOnExecutor(
        () -> node().view().start(),
        (nothing, failure) -> {
          if (failure == null) {
            store(keys.node(nodeId), Bytes.EMPTY, outcome);
          } else {
            outcome.fail(failure);
          }
        });
  }

  @Override
  public void leave(Completable<Void> promise) {
    joined = false;
    membership.setListener(null);
    runOnExecutor(
        () -> {
          node().view().close();
          CompletableFuture<Void> left = node().keyWriter().close();
          return ownsClient ? left.thenCompose(nothing -> node().client().closeAsync()) : left;
        },
        promise);
  }

  @Override
  public boolean isActive() {
    return joined && !node().view().isClosed();
  }

  @Override
  public String getNodeId() {
    return nodeId;
  }

  @Override
  public List<String> getNodes() {
    return membership.nodes();
  }

  @Override
  public void nodeListener(NodeListener listener) {
    membership.setListener(listener);
  }

  @Override
  public void setNodeInfo(NodeInfo info, Completable<Void> promise) {
    nodeInfo = info;
    Buffer encoded = Buffer.buffer();
    info.writeToBuffer(encoded);
    store(keys.node(nodeId), Bytes.of(encoded.getBytes()), promise);
  }

  @Override
  public @Nullable NodeInfo getNodeInfo() {
    return nodeInfo;
  }

  @Override
  public void getNodeInfo(String id, Completable<NodeInfo> promise) {
    runOnExecutor(() -> node().view().nodeInfo(id), promise);
  }

  @Override
  public void registrationListener(RegistrationListener listener) {
    registrationListener = listener;
  }

  @Override
  public void addRegistration(String address, RegistrationInfo info, Completable<Void> promise) {
    setRegistration(address, info, true, promise);
  }

  @Override
  public void removeRegistration(String address, RegistrationInfo info, Completable<Void> promise) {
    setRegistration(address, info, false, promise);
  }

  @Override
  public void getRegistrations(String address, Completable<List<RegistrationInfo>> promise) {
    executor.execute(() -> node().view().lookUp(address, promise));
  }

  @Override
  public <K, V> void getAsyncMap(String name, Completable<AsyncMap<K, V>> promise) {
    promise.succeed(new AsyncSharedMap<>(node().vertx(), map(keys.map(name))));
  }

  @Override
  public <K, V> Map<K, V> getSyncMap(String name) {
    return new SyncSharedMap<>(map(keys.syncMap(name)), membership);
  }

  @Override
  public void getCounter(String name, Completable<Counter> promise) {
    promise.succeed(new SharedCounter(node().vertx(), node().updater(), keys.counter(name)));
  }

  @Override
  public void getLockWithTimeout(String name, long timeoutMs, Completable<Lock> promise) {
    runOnExecutor(() -> node().locks().acquire(name, timeoutMs), promise);
  }

  private void setRegistration(
      String address, RegistrationInfo info, boolean present, Completable<Void> promise) {
    if (info.localOnly()) {
      executor.execute(() -> {
        node().view().setLocal(address, info, present);
        promise.succeed();
      });
    } else {
      store(keys.consumer(address, info), present ? Bytes.EMPTY : null, promise);
    }
  }

  /**
   * Writes a key, and completes once this node's own view reflects the change, so that its next
   * message is routed accordingly.
   */
  private void store(String key, @Nullable Bytes value, Completable<Void> promise) {
    Completable<Long> stored =
        (revision, failure) -> {
          if (failure == null) {
            node().view().runAtRevision(revision, promise::succeed);
          } else {
            promise.fail(failure);
          }
        };
    executor.execute(() -> node().keyWriter().set(key, value, stored));
  }

  private <T> void runOnExecutor(Supplier<CompletableFuture<T>> task, Completable<T> promise) {
    VertxFutures.relay(
        CompletableFuture.completedFuture(task).thenComposeAsync(Supplier::get, executor),
        executor,
        promise);
  }

  private <K, V> SharedMap<K, V> map(String prefix) {
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    Node current = node();
    return new SharedMap<>(
        current.client(),
        current.updater(),
        current.leases(),
        new Serializer(loader, serialFilter),
        prefix);
  }

  private Node node() {
    return Objects.requireNonNull(node, "the cluster manager is not attached to a Vert.x instance");
  }

  /**
   * Configures and creates cluster managers. Not thread-safe. Each method throws {@link
   * IllegalArgumentException} for an invalid value.
   */
  public static final class Builder {
    private String prefix = "/vertx/";
    private Duration nodeTtl = Duration.ofSeconds(15);
    private @Nullable ObjectInputFilter serialFilter;

    private Builder() {}

    /**
     * Sets the prefix under which the cluster stores its keys. Nodes with the same prefix form a
     * cluster. The default is {@code /vertx/}.
     *
     * @param prefix must end with {@code /}
     */
    public Builder prefix(String prefix) {
      if (!prefix.endsWith("/")) {
        throw new IllegalArgumentException("the prefix must end with '/': \"" + prefix + "\"");
      }
      this.prefix = prefix;
      return this;
    }

    /**
     * Sets how long an unresponsive node stays in the cluster. The default is 15 s.
     *
     * @param ttl must be positive; rounded up to whole seconds and to the server's minimum lease
     *     TTL
     */
    public Builder nodeTtl(Duration ttl) {
      if (ttl.isNegative() || ttl.isZero()) {
        throw new IllegalArgumentException("the node TTL must be positive: " + ttl);
      }
      nodeTtl = ttl;
      return this;
    }

    /**
     * Allows additional classes in maps, for example with {@code createFilter("com.example.**")}. A
     * class that the filter leaves undecided is allowed only if it is in {@code java.lang}, {@code
     * java.math}, {@code java.time} or {@code java.util}. The JVM-wide filter also applies. Classes
     * that implement {@code ClusterSerializable} are always allowed.
     */
    public Builder serialFilter(ObjectInputFilter filter) {
      serialFilter = Objects.requireNonNull(filter, "filter");
      return this;
    }

    /**
     * Returns a new manager. Several managers may share a client. The manager does not close the
     * client, so close it yourself after closing Vert.x.
     */
    public MooringClusterManager build(MooringClient client) {
      Objects.requireNonNull(client, "client");
      return new MooringClusterManager(this, () -> client, false);
    }

    /**
     * Returns a manager that creates its own client, but only if Vert.x uses the manager, and
     * closes that client when the node leaves.
     */
    MooringClusterManager buildFor(String endpoints) {
      return new MooringClusterManager(this, () -> MooringClient.connect(endpoints), true);
    }
  }
}
