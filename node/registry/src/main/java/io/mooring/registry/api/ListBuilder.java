package io.mooring.registry.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.DepartureLog;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceCounts;
import io.mooring.catalogue.InstanceFilter;
import io.mooring.catalogue.InstanceOverride;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.ServiceProblem;
import io.mooring.catalogue.SkippedKey;
import io.mooring.catalogue.Status;
import io.mooring.catalogue.StatusTimes;
import io.mooring.catalogue.control.CatalogueService.AuthorizedCaller;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.registry.web.Arguments;
import io.mooring.registry.web.EncodingBuffer;
import io.mooring.registry.web.HttpMemory;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import it.unimi.dsi.fastutil.longs.LongSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Builds the list for one request from one catalog view. It may be used from any thread. */
final class ListBuilder {

  private final AuthorizedCaller reader;
  private final CatalogueView view;
  private final Arguments arguments;
  private final Namespace namespace;

  /** An instance with the name of its service. */
  record InstanceEntry(ServiceName service, Instance instance) {}

  ListBuilder(
      AuthorizedCaller reader, CatalogueView view, Arguments arguments, Namespace namespace) {
    this.reader = reader;
    this.view = view;
    this.arguments = arguments;
    this.namespace = namespace;
  }

  /** Selects the instances that the user may read and that match the {@code meta} arguments. */
  static InstanceFilter filter(AuthorizedCaller reader, Arguments arguments) {
    InstanceFilter selection = InstanceFilter.of(reader);
    for (String entry : arguments.all("meta")) {
      String[] parts = entry.split("=", 2);
      if (parts.length < 2) {
        throw Arguments.invalid("\"meta\" must be KEY=VALUE, as in meta=zone=eu-1");
      }
      selection = selection.withMetadata(parts[0], parts[1]);
    }
    return selection;
  }

  JsonObject services() {
    InstanceFilter selection = filter(reader, arguments);
    String search = arguments.optional("search");
    Predicate<String> nameMatches =
        search == null ? name -> true : InstanceFilter.containsIgnoringCase(search);
    Page<Map.Entry<String, InstanceCounts>> page = new Page<>(arguments);
    long instances = 0;
    for (TreeCursor<Service> all = view.serviceCursor(namespace); all.next(); ) {
      Service service = all.value();
      InstanceCounts serviceCounts =
          nameMatches.test(service.name()) ? selection.count(service) : null;
      if (serviceCounts != null && serviceCounts.total() > 0) {
        page.offer(
            all.key(), Page.NO_BYTES, Map.entry(service.name(), serviceCounts), all.key().length);
        instances += serviceCounts.total();
      }
    }
    long skipped = 0;
    for (TreeCursor<SkippedKey> all = view.skipped().cursor(); all.next(); ) {
      skipped += isVisible(selection, all.key()) ? 1 : 0;
    }
    return page.toJson(
            view, namespace, "services", it -> CatalogueJson.service(it.getKey(), it.getValue()))
        .put("totalInstances", instances)
        .put("totalSkipped", skipped);
  }

  /**
   * Finds one page of instances.
   *
   * @param leases restricts the result to instances attached to one of these leases; null for no
   *     restriction
   */
  Page<InstanceEntry> instances(@Nullable LongSet leases) {
    InstanceFilter ignoringStatus = filterIgnoringStatus(leases);
    Status status = requestedStatus();
    InstanceFilter selection = withStatus(ignoringStatus, status);
    String id = arguments.optional("id");
    Page<InstanceEntry> page = new Page<>(arguments);
    if (leases != null && leases.isEmpty()) {
      return page;
    }
    for (TreeCursor<Service> all = requestedServices(); all.next(); ) {
      Service service = all.value();
      byte[] group = all.key();
      Consumer<Instance> offer =
          candidate ->
              page.offer(
                  group,
                  candidate.key(),
                  new InstanceEntry(service.fullName(), candidate),
                  candidate.sizeBytes());
      if (id != null) {
        service.withId(id).stream().filter(selection::matches).forEach(offer);
      } else if (ignoringStatus.isUnrestricted(service)) {
        addToPage(page, group, service, status);
      } else {
        selection.forEach(service, offer);
      }
    }
    return page;
  }

  /**
   * Adds a service's instances to the page. Takes the total from the service's instance counts, so
   * that instances on other pages are not visited.
   */
  private static void addToPage(
      Page<InstanceEntry> page, byte[] group, Service service, @Nullable Status status) {
    int count = status == null ? service.counts().total() : service.counts().count(status);
    page.addToTotal(count);
    byte[] from = page.firstKeyIn(group);
    if (count == 0 || from == null) {
      return;
    }
    for (TreeCursor<Instance> rest = service.instances().cursor(from, null); rest.next(); ) {
      Instance candidate = rest.value();
      if ((status == null || candidate.status() == status)
          && !page.add(
              group,
              candidate.key(),
              new InstanceEntry(service.fullName(), candidate),
              candidate.sizeBytes())) {
        return;
      }
    }
  }

  /** Returns the requested service, or all services in the namespace if none was specified. */
  private TreeCursor<Service> requestedServices() {
    if (arguments.optional("service") == null) {
      return view.serviceCursor(namespace);
    }
    byte[] name = arguments.service().key();
    return view.services().cursor(name, KeyRange.successor(name));
  }

  private boolean isVisible(InstanceFilter selection, byte[] key) {
    return selection.mayRead(key) && Namespace.ofKey(new String(key, UTF_8)).equals(namespace);
  }

  /** Lists the namespaces in which the user can see an instance or a recently vanished service. */
  JsonObject namespaces(long nowMs) {
    InstanceFilter selection = InstanceFilter.of(reader);
    Map<String, int[]> counts = new TreeMap<>();
    for (TreeCursor<Service> all = view.services().cursor(); all.next(); ) {
      if (selection.count(all.value()).total() > 0) {
        counts.computeIfAbsent(all.value().fullName().namespace().name(), name -> new int[2])[0]++;
      }
    }
    for (ServiceProblem problem : ServiceProblem.allOf(view, selection, nowMs)) {
      counts.computeIfAbsent(problem.service().namespace().name(), name -> new int[2])[1]++;
    }
    JsonArray namespaces = new JsonArray();
    counts.forEach((name, count) ->
        namespaces.add(JsonObject.of("name", name, "services", count[0], "problems", count[1])));
    return CatalogueJson.header(view, namespace).put("namespaces", namespaces);
  }

  JsonObject problems(long nowMs) {
    List<ServiceProblem> problems =
        ServiceProblem.allOf(view, InstanceFilter.of(reader), nowMs).stream()
            .filter(problem -> problem.service().namespace().equals(namespace))
            .toList();
    List<ServiceProblem> page = problems.stream().limit(Page.limit(arguments)).toList();
    JsonArray listed = new JsonArray();
    if (!page.isEmpty()) {
      CatalogueJson json = new CatalogueJson(reader);
      StatusTimes times = new StatusTimes(view.history());
      page.forEach(problem -> listed.add(json.problem(problem, times)));
    }
    return CatalogueJson.header(view, namespace)
        .put("total", problems.size())
        .put("problems", listed);
  }

  /** Not paginated, because Prometheus does not support pagination. */
  List<byte[]> prometheusTargets(boolean allNamespaces, HttpMemory budget) {
    InstanceFilter selection = withStatus(filterIgnoringStatus(null), requestedStatus());
    String name = arguments.optional("service");
    TreeCursor<Service> all = allNamespaces ? view.services().cursor() : requestedServices();
    try (EncodingBuffer groups = new EncodingBuffer(budget)) {
      while (all.next()) {
        ServiceName service = all.value().fullName();
        if (name != null && !name.equals(service.name())) {
          continue;
        }
        selection.forEach(
            all.value(),
            instance ->
                groups
                    .append((groups.isEmpty() ? "[" : ",").getBytes(UTF_8))
                    .append(
                        PrometheusTargets.targetGroupOf(service, instance).toBuffer().getBytes()));
      }
      return groups.append((groups.isEmpty() ? "[]\n" : "]\n").getBytes(UTF_8)).toParts();
    }
  }

  private InstanceFilter filterIgnoringStatus(@Nullable LongSet leases) {
    InstanceFilter selection = filter(reader, arguments);
    if (leases != null) {
      selection = selection.and(instance -> leases.contains(instance.leaseId()));
    }
    String search = arguments.optional("search");
    return search == null ? selection : selection.containing(search);
  }

  private static InstanceFilter withStatus(InstanceFilter selection, @Nullable Status status) {
    return status == null ? selection : selection.and(instance -> instance.status() == status);
  }

  /** Returns the requested status, or null for any. */
  private @Nullable Status requestedStatus() {
    String text = arguments.optional("status");
    if (text == null) {
      return null;
    }
    for (Status status : Status.values()) {
      if (status.name().equalsIgnoreCase(text)) {
        return status;
      }
    }
    throw Arguments.invalid("\"status\" must be UP, STARTING, DOWN or DRAINED");
  }

  JsonObject toJson(Page<InstanceEntry> page, Map<Long, Long> remainingNs) {
    CatalogueJson json = new CatalogueJson(reader, remainingNs);
    return page.toJson(
        view, namespace, "instances", found -> json.instance(found.service, found.instance));
  }

  JsonObject changes(DepartureLog departures, List<String> unresponsive) {
    InstanceFilter selection = filter(reader, arguments);
    String service = arguments.optional("service");
    boolean onlyDeparted = arguments.isTrue("departed");
    int limit = Page.limit(arguments);
    List<Change> newest =
        RecentChanges.merge(
            view.history(),
            departures.upTo(view.revision()),
            change ->
                onlyDeparted && change.cause() == null
                    ? null
                    : selection.filterChange(change, namespace, service),
            limit + 1);
    CatalogueJson json = new CatalogueJson(reader);
    JsonArray changes = new JsonArray();
    long bytes = 0;
    for (int i = 0; i < Math.min(limit, newest.size()) && bytes < Page.MAX_BYTES; i++) {
      changes.add(json.change(newest.get(i)));
      bytes += newest.get(i).sizeBytes();
    }
    return CatalogueJson.header(view, namespace)
        .put("changes", changes)
        .put("truncated", changes.size() < newest.size())
        .put("unresponsive", new JsonArray(unresponsive));
  }

  JsonObject overrides() {
    InstanceFilter selection = InstanceFilter.of(reader);
    String service = arguments.optional("service");
    boolean onlyOrphaned = arguments.isTrue("orphaned");
    CatalogueJson json = new CatalogueJson(reader);
    Page<InstanceOverride> page = new Page<>(arguments);
    for (TreeCursor<InstanceOverride> all = view.overrides().cursor(); all.next(); ) {
      InstanceOverride override = all.value();
      if (override.service().namespace().equals(namespace)
          && (service == null || service.equals(override.service().name()))
          && selection.mayRead(all.key())
          && (!onlyOrphaned || json.isOrphaned(view, override))) {
        page.offer(Page.NO_BYTES, all.key(), override, override.sizeBytes());
      }
    }
    return page.toJson(
        view, namespace, "controls", it -> CatalogueJson.override(it, json.isOrphaned(view, it)));
  }

  JsonObject skipped() {
    InstanceFilter selection = InstanceFilter.of(reader);
    Page<Map.Entry<byte[], SkippedKey>> page = new Page<>(arguments);
    for (TreeCursor<SkippedKey> all = view.skipped().cursor(); all.next(); ) {
      if (isVisible(selection, all.key())) {
        page.offer(Page.NO_BYTES, all.key(), Map.entry(all.key(), all.value()), all.key().length);
      }
    }
    return page.toJson(
        view, namespace, "skipped", it -> CatalogueJson.skipped(it.getKey(), it.getValue()));
  }
}
