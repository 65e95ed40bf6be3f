package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.registry.JsonText;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.config.catalogue.Layout;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyValueCodec;
import io.mooring.outage.DeferralPolicy;
import io.mooring.outage.DeferralPolicy.Kind;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Determines what depends on a registry lease or health check, as input for the {@link
 * DeferralPolicy}: an instance registered through a compatibility API, a session and its locks, or
 * the instances on a node. Thread-safe.
 */
public final class Dependents {

  /**
   * The origins whose clients renew their own leases through the etcd API: instances that write
   * their own key, and the JSON API, which only uses a lease that the caller supplies.
   */
  private static final List<String> SELF_RENEWING_ORIGINS = List.of("", "api");

  /**
   * Describes how a compatibility API stores its sessions and its instances' nodes. Implementations
   * must be thread-safe.
   */
  public interface Format {

    /** Returns the prefix under which each session that depends on checks has a key. */
    String sessionsPrefix();

    /** Returns the marker key that is written whenever a session is created or deleted. */
    String sessionsMarkerKey();

    /** Returns the checks whose failure invalidates a session, given the session's stored value. */
    List<NodeCheck> checksOf(JsonObject session);

    /**
     * Returns the name of an instance's node, whether or not that node is stored, or null if the
     * instance belongs to another API.
     */
    @Nullable InstanceName nodeOf(Namespace namespace, Instance instance);
  }

  /** Identifies a check that belongs to a node or to any instance on that node. */
  public record NodeCheck(InstanceName node, String id) {}

  /**
   * The checks that sessions depend on, valid while {@link Format#sessionsMarkerKey} has the given
   * mod revision.
   */
  private record SessionChecks(long revision, Set<NodeCheck> checks) {}

  private final List<Format> formats;
  private final Map<Format, SessionChecks> cache = new ConcurrentHashMap<>();

  public Dependents(List<Format> formats) {
    this.formats = formats;
  }

  /** Classifies a lease whose only attached key is the given one. Runs on a reader thread. */
  public Kind kindOfKey(CatalogueView view, Snapshot store, ByteString keyBytes) {
    String key = keyBytes.toStringUtf8();
    Namespace namespace = Namespace.ofKey(key);
    if (key.startsWith(namespace.keys().alive())) {
      InstanceName owner = KeyNames.ownerOfAliveKey(namespace, keyBytes.toByteArray());
      boolean backsSession =
          owner != null
              && key.startsWith(owner.alivePrefix())
              && hasSession(view, store, owner, key.substring(owner.alivePrefix().length()));
      return backsSession ? Kind.LOCK : Kind.RELAYED_LEASE;
    }
    for (String directory : List.of(namespace.keys().serving(), namespace.keys().standby())) {
      if (key.startsWith(directory)) {
        return kindOfInstance(view, namespace, key.substring(directory.length()));
      }
    }
    return Kind.LEASE;
  }

  private static Kind kindOfInstance(CatalogueView view, Namespace namespace, String path) {
    int slash = path.indexOf('/');
    if (slash <= 0) {
      return Kind.LEASE;
    }
    ServiceName service = new ServiceName(namespace, path.substring(0, slash));
    Instance instance = view.instance(new InstanceName(service, path.substring(slash + 1)));
    if (instance == null || instance.layout() != Layout.MOORING) {
      return Kind.LEASE;
    }
    return SELF_RENEWING_ORIGINS.contains(instance.origin().via())
        ? Kind.INSTANCE
        : Kind.RELAYED_LEASE;
  }

  /** Classifies the probe of an instance or node. Runs on a reader thread. */
  public Kind kindOfProbe(
      CatalogueView view, MvccEngine engine, InstanceName owner, String checkId) {
    try (Snapshot store = engine.snapshot()) {
      return hasSession(view, store, owner, checkId) ? Kind.LOCK : Kind.PROBE;
    }
  }

  private boolean hasSession(
      CatalogueView view, Snapshot store, InstanceName owner, String checkId) {
    Instance instance = view.instance(owner);
    for (Format format : formats) {
      Set<NodeCheck> checks = sessionChecks(format, store);
      if (instance != null && !checks.isEmpty()) {
        ServiceName service = owner.service();
        InstanceName node =
            service.containsNodes() ? owner : format.nodeOf(service.namespace(), instance);
        if (node != null && checks.contains(new NodeCheck(node, checkId))) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns the checks that sessions depend on, for each API. Runs on a reader thread. */
  public List<Set<NodeCheck>> sessionChecks(Snapshot store) {
    return formats.stream().map(format -> sessionChecks(format, store)).toList();
  }

  private Set<NodeCheck> sessionChecks(Format format, Snapshot store) {
    Version marker = store.get(format.sessionsMarkerKey().getBytes(UTF_8), Long.MAX_VALUE, false);
    if (marker == null) {
      return Set.of();
    }
    SessionChecks cached = cache.get(format);
    if (cached == null || cached.revision != marker.modRevision()) {
      cached = new SessionChecks(marker.modRevision(), readSessionChecks(format, store));
      cache.put(format, cached);
    }
    return cached.checks;
  }

  private static Set<NodeCheck> readSessionChecks(Format format, Snapshot store) {
    Set<NodeCheck> checks = new HashSet<>();
    KeyRange keys = KeyRange.ofPrefix(ByteString.copyFromUtf8(format.sessionsPrefix()));
    try (VersionCursor sessions = store.range(keys.from(), keys.to(), Long.MAX_VALUE)) {
      while (sessions.next()) {
        String value = KeyValueCodec.parse(sessions.payload()).getValue().toStringUtf8();
        try {
          checks.addAll(format.checksOf(JsonText.parseObject(value)));
        } catch (DecodeException malformed) {
          // A malformed session depends on no check.
        }
      }
    }
    return checks;
  }

  /** Groups the instances of a namespace by node. This scans every instance in the namespace. */
  public Map<InstanceName, List<InstanceName>> byNode(CatalogueView view, Namespace namespace) {
    Map<InstanceName, List<InstanceName>> byNode = new HashMap<>();
    for (Service service : view.servicesOf(namespace)) {
      for (Instance instance : service.allInstances()) {
        for (Format format : formats) {
          InstanceName node = format.nodeOf(namespace, instance);
          if (node != null) {
            byNode
                .computeIfAbsent(node, any -> new ArrayList<>())
                .add(new InstanceName(service.fullName(), instance.id()));
          }
        }
      }
    }
    return byNode;
  }
}
