package io.mooring.dialect.eureka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.base.Check;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.History;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.net.dial.HostResolver;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpResponseExpectation;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates to one Eureka server, while this member leads: changes at once, and a heartbeat for
 * each instance every 30 s. Instances that came from Eureka are not sent back. One batch is under
 * way at a time, and an instance waits at most once. Confined to its loop.
 */
final class Peer {

  private static final Logger LOG = LoggerFactory.getLogger(Peer.class);

  private static final long TICK_NS = TimeUnit.SECONDS.toNanos(1);
  private static final long HEARTBEAT_MS = TimeUnit.SECONDS.toMillis(30);
  private static final int TIMEOUT_MS = 10_000;
  private static final int BATCH_ITEMS = 250;

  /** Changes that wait for a server that is away; beyond that, the next round repairs it. */
  private static final int MAX_CHANGES = 10_000;

  /**
   * Where a server is.
   *
   * @param url that of its batches, without a user
   * @param authorization the value of that header; empty for none
   */
  record Address(String url, String authorization) {

    static Address parse(String text) {
      Matcher parts = Pattern.compile("(https?://)(?:(.*)@)?(.*?)/*").matcher(text);
      Check.that(parts.matches(), "a URL that its flag has not checked");
      String login = parts.group(2) == null ? "" : Exchange.decode(parts.group(2));
      return new Address(
          parts.group(1) + parts.group(3) + "/peerreplication/batch/",
          login.isEmpty()
              ? ""
              : "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
    }

    @Override
    public String toString() {
      return url;
    }
  }

  private enum Action {
    REGISTER("Register"),
    CANCEL("Cancel"),
    /** A server that starts copies our overrides, and no registration removes them. One follows. */
    DELETE_OVERRIDE("DeleteStatusOverride"),
    HEARTBEAT("Heartbeat");

    final String word;

    Action(String word) {
      this.word = word;
    }
  }

  private record Item(Action action, Named named) {}

  private final RegistryAccess registry;
  private final Namespace namespace;
  private final Address address;
  private final HttpClient http;
  private final HostResolver resolver = HostResolver.ofSystem();
  private final Map<InstanceName, Item> changes = new LinkedHashMap<>();

  /** The instances that the round of heartbeats has not reached yet. */
  private final Deque<InstanceName> round = new ArrayDeque<>();

  private volatile boolean leading;
  private long nextChange;
  private long nextRoundMs;

  /** Whether a change may not have been sent. A heartbeat would not show a new status. */
  private boolean missed;

  private Action roundAction = Action.HEARTBEAT;
  private boolean sending;
  private boolean failing;

  /** Chooses among the addresses of the host. */
  private int failures;

  private boolean closed;

  private Peer(RegistryAccess registry, Namespace namespace, Address address) {
    this.registry = registry;
    this.namespace = namespace;
    this.address = address;
    this.http = registry.loop().context().owner().createHttpClient();
  }

  static Peer start(RegistryAccess registry, Namespace namespace, Address address) {
    Peer peer = new Peer(registry, namespace, address);
    registry.onChange(() -> peer.leading, peer::onChange);
    peer.tick();
    return peer;
  }

  private void onChange() {
    collect();
    if (!failing) {
      send();
    }
  }

  private void tick() {
    if (closed) {
      return;
    }
    CatalogueView view = registry.view();
    boolean leads = registry.isLeader() && view.loaded();
    if (leads != leading) {
      changes.clear();
      round.clear();
      nextChange = view.history().end();
      nextRoundMs = 0;
      missed = true;
      leading = leads;
    }
    if (leading && round.isEmpty() && registry.unixMs() >= nextRoundMs) {
      nextRoundMs = registry.unixMs() + HEARTBEAT_MS;
      roundAction = missed ? Action.DELETE_OVERRIDE : Action.HEARTBEAT;
      missed = false;
      for (TreeCursor<Service> services = view.servicesIn(namespace); services.next(); ) {
        ServiceName service = services.value().fullName();
        for (TreeCursor<Instance> all = services.value().instances().cursor(); all.next(); ) {
          round.add(new InstanceName(service, all.value().id()));
        }
      }
    }
    collect();
    send();
    registry.loop().timer(TICK_NS, this::tick);
  }

  private void collect() {
    History history = registry.view().history();
    missed |= nextChange < history.start();
    for (nextChange = Math.max(nextChange, history.start());
        leading && nextChange < history.end();
        nextChange++) {
      Change change = history.get(nextChange);
      Named named = new Named(change.service(), change.instance());
      if (!change.service().namespace().equals(namespace)) {
        continue;
      }
      if (isFromPeer(named)) {
        changes.remove(named.name());
      } else if (changes.size() < MAX_CHANGES) {
        changes.put(named.name(), new Item(actionFor(change, changes.get(named.name())), named));
      } else {
        missed = true;
      }
    }
  }

  private static Action actionFor(Change change, @Nullable Item waiting) {
    if (change.after() == null) {
      return Action.CANCEL; // also for an expiry, which Eureka's self-preservation would count
    }
    InstanceStatus before = overrideOf(change.before());
    boolean lifted = before != InstanceStatus.UNKNOWN && before != overrideOf(change.after());
    return lifted || (waiting != null && waiting.action == Action.DELETE_OVERRIDE)
        ? Action.DELETE_OVERRIDE
        : Action.REGISTER;
  }

  private static InstanceStatus overrideOf(@Nullable Instance instance) {
    InstanceDetails kept = InstanceDetails.of(instance);
    return kept == null ? InstanceStatus.UNKNOWN : kept.override();
  }

  private static boolean isFromPeer(Named named) {
    InstanceDetails.Summary kept = InstanceDetails.Summary.of(named.instance());
    return kept != null && kept.fromPeer();
  }

  /** Returns an instance as it is now; null if it is gone, or has moved to Eureka. */
  private @Nullable Named current(InstanceName name) {
    Service service = registry.view().service(name.service());
    List<Instance> found = service == null ? List.of() : service.withId(name.id());
    Named named = found.isEmpty() ? null : new Named(name.service(), found.get(0));
    return named == null || isFromPeer(named) ? null : named;
  }

  private void send() {
    if (sending || closed || !leading) {
      return;
    }
    List<Item> batch = new ArrayList<>();
    for (var all = changes.values().iterator(); all.hasNext() && batch.size() < BATCH_ITEMS; ) {
      batch.add(all.next());
      all.remove();
    }
    while (!round.isEmpty() && batch.size() < BATCH_ITEMS) {
      Named named = current(round.remove());
      if (named != null) {
        batch.add(new Item(roundAction, named));
      }
    }
    if (!batch.isEmpty()) {
      sending = true;
      post(batch)
          .andThen(done -> sending = false)
          .onComplete(results -> sent(batch, results), cause -> failed(batch, cause));
    }
  }

  private Future<JsonArray> post(List<Item> batch) {
    JsonArray items = new JsonArray(batch.stream().map(Peer::toJson).toList());
    RequestOptions options =
        new RequestOptions()
            .setMethod(HttpMethod.POST)
            .setTimeout(TIMEOUT_MS)
            .putHeader("Content-Type", HttpReply.JSON)
            .putHeader("Accept", HttpReply.JSON)
            .putHeader("x-netflix-discovery-replication", "true");
    if (!address.authorization.isEmpty()) {
      options.putHeader("Authorization", address.authorization);
    }
    Endpoint server = Check.present(Endpoint.parse(address.url), "a URL without a host");
    // Vert.x would look the name up on the event loop.
    return resolver
        .resolve(registry.loop().context(), server.host())
        .map(found -> new InetSocketAddress(found.get(failures % found.size()), server.port()))
        .map(SocketAddress::inetSocketAddress)
        .compose(at -> http.request(options.setAbsoluteURI(address.url).setServer(at)))
        .compose(
            request ->
                request
                    .send(JsonObject.of("replicationList", items).toBuffer())
                    .expecting(HttpResponseExpectation.SC_OK)
                    .compose(HttpClientResponse::body))
        .timeout(2L * TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .map(body -> Objects.requireNonNull(body.toJsonObject().getJsonArray("responseList")));
  }

  private static JsonObject toJson(Item item) {
    JsonObject document = Documents.of(item.named, Documents.ADDED);
    JsonObject json =
        new JsonObject()
            .put("appName", document.getString("app"))
            .put("id", Documents.idOf(document))
            .put("lastDirtyTimestamp", Long.parseLong(document.getString("lastDirtyTimestamp")))
            .put("status", document.getString("status"))
            .put("action", item.action.word);
    if (item.action == Action.REGISTER) {
      // The lease fits our heartbeats, and the status has the override, which would stick there.
      document.put("leaseInfo", Documents.usualLease()).put("overriddenStatus", "UNKNOWN");
      json.put("instanceInfo", document);
    }
    return json;
  }

  private void sent(List<Item> batch, JsonArray results) {
    if (failing) {
      failing = false;
      LOG.info("the Eureka server {} takes instances again", address);
    }
    for (int i = 0; i < Math.min(batch.size(), results.size()); i++) {
      boolean unknown =
          results.getValue(i) instanceof JsonObject result
              && Objects.equals(result.getValue("statusCode"), Instances.UNKNOWN);
      Action action = batch.get(i).action;
      boolean register =
          action == Action.DELETE_OVERRIDE || (unknown && action == Action.HEARTBEAT);
      Named named = register ? current(batch.get(i).named.name()) : null;
      if (named != null) {
        changes.putIfAbsent(named.name(), new Item(Action.REGISTER, named));
      }
    }
    send();
  }

  private void failed(List<Item> batch, Throwable cause) {
    failures = (failures + 1) & Integer.MAX_VALUE;
    if (!failing && !closed) {
      failing = true;
      LOG.warn("the Eureka server {} does not take instances: {}", address, cause.toString());
    }
    for (Item item : batch) {
      if (item.action == Action.HEARTBEAT) {
        round.add(item.named.name());
      } else {
        changes.merge(
            item.named.name(),
            item,
            (newer, lost) ->
                newer.action == Action.REGISTER && lost.action == Action.DELETE_OVERRIDE
                    ? new Item(lost.action, newer.named)
                    : newer);
      }
    }
  }

  void close() {
    closed = true;
    leading = false;
    http.close();
  }
}
