package io.mooring.dialect.consul.catalog;

import io.mooring.catalogue.Change;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.Subscriptions;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.NodeIndex;
import io.mooring.dialect.NodeIndex.NodeName;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.consul.agent.NodeRecord;
import io.mooring.dialect.consul.agent.ServiceEntry;
import io.mooring.dialect.consul.http.IndexedReads.Feed;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Notifies blocking catalog queries of the changes that affect them.
 *
 * <pre>
 *   a change to     wakes the queries for
 *   an instance     its namespace, its node, and its service (ignoring case)
 *   a stored node   its namespace, that node, and the services with an instance on it
 * </pre>
 *
 * <p>Confined to its event loop.
 */
final class CatalogFeeds {

  static final NodeIndex.Naming NAMING =
      new NodeIndex.Naming(ServiceEntry::nodeNameOf, NodeRecord::nameOf);

  /** Changes within this interval are coalesced into one read. */
  private static final long COALESCE_NS = TimeUnit.MILLISECONDS.toNanos(10);

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final SharedNodeIndex index;
  private final Subscriptions subscriptions;

  CatalogFeeds(RegistryAccess registry, DialectLoop loop, SharedNodeIndex index) {
    this.registry = registry;
    this.loop = loop;
    this.index = index;
    this.subscriptions = loop.subscriptions(COALESCE_NS, this::subjectsOf);
  }

  Feed of(Namespace namespace) {
    return ofSubject(namespace);
  }

  Feed of(NodeName node) {
    return ofSubject(node);
  }

  Feed of(ServiceName service) {
    return ofSubject(service.toLowerCase());
  }

  private Feed ofSubject(Object subject) {
    return (afterRevision, subscriber) -> {
      Runnable report = () -> subscriber.onChange(subscriptions.revision());
      Subscriptions.Subscription subscription = subscriptions.add(subject, report);
      if (subscriptions.revision() > afterRevision) {
        loop.execute(report);
      }
      return subscription::close;
    };
  }

  private @Nullable Collection<?> subjectsOf(Change change) {
    Set<NodeName> nodes = NAMING.nodesOf(change);
    List<Object> subjects = new ArrayList<>(nodes);
    subjects.add(change.service().namespace());
    if (!change.service().containsNodes()) {
      subjects.add(change.service().toLowerCase());
      return subjects;
    }
    // The index may be ahead of this change. That is safe, because an instance that has since left
    // the node produces its own change.
    NodeIndex.Snapshot indexed = index.poll(registry.view(), loop);
    if (indexed == null) {
      return null;
    }
    for (NodeName node : nodes) {
      indexed.instancesOn(node).forEach(named -> subjects.add(named.service().toLowerCase()));
    }
    return subjects;
  }
}
