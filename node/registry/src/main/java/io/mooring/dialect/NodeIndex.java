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
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The instances of all protocols by their nodes, and the revisions at which nodes, namespaces and
 * the nodes of a service have last changed. With it, a query costs in proportion to its own result,
 * and keeps its index while other parts of the catalogue change.
 *
 * <p>It looks at each instance once, and then only at changes. It checks no permission. For one
 * thread at a time.
 */
public final class NodeIndex {

  /** A node with its name, its key and its tree, apart from their characters. */
  private static final int NODE_BYTES = 256;

  /** The slots of an instance in the tree of its node; the key is that of the catalogue. */
  private static final int INSTANCE_BYTES = 24;

  /** How a protocol names nodes. Any thread. */
  public record Naming(Function<Instance, String> ofInstance, Function<Instance, String> ofRecord) {

    /** Returns the nodes that a change concerns: two if an instance has moved. */
    public Set<NodeName> nodesOf(Change change) {
      Function<Instance, String> name = change.service().ofNodes() ? ofRecord : ofInstance;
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

  /** Names a node, whether or not it is stored. */
  public record NodeName(Namespace namespace, String name) {
    private byte[] key() {
      return (namespace.name() + "/" + name).getBytes(UTF_8);
    }
  }

  /** A node with at least one instance; it has the services of those by their keys. */
  private record Node(NodeName name, PersistentTree<ServiceName> instances, long revision) {}

  /**
   * When parts of the catalogue have last changed. A revision may be later than the true one, but
   * not later than that of its view. Immutable.
   *
   * @param otherRevision stands for the namespaces and nodes that have no instance
   * @param nodesRevision stands for the services that {@code nodesOfServices} lacks
   */
  public record Revisions(
      PersistentTree<Long> namespaces,
      PersistentTree<Long> nodesOfServices,
      long otherRevision,
      long nodesRevision) {

    /** Returns what a view tells without an index. */
    public static Revisions of(CatalogueView view) {
      return new Revisions(
          PersistentTree.empty(), PersistentTree.empty(), view.revision(), view.nodes().revision());
    }

    /** Returns that of the instances and nodes of a namespace. */
    public long ofNamespace(Namespace namespace) {
      return Objects.requireNonNullElse(namespaces.get(keyOf(namespace)), otherRevision);
    }

    /** Returns that of the stored nodes on which some services have instances. */
    public long ofNodes(List<Service> services) {
      long newest = nodesRevision;
      for (Service service : services) {
        Long revision = nodesOfServices.get(service.fullName().key());
        newest = revision == null ? newest : Math.max(newest, revision);
      }
      return newest;
    }
  }

  /** The index of one view. Immutable. */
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

    /** Returns when a node or one of its instances has last changed, as {@link Revisions} do. */
    public long revisionOf(NodeName name) {
      Node node = nodes.get(name.key());
      return node == null ? revisions.otherRevision : node.revision;
    }

    /** Returns the nodes of a namespace that have instances. */
    public List<NodeName> nodesIn(Namespace namespace) {
      KeyRange keys = rangeOf(namespace);
      List<NodeName> names = new ArrayList<>();
      for (TreeCursor<Node> all = nodes.cursor(keys.from(), keys.to()); all.next(); ) {
        names.add(all.value().name);
      }
      return names;
    }

    /** Returns the instances on a node, in the order of their keys. */
    public List<Named> instancesOn(NodeName name) {
      Node node = nodes.get(name.key());
      if (node == null) {
        return List.of();
      }
      List<Named> instances = new ArrayList<>();
      for (TreeCursor<ServiceName> all = node.instances.cursor(); all.next(); ) {
        Service service = Check.present(view.service(all.value()), "an indexed service");
        Instance instance = Check.present(service.instances().get(all.key()), "an indexed key");
        instances.add(new Named(all.value(), instance));
      }
      return instances;
    }
  }

  private final Naming naming;
  private final CatalogueCursor instanceCursor;
  private final CatalogueCursor nodeCursor;
  private final long nodesRevision;
  private PersistentTree<Node> nodes = PersistentTree.empty();
  private PersistentTree<Long> namespaces = PersistentTree.empty();
  private PersistentTree<Long> nodesOfServices = PersistentTree.empty();
  private long otherRevision;
  private long heapBytes;

  /** Indexes a view that is loaded, which takes long; later ones come from a new cursor. */
  public NodeIndex(Naming naming, CatalogueCursor cursor, CatalogueView view) {
    this.naming = naming;
    this.instanceCursor = cursor;
    this.nodeCursor = cursor.ofNodes();
    this.nodesRevision = view.nodes().revision();
    this.otherRevision = view.revision();
    instanceCursor.skipTo(view);
    nodeCursor.skipTo(view);
    for (Service service : view.allServices()) {
      for (Instance instance : service.allInstances()) {
        add(service.fullName(), instance, view.revision());
      }
      touch(service.fullName().namespace(), view.revision());
    }
  }

  /** Catches up with the newest view. Returns null, and is of no more use, if it lags too far. */
  public @Nullable Snapshot catchUp() {
    Changes changes = new Changes();
    CatalogueView view = instanceCursor.deliver(changes);
    nodeCursor.deliver(view, changes);
    if (changes.hasGap) {
      return null;
    }
    for (ServiceName service : changes.shrunk) {
      if (view.service(service) == null) {
        nodesOfServices = nodesOfServices.remove(service.key());
      }
    }
    return snapshotOf(view);
  }

  /** Estimates the heap that it adds to the catalogue. */
  public long heapBytes() {
    return heapBytes;
  }

  /** Returns the snapshot of the view that it has last seen. */
  public Snapshot snapshotOf(CatalogueView view) {
    return new Snapshot(
        view, nodes, new Revisions(namespaces, nodesOfServices, otherRevision, nodesRevision));
  }

  private final class Changes implements CatalogueCursor.Follower {
    final Set<ServiceName> shrunk = new HashSet<>();
    boolean hasGap;

    @Override
    public void reset(CatalogueView view) {
      hasGap = true;
    }

    @Override
    public void changed(Change change) {
      ServiceName service = change.service();
      if (service.ofNodes()) {
        naming.nodesOf(change).forEach(node -> recordChanged(node, change.revision()));
      } else {
        if (change.before() != null) {
          remove(service, change.before(), change.revision());
        }
        if (change.after() != null) {
          add(service, change.after(), change.revision());
        } else {
          shrunk.add(service);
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

  private void recordChanged(NodeName name, long revision) {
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

  /** The changes of nodes come after those of instances, so a revision may be an older one. */
  private void put(NodeName name, PersistentTree<ServiceName> instances, long revision) {
    byte[] key = name.key();
    Node old = nodes.get(key);
    heapBytes += heapOf(key, instances) - (old == null ? 0 : heapOf(key, old.instances));
    if (instances.isEmpty()) {
      nodes = nodes.remove(key);
      otherRevision = Math.max(otherRevision, revision);
      return;
    }
    long newest = old == null ? revision : Math.max(old.revision, revision);
    nodes = nodes.put(key, new Node(name, instances, newest));
  }

  private static long heapOf(byte[] key, PersistentTree<ServiceName> instances) {
    return instances.isEmpty()
        ? 0
        : NODE_BYTES + 2L * key.length + (long) INSTANCE_BYTES * instances.size();
  }

  private void touch(Namespace namespace, long revision) {
    byte[] key = keyOf(namespace);
    KeyRange keys = rangeOf(namespace);
    if (nodes.count(keys.from(), keys.to()) == 0) {
      namespaces = namespaces.remove(key); // put has raised otherRevision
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
