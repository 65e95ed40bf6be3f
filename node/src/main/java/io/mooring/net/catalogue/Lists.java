package io.mooring.net.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Control;
import io.mooring.catalogue.History;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Selection;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.Skipped;
import io.mooring.catalogue.Status;
import io.mooring.catalogue.Tally;
import io.mooring.catalogue.control.CatalogueService.Reader;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.net.web.Arguments;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import it.unimi.dsi.fastutil.longs.LongSet;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Makes the list that one request asks for, from one view. Any thread. */
final class Lists {

  private final Reader reader;
  private final CatalogueView view;
  private final Arguments arguments;

  /** An instance with the name of its service. */
  record Found(String service, Instance instance) {}

  Lists(Reader reader, CatalogueView view, Arguments arguments) {
    this.reader = reader;
    this.view = view;
    this.arguments = arguments;
  }

  /** Returns the instances that a reader may see, and that have the metadata of {@code meta}. */
  static Selection selection(Reader reader, Arguments arguments) {
    Selection selection = Selection.of(reader::mayRead);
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
    Selection selection = selection(reader, arguments);
    String search = arguments.optional("search");
    Predicate<String> named = search == null ? name -> true : Selection.contains(search);
    Page<Map.Entry<String, Tally>> page = new Page<>(arguments);
    long instances = 0;
    for (TreeCursor<Service> all = view.services().cursor(); all.next(); ) {
      Service service = all.value();
      Tally tally = named.test(service.name()) ? selection.count(service) : null;
      if (tally != null && tally.total() > 0) {
        page.offer(all.key(), Page.NO_BYTES, Map.entry(service.name(), tally), all.key().length);
        instances += tally.total();
      }
    }
    long skipped = 0;
    for (TreeCursor<Skipped> all = view.skipped().cursor(); all.next(); ) {
      skipped += selection.mayRead(all.key()) ? 1 : 0;
    }
    return page.toJson(view, "services", it -> CatalogueJson.service(it.getKey(), it.getValue()))
        .put("totalInstances", instances)
        .put("totalSkipped", skipped);
  }

  /**
   * Finds a page of instances.
   *
   * @param leases only instances with one of these; null for all
   */
  Page<Found> instances(@Nullable LongSet leases) {
    Selection selection = instanceSelection(leases);
    String id = arguments.optional("id");
    String name = arguments.optional("service");
    byte[] from = name == null ? Page.NO_BYTES : name.getBytes(UTF_8);
    byte[] to = name == null ? null : KeyRange.successor(from);
    Page<Found> page = new Page<>(arguments);
    if (leases != null && leases.isEmpty()) {
      return page;
    }
    for (TreeCursor<Service> all = view.services().cursor(from, to); all.next(); ) {
      Service service = all.value();
      byte[] group = all.key();
      Consumer<Instance> offer =
          one -> page.offer(group, one.key(), new Found(service.name(), one), one.sizeBytes());
      if (id == null) {
        selection.forEach(service, offer);
      } else {
        service.withId(id).stream().filter(selection::has).forEach(offer);
      }
    }
    return page;
  }

  private Selection instanceSelection(@Nullable LongSet leases) {
    Selection selection = selection(reader, arguments);
    if (leases != null) {
      selection = selection.and(instance -> leases.contains(instance.leaseId()));
    }
    String status = arguments.optional("status");
    if (status != null) {
      Status wanted = status(status);
      selection = selection.and(instance -> instance.status() == wanted);
    }
    String search = arguments.optional("search");
    return search == null ? selection : selection.containing(search);
  }

  private static Status status(String text) {
    for (Status status : Status.values()) {
      if (status.name().equalsIgnoreCase(text)) {
        return status;
      }
    }
    throw Arguments.invalid("\"status\" must be UP, STARTING, DOWN or DRAINED");
  }

  JsonObject toJson(Page<Found> page, Map<Long, Long> remainingNs) {
    CatalogueJson json = new CatalogueJson(reader, remainingNs);
    return page.toJson(view, "instances", found -> json.instance(found.service, found.instance));
  }

  JsonObject changes() {
    Selection selection = selection(reader, arguments);
    String service = arguments.optional("service");
    int limit = Page.limit(arguments);
    CatalogueJson json = new CatalogueJson(reader);
    History history = view.history();
    JsonArray changes = new JsonArray();
    long bytes = 0;
    for (long number = history.end() - 1;
        number >= history.start() && changes.size() < limit && bytes < Page.MAX_BYTES;
        number--) {
      Change change = selection.view(history.get(number), service);
      if (change != null) {
        changes.add(json.change(change));
        bytes += change.sizeBytes();
      }
    }
    return CatalogueJson.header(view).put("changes", changes);
  }

  JsonObject controls() {
    Selection selection = Selection.of(reader::mayRead);
    String service = arguments.optional("service");
    boolean onlyOrphaned = arguments.isTrue("orphaned");
    CatalogueJson json = new CatalogueJson(reader);
    Page<Control> page = new Page<>(arguments);
    for (TreeCursor<Control> all = view.controls().cursor(); all.next(); ) {
      Control control = all.value();
      if ((service == null || service.equals(control.service()))
          && selection.mayRead(all.key())
          && (!onlyOrphaned || json.isOrphaned(view, control))) {
        page.offer(Page.NO_BYTES, all.key(), control, control.sizeBytes());
      }
    }
    return page.toJson(
        view, "controls", it -> CatalogueJson.control(it, json.isOrphaned(view, it)));
  }

  JsonObject skipped() {
    Selection selection = Selection.of(reader::mayRead);
    Page<Map.Entry<byte[], Skipped>> page = new Page<>(arguments);
    for (TreeCursor<Skipped> all = view.skipped().cursor(); all.next(); ) {
      if (selection.mayRead(all.key())) {
        page.offer(Page.NO_BYTES, all.key(), Map.entry(all.key(), all.value()), all.key().length);
      }
    }
    return page.toJson(view, "skipped", it -> CatalogueJson.skipped(it.getKey(), it.getValue()));
  }
}
