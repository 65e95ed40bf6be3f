package io.mooring.dialect;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.base.Check;
import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the instances of all APIs by node, and tracks the revision of the last change to each
 * node, each namespace, and each service's nodes. This makes a query's cost proportional to its own
 * result, and keeps its Consul index stable while other parts of the catalog change.
 *
 * <p>It scans every instance once, and then processes only changes. It does not check permissions.
 * Not thread-safe.
 */
public final class NodeIndex {

  /** Estimated heap per node for its name, key and tree, excluding their characters. */
  private static final int NODE_BYTES = 256;

  /** Estimated heap per instance in its node's tree. The key itself is shared with the catalog. */
  private static final int INSTANCE_BYTES = 24;

  /** How an API derives the node name from an instance or a node record. Thread-safe. */
  public record Naming(Function<Instance, String> ofInstance, Function<Instance, String> ofRecord) {

    /** Returns the nodes that a change affects, which are two if an instance has moved. */
    public Set<NodeName> nodesOf(Change change) {
      Function<Instance, String> name = change.service().containsNodes() ? ofRecord : ofInstance;
      Set<NodeName> nodes = new HashSet<>(2);
      Namespace namespace = change.service().namespace();
      if (change.before() != null) {
        nodes.add(new NodeName(namespace, name.apply(change.before())));
      }
      if (change.after() != null) {
        nodes.add(new NodeName(namespace, name.apply(change.after())));
      }
      return nodes;
    }
  }

  /** Identifies a node, whether or not it has a record. */
  public record NodeName(Namespace namespace, String name) {
    private byte[] key() {
      return (namespace.name() + "/" + name).getBytes(UTF_8);
    }
  }

  /**
   * A node that has at least one instance. {@code instances} maps each instance's key to its
   * service.
   */
  private record Node(NodeName name, PersistentTree<ServiceName> instances, long revision) {}

  /**
   * The revisions at which parts of the catalog last changed. A revision may be later than the
   * actual change, but is never later than the view's revision. Immutable.
   *
   * @param fallbackRevision the fallback for namespaces and nodes that have no instances
   * @param nodesRevision the fallback for services that are not in {@code nodesOfServices}
   */
  public record Revisions(
      PersistentTree<Long> namespaces,
      PersistentTree<Long> nodesOfServices,
      long fallbackRevision,
      long nodesRevision) {

    /** Returns the conservative revisions that can be derived from a view without an index. */
    public static Revisions of(CatalogueView view) {
      return new Revisions(
          PersistentTree.empty(), PersistentTree.empty(), view.revision(), view.nodes().revision());
    }

    /** Returns the revision of the last change to any instance or node in the namespace. */
    public long ofNamespace(Namespace namespace) {
      return Objects.requireNonNullElse(namespaces.get(keyOf(namespace)), fallbackRevision);
    }

    /**
     * Returns the revision of the last change to any stored node on which the services have
     * instances.
     */
    public long ofNodes(List<Service> services) {
      long newest = nodesRevision;
      for (Service service : services) {
        Long revision = nodesOfServices.get(service.fullName().key());
        newest = revision == null ? newest : Math.max(newest, revision);
      }
      return newest;
    }
  }

  /** The index as of one view. Immutable. */
  public static final class Snapshot {
    private final CatalogueView view;
    private final PersistentTree<Node> nodes;
    private final Revisions revisions;

    private Snapshot(CatalogueView view, PersistentTree<Node> nodes, Revisions revisions) {
      this.view = view;
      this.nodes = nodes;
      this.revisions = revisions;
    }

    public CatalogueView view() {
      return view;
    }

    public Revisions revisions() {
      return revisions;
    }

    /**
     * Returns the revision of the last change to the node or its instances, with the same bounds as
     * {@link Revisions}.
     */
    public long revisionOf(NodeName name) {
      Node node = nodes.get(name.key());
      return node == null ? revisions.fallbackRevision : node.revision;
    }

    /** Returns the namespace's nodes that have instances. */
    public List<NodeName> nodesIn(Namespace namespace) {
      KeyRange keys = rangeOf(namespace);
      List<NodeName> names = new ArrayList<>();
      for (TreeCursor<Node> all = nodes.cursor(keys.from(), keys.to()); all.next(); ) {
        names.add(all.value().name);
      }
      return names;
    }

    /** Returns the instances on a node, in key order. */
    public List<NamedInstance> instancesOn(NodeName name) {
      Node node = nodes.get(name.key());
      if (node == null) {
        return List.of();
      }
      List<NamedInstance> instances = new ArrayList<>();
      for (TreeCursor<ServiceName> all = node.instances.cursor(); all.next(); ) {
        Service service =
            Check.present(view.service(all.value()), "indexed service is missing from the view");
        Instance instance =
            Check.present(
                service.instances().get(all.key()), "indexed instance is missing from its service");
        instances.add(new NamedInstance(all.value(), instance));
      }
      return Collections.unmodifiableList(instances);
    }
  }

  private final Naming naming;
  private final CatalogueCursor instanceCursor;
  private final CatalogueCursor nodeCursor;
  private final long nodesRevision;
  private PersistentTree<Node> nodes = PersistentTree.empty();
  private PersistentTree<Long> namespaces = PersistentTree.empty();
  private PersistentTree<Long> nodesOfServices = PersistentTree.empty();
  private long fallbackRevision;
  private long heapBytes;

  /**
   * Indexes a fully loaded view, which can be slow. Later changes come from {@code cursor}, which
   * must be new.
   */
  public NodeIndex(Naming naming, CatalogueCursor cursor, CatalogueView view) {
    this.naming = naming;
    this.instanceCursor = cursor;
    this.nodeCursor = cursor.newNodeCursor();
    this.nodesRevision = view.nodes().revision();
    this.fallbackRevision = view.revision();
    instanceCursor.skipTo(view);
    nodeCursor.skipTo(view);
    for (Service service : view.allServices()) {
      for (Instance instance : service.allInstances()) {
        add(service.fullName(), instance, view.revision());
      }
      touch(service.fullName().namespace(), view.revision());
    }
  }

  /**
   * Catches up with the latest view. Returns null if the index has fallen too far behind, in which
   * case it must be discarded.
   */
  public @Nullable Snapshot catchUp() {
    Changes changes = new Changes();
    CatalogueView view = instanceCursor.deliver(changes);
    nodeCursor.deliver(view, changes);
    if (changes.hasGap) {
      return null;
    }
    for (ServiceName service : changes.servicesWithRemovals) {
      if (view.service(service) == null) {
        nodesOfServices = nodesOfServices.remove(service.key());
      }
    }
    return snapshotOf(view);
  }

  /** Estimates the heap that the index uses in addition to the catalog. */
  public long heapBytes() {
    return heapBytes;
  }

  /**
   * Returns a snapshot for {@code view}, which must be the last view that the index has processed.
   */
  public Snapshot snapshotOf(CatalogueView view) {
    return new Snapshot(
        view, nodes, new Revisions(namespaces, nodesOfServices, fallbackRevision, nodesRevision));
  }

  private final class Changes implements CatalogueCursor.ChangeConsumer {
    final Set<ServiceName> servicesWithRemovals = new HashSet<>();
    boolean hasGap;

    @Override
    public void reset(CatalogueView view) {
      hasGap = true;
    }

    @Override
    public void applyChange(Change change) {
      ServiceName service = change.service();
      if (service.containsNodes()) {
        naming.nodesOf(change).forEach(node -> onNodeRecordChanged(node, change.revision()));
      } else {
        if (change.before() != null) {
          remove(service, change.before(), change.revision());
        }
        if (change.after() != null) {
          add(service, change.after(), change.revision());
        } else {
          servicesWithRemovals.add(service);
        }
      }
      touch(service.namespace(), change.revision());
    }
  }

  private void add(ServiceName service, Instance instance, long revision) {
    NodeName name = new NodeName(service.namespace(), naming.ofInstance.apply(instance));
    put(name, instancesOf(name).put(instance.key(), service), revision);
  }

  private void remove(ServiceName service, Instance instance, long revision) {
    NodeName name = new NodeName(service.namespace(), naming.ofInstance.apply(instance));
    put(name, instancesOf(name).remove(instance.key()), revision);
  }

  private void onNodeRecordChanged(NodeName name, long revision) {
    PersistentTree<ServiceName> instances = instancesOf(name);
    put(name, instances, revision);
    for (TreeCursor<ServiceName> all = instances.cursor(); all.next(); ) {
      nodesOfServices = nodesOfServices.put(all.value().key(), revision);
    }
  }

  private PersistentTree<ServiceName> instancesOf(NodeName name) {
    Node node = nodes.get(name.key());
    return node == null ? PersistentTree.empty() : node.instances;
  }

  /**
   * Updates a node's entry. Node changes are delivered after instance changes, so {@code revision}
   * may be older than the one already recorded.
   */
  private void put(NodeName name, PersistentTree<ServiceName> instances, long revision) {
    byte[] key = name.key();
    Node old = nodes.get(key);
    heapBytes += heapBytesOf(key, instances) - (old == null ? 0 : heapBytesOf(key, old.instances));
    if (instances.isEmpty()) {
      nodes = nodes.remove(key);
      fallbackRevision = Math.max(fallbackRevision, revision);
      return;
    }
    long newest = old == null ? revision : Math.max(old.revision, revision);
    nodes = nodes.put(key, new Node(name, instances, newest));
  }

  private static long heapBytesOf(byte[] key, PersistentTree<ServiceName> instances) {
    return instances.isEmpty()
        ? 0
        : NODE_BYTES + 2L * key.length + (long) INSTANCE_BYTES * instances.size();
  }

  private void touch(Namespace namespace, long revision) {
    byte[] key = keyOf(namespace);
    KeyRange keys = rangeOf(namespace);
    if (nodes.count(keys.from(), keys.to()) == 0) {
      namespaces = namespaces.remove(key); // put has already advanced fallbackRevision
    } else {
      long old = Objects.requireNonNullElse(namespaces.get(key), 0L);
      namespaces = namespaces.put(key, Math.max(old, revision));
    }
  }

  private static byte[] keyOf(Namespace namespace) {
    return new NodeName(namespace, "").key();
  }

  private static KeyRange rangeOf(Namespace namespace) {
    return KeyRange.ofPrefix(ByteString.copyFrom(keyOf(namespace)));
  }
}
