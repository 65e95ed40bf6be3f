package io.mooring.dialect.consul.session;

import io.mooring.api.error.Code;
import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Dependents;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.agent.AgentIndex;
import io.mooring.dialect.consul.agent.AgentTable.LocalId;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.agent.ConsulDetails;
import io.mooring.dialect.consul.agent.NodeRecord;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.mooring.dialect.consul.kv.ConsulKeys;
import io.mooring.registry.json.Fields;
import io.mooring.registry.leader.LeaderTask;
import io.mooring.registry.web.Exchange;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Invalidates sessions that depend on checks or on a node. Such a session has a {@link
 * ConsulKeys#dependencies} key, and is invalidated when one of its checks becomes critical, even
 * briefly, or is removed, or when its node is deregistered.
 *
 * <p>As a background task, it reads those keys only after a check has failed, recovered or been
 * removed. A check may fail and recover between two ticks. The check then records its {@linkplain
 * HealthCheck#lastFailureRevision last failure}, which survives an election or a burst of changes.
 * That record is missing if the instance was replaced in the meantime, or was written by a release
 * that does not record failures, so failures seen in the catalog's change stream also count.
 *
 * <p>Anything missing from an incomplete catalog may merely have been omitted, so its absence
 * invalidates no session until the namespace is complete again. Confined to its event loop.
 */
public final class SessionChecks implements LeaderTask.Job {

  private static final int SESSIONS_PER_PAGE = 64;

  /**
   * What a session depends on.
   *
   * @param needsRecord whether removing the node's record invalidates the session
   */
  private record Dependencies(NodeKey nodeKey, List<String> checkIds, boolean needsRecord) {

    static Dependencies parse(JsonObject value) {
      Fields stored = Fields.tolerant(value);
      String namespace = stored.text("namespace");
      return new Dependencies(
          new NodeKey(
              Namespace.isValidName(namespace) ? Namespace.of(namespace) : Namespace.DEFAULT,
              stored.text("node")),
          stored.texts("checks"),
          stored.isTrue("needsRecord"));
    }

    String encode() {
      return new JsonObject()
          .put("namespace", nodeKey.namespace().name())
          .put("node", nodeKey.node())
          .put("checks", new JsonArray(checkIds))
          .put("needsRecord", needsRecord)
          .encode();
    }
  }

  /**
   * Reports the checks that sessions depend on to the expiry guard. Deferring the failure of such a
   * check would keep its session alive.
   */
  public static final class DependentsFormat implements Dependents.Format {

    @Override
    public String sessionsPrefix() {
      return ConsulKeys.DEPENDENCIES;
    }

    @Override
    public String sessionsMarkerKey() {
      return ConsulKeys.LAST_SESSION;
    }

    @Override
    public List<Dependents.NodeCheck> checksOf(JsonObject session) {
      Dependencies dependencies = Dependencies.parse(session);
      InstanceName node = NodeRecord.keyOf(dependencies.nodeKey);
      return dependencies.checkIds.stream().map(id -> new Dependents.NodeCheck(node, id)).toList();
    }

    @Override
    public @Nullable InstanceName nodeOf(Namespace namespace, Instance instance) {
      return ConsulDetails.isConsulInstance(instance)
          ? NodeRecord.keyOf(new NodeKey(namespace, ConsulDetails.of(instance).node().name()))
          : null;
    }
  }

  private record CheckName(NodeKey nodeKey, String id) {}

  /**
   * An unmet dependency.
   *
   * @param text the error message, in Consul's wording
   * @param isMissing whether the dependency is missing from the catalog, rather than critical
   */
  private record UnmetDependency(String text, boolean isMissing) {}

  private final DialectLoop loop;
  private final StoreAccess store;
  private final AgentIndex index;
  private final SessionStore sessions;
  private final CatalogueCursor instanceCursor;
  private final CatalogueCursor nodeCursor;

  /**
   * Incomplete namespaces in which a session's dependency is missing. They are rechecked once they
   * are complete.
   */
  private final Set<Namespace> postponed = new HashSet<>();

  public SessionChecks(
      RegistryAccess registry, DialectLoop loop, AgentIndex index, SessionStore sessions) {
    this.loop = loop;
    this.store = registry.store();
    this.index = index;
    this.sessions = sessions;
    this.instanceCursor = loop.cursor();
    this.nodeCursor = instanceCursor.newNodeCursor();
  }

  // Session creation.

  /**
   * Creates a session, unless one of its checks is critical, missing or not visible to the caller.
   */
  Future<?> create(ConsulRequest call, ConsulSession session) {
    NodeKey nodeKey = new NodeKey(call.namespace(), session.node());
    if (session.checkIds().isEmpty() && nodeKey.equals(NodeKey.of(call))) {
      return sessions.create(call.requester(), session, null);
    }
    return index
        .read(call.requester(), Consistency.LINEARIZABLE)
        .compose(reading -> {
          Instance node = NodeRecord.find(reading.view(), nodeKey);
          boolean needsRecord = node != null && !NodeRecord.of(node).hasAgent();
          if (session.checkIds().isEmpty() && !needsRecord) {
            return sessions.create(call.requester(), session, null).mapEmpty();
          }
          Dependencies dependencies = new Dependencies(nodeKey, session.checkIds(), needsRecord);
          requireDependenciesMet(reading, dependencies);
          return sessions
              .create(call.requester(), session, dependencies.encode())
              .compose(created -> recheckAfterCreate(call, session, dependencies));
        });
  }

  /**
   * Rechecks the dependencies after creation, and destroys the session if they are unmet. The
   * background task may have processed a failure before the session's key existed.
   */
  private Future<Void> recheckAfterCreate(
      ConsulRequest call, ConsulSession session, Dependencies dependencies) {
    return index
        .read(call.requester(), Consistency.LOCAL)
        .map(reading -> requireDependenciesMet(reading, dependencies))
        .<Void>mapEmpty()
        .recover(cause ->
            sessions.destroy(root(), session.id()).transform(any -> Future.failedFuture(cause)));
  }

  private CatalogReading requireDependenciesMet(CatalogReading reading, Dependencies dependencies) {
    List<UnmetDependency> unmet = unmetDependencies(reading, dependencies);
    if (!unmet.isEmpty()) {
      throw Exchange.error(Code.INTERNAL, unmet.get(0).text()); // 500, as in Consul
    }
    return reading;
  }

  private List<UnmetDependency> unmetDependencies(
      CatalogReading reading, Dependencies dependencies) {
    List<UnmetDependency> unmet = new ArrayList<>();
    if (dependencies.needsRecord && NodeRecord.find(reading.view(), dependencies.nodeKey) == null) {
      unmet.add(new UnmetDependency("Missing node registration", true));
    }
    for (String id : dependencies.checkIds) {
      List<HealthCheck> checks =
          index.findOwners(reading, dependencies.nodeKey, LocalId.ofCheck(id)).stream()
              .map(checkOwner -> visibleCheck(reading, checkOwner, id))
              .filter(Objects::nonNull)
              .toList();
      if (checks.isEmpty()) {
        unmet.add(new UnmetDependency("Missing check '" + id + "' registration", true));
      } else if (checks.stream().anyMatch(HealthCheck::isFailing)) {
        unmet.add(new UnmetDependency("Check '" + id + "' is in critical state", false));
      }
    }
    return unmet;
  }

  private static @Nullable HealthCheck visibleCheck(
      CatalogReading reading, InstanceName checkOwner, String id) {
    Instance instance = reading.view().instance(checkOwner);
    return instance != null && reading.filter().matches(instance) ? instance.check(id) : null;
  }

  // The background task.

  @Override
  public void start() {
    instanceCursor.rewind();
  }

  @Override
  public Future<?> tick() {
    Failures failures = new Failures();
    CatalogueView view = instanceCursor.deliver(failures);
    nodeCursor.deliver(view, failures);
    failures.needsScan |= postponed.removeIf(namespace -> !view.isIncomplete(namespace));
    if (!failures.needsScan) {
      return Future.succeededFuture();
    }
    Promise<Void> done = Promise.promise();
    scanSessions(Keys.prefix(ConsulKeys.DEPENDENCIES), failures, done);
    return done.future().onFailure(cause -> start());
  }

  private void scanSessions(Keys rest, Failures failures, Promise<Void> done) {
    Read page = Read.of(rest).limit(SESSIONS_PER_PAGE);
    store
        .transactions()
        .read(root(), Consistency.LOCAL, page)
        .compose(found -> invalidateFailed(found.all(page), failures).map(found))
        .onFailure(done::fail)
        .onSuccess(found -> {
          List<StoredKey> keys = found.all(page);
          if (found.hasMore(page)) {
            loop.execute(() -> scanSessions(rest.after(keys.getLast()), failures, done));
          } else {
            done.complete();
          }
        });
  }

  /**
   * Invalidates the sessions whose dependencies have failed. Reads the catalog after the keys, so
   * that it includes the checks of the newest session.
   */
  private Future<?> invalidateFailed(List<StoredKey> keys, Failures failures) {
    if (keys.isEmpty()) {
      return Future.succeededFuture();
    }
    return index
        .read(root(), Consistency.LINEARIZABLE)
        .compose(reading ->
            Future.join(
                keys.stream()
                    .filter(key -> mustInvalidate(key, reading, failures))
                    .map(key -> key.key().substring(ConsulKeys.DEPENDENCIES.length()))
                    .map(id -> sessions.destroy(root(), id))
                    .toList()));
  }

  private boolean mustInvalidate(StoredKey key, CatalogReading reading, Failures failures) {
    Dependencies dependencies = Dependencies.parse(key.json());
    List<UnmetDependency> unmet = unmetDependencies(reading, dependencies);
    Namespace namespace = dependencies.nodeKey.namespace();
    if (reading.view().isIncomplete(namespace) && unmet.removeIf(UnmetDependency::isMissing)) {
      postponed.add(namespace);
    }
    return !unmet.isEmpty()
        || dependencies.checkIds.stream()
            .anyMatch(id ->
                lastFailure(reading, failures, dependencies.nodeKey, id) > key.createRevision());
  }

  private long lastFailure(CatalogReading reading, Failures seen, NodeKey nodeKey, String checkId) {
    long revision = seen.revisionOf(nodeKey, checkId);
    for (InstanceName name : index.findOwners(reading, nodeKey, LocalId.ofCheck(checkId))) {
      Instance checkOwner = reading.view().instance(name);
      HealthCheck check = checkOwner == null ? null : checkOwner.check(checkId);
      if (checkOwner != null && check != null) {
        revision = Math.max(revision, check.lastFailureRevision(checkOwner.modRevision()));
      }
    }
    return revision;
  }

  private Requester root() {
    return store.root().withTimeout(ConsulApi.TIMEOUT_NS);
  }

  /** Tracks the checks that have failed or been removed since the last tick. */
  private static final class Failures implements CatalogueCursor.ChangeConsumer {
    private final Map<CheckName, Long> revisions = new HashMap<>();
    private boolean needsScan;

    long revisionOf(NodeKey nodeKey, String checkId) {
      return revisions.getOrDefault(new CheckName(nodeKey, checkId), 0L);
    }

    @Override
    public void reset(CatalogueView view) {
      needsScan = true;
    }

    @Override
    public void applyChange(Change change) {
      Instance before = change.before();
      Instance after = change.after();
      if (before == null || !ConsulDetails.isConsulInstance(before)) {
        return;
      }
      needsScan |= after == null && change.service().containsNodes();
      for (HealthCheck oldCheck : before.checks()) {
        HealthCheck newCheck = after == null ? null : after.check(oldCheck.id());
        if (newCheck == null) {
          needsScan = true; // the check may have moved to another instance
        } else if (newCheck.isFailing() && !oldCheck.isFailing()) {
          needsScan = true;
          revisions.put(new CheckName(nodeKeyOf(change, before), oldCheck.id()), change.revision());
        } else {
          needsScan |= newCheck.failedAtRevision() != oldCheck.failedAtRevision();
        }
      }
    }

    private static NodeKey nodeKeyOf(Change change, Instance checkOwner) {
      String node =
          change.service().containsNodes()
              ? NodeRecord.nameOf(checkOwner)
              : ConsulDetails.of(checkOwner).node().name();
      return new NodeKey(change.service().namespace(), node);
    }
  }
}
