package io.mooring.dialect.consul;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.Reading;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds Consul's instances by the ids that an agent gives its services and checks. It catches up
 * with the catalogue when it is asked, so it costs nothing unless it is used. It checks no
 * permission. Confined to its loop.
 */
final class AgentIndex implements CatalogueCursor.Follower {

  /** The scope of ids. */
  record Agent(Namespace namespace, String node) {
    static Agent of(Call call) {
      return new Agent(call.namespace(), call.node());
    }
  }

  /** The instances of one agent. */
  static final class Ids {
    final Map<String, InstanceName> services = new TreeMap<>();
    final Map<String, InstanceName> checks = new HashMap<>();
  }

  /** A state of the catalogue, with the ids of an agent in it. They change with the next call. */
  record Found(Reading reading, Ids ids) {}

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final CatalogueCursor cursor;
  private Map<Agent, Ids> agents = new HashMap<>();

  /** Completes when the table of the last reset is built, which happens off the loop. */
  private Future<?> built = Future.succeededFuture();

  AgentIndex(RegistryAccess registry, DialectLoop loop) {
    this.registry = registry;
    this.loop = loop;
    this.cursor = loop.cursor();
  }

  Future<Found> read(Requester requester, Agent agent, Consistency consistency) {
    return registry.read(requester, consistency).compose(reading -> catchUp(reading, agent));
  }

  /**
   * Reads locally, and asks the leader only if that lacks what is wanted. This member may lag after
   * a registration at another, and Spring's client never recovers from a wrong 404.
   */
  Future<Found> find(Requester requester, Agent agent, Predicate<Ids> wanted) {
    return read(requester, agent, Consistency.LOCAL)
        .compose(
            found -> {
              if (wanted.test(found.ids())) {
                return Future.succeededFuture(found);
              }
              return read(requester, agent, Consistency.LINEARIZABLE);
            });
  }

  /** Returns whether any agent has an id. */
  boolean anyAgentHas(Predicate<Ids> wanted) {
    return agents.values().stream().anyMatch(wanted);
  }

  private Future<Found> catchUp(Reading earlier, Agent agent) {
    Reading reading = registry.refresh(earlier);
    if (built.failed()) {
      cursor.rewind();
    }
    if (built.isComplete()) {
      cursor.deliver(reading.view(), this);
    }
    if (built.succeeded()) {
      return Future.succeededFuture(new Found(reading, agents.getOrDefault(agent, new Ids())));
    }
    return built.compose(done -> catchUp(earlier, agent));
  }

  @Override
  public void reset(CatalogueView view) {
    built = loop.offLoop(() -> tableOf(view)).map(table -> agents = table);
  }

  @Override
  public void changed(Change change) {
    remove(change.service(), change.before());
    add(agents, change.service(), change.after());
  }

  private static Map<Agent, Ids> tableOf(CatalogueView view) {
    Map<Agent, Ids> table = new HashMap<>();
    for (Service service : view.allServices()) {
      for (Instance instance : service.allInstances()) {
        add(table, service.fullName(), instance);
      }
    }
    return table;
  }

  private static void add(Map<Agent, Ids> table, ServiceName service, @Nullable Instance instance) {
    if (instance == null || !ConsulDetails.isConsuls(instance)) {
      return;
    }
    ConsulDetails details = ConsulDetails.of(instance);
    InstanceName name = new InstanceName(service, instance.id());
    Agent agent = new Agent(service.namespace(), details.node().name());
    Ids ids = table.computeIfAbsent(agent, any -> new Ids());
    ids.services.put(details.id(), name);
    for (HealthCheck check : instance.checks()) {
      ids.checks.put(check.id(), name);
    }
  }

  /** An id that another instance has taken meanwhile stays with that. */
  private void remove(ServiceName service, @Nullable Instance instance) {
    if (instance == null || !ConsulDetails.isConsuls(instance)) {
      return;
    }
    ConsulDetails details = ConsulDetails.of(instance);
    InstanceName name = new InstanceName(service, instance.id());
    Agent agent = new Agent(service.namespace(), details.node().name());
    Ids ids = agents.getOrDefault(agent, new Ids());
    ids.services.remove(details.id(), name);
    for (HealthCheck check : instance.checks()) {
      ids.checks.remove(check.id(), name);
    }
    if (ids.services.isEmpty()) {
      agents.remove(agent);
    }
  }
}
