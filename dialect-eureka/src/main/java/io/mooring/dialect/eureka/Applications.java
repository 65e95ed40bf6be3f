package io.mooring.dialect.eureka;

import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.Status;
import io.mooring.catalogue.Tally;
import io.mooring.dialect.Encodings;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.dialect.RegistryAccess.Reading;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The lists of applications. A list may take long to encode, so that is not for an event loop. */
final class Applications {

  private static final long FULL_VERSION = 1;
  private static final long VIP_VERSION = -1;

  private final Namespace namespace;
  private final FoldedNames names = new FoldedNames();
  private final Encodings<BodySegment> pieces = new Encodings<>();
  private final Encodings<HttpReply> lists = new Encodings<>();
  private final Encodings<Set<String>> vips = new Encodings<>();

  Applications(Namespace namespace) {
    this.namespace = namespace;
  }

  /** Returns the whole list, on a loop. All requests of a user for one view share it. */
  Future<HttpReply> all(RegistryAccess registry, Reading reading, Format format) {
    return lists.get(
        registry,
        format.key() + reading.reader().user(),
        reading.version(),
        () -> all(reading, format));
  }

  private HttpReply all(Reading reading, Format format) {
    List<BodySegment> applications = new ArrayList<>();
    for (List<Service> services : names.in(reading.view(), namespace).values()) {
      if (isVisible(reading, services)) {
        applications.add(piece(reading, services, format));
      }
    }
    return format.applications(FULL_VERSION, countsOf(reading), applications);
  }

  /** Returns null if the application has no instance. */
  @Nullable HttpReply one(Reading reading, String app, Format format) {
    List<Service> services = names.named(reading.view(), namespace, app);
    return isVisible(reading, services)
        ? format.oneApplication(piece(reading, services, format))
        : null;
  }

  private static boolean isVisible(Reading reading, List<Service> services) {
    return services.stream().anyMatch(service -> reading.selection().count(service).total() > 0);
  }

  private BodySegment piece(Reading reading, List<Service> services, Format format) {
    String app = Documents.appOf(services.get(0).fullName());
    return pieces.get(
        format.key() + services.get(0).name(),
        reading.version(services),
        () -> format.application(app, documents(reading, services)));
  }

  private static List<JsonObject> documents(Reading reading, List<Service> services) {
    return reading.instances(services).stream()
        .map(named -> Documents.of(named, Documents.ADDED))
        .toList();
  }

  /**
   * Returns null if there is no such instance.
   *
   * @param app null for any
   */
  @Nullable HttpReply instance(Reading reading, @Nullable String app, String id, Format format) {
    Collection<List<Service>> candidates =
        app == null
            ? names.in(reading.view(), namespace).values()
            : List.of(names.named(reading.view(), namespace, app));
    for (Service service : candidates.stream().flatMap(List::stream).toList()) {
      for (String stored : List.of(RegistryAccess.segment(id), id)) {
        for (Instance instance : service.withId(stored)) {
          if (reading.selection().has(instance)) {
            return format.instance(
                200, Documents.of(new Named(service.fullName(), instance), Documents.ADDED));
          }
        }
      }
    }
    return null;
  }

  /**
   * Lists the instances that have a virtual address.
   *
   * @param field that of the document with the addresses
   */
  HttpReply withVip(Reading reading, String field, String vip, Format format) {
    String wanted = FoldedNames.fold(vip);
    List<BodySegment> applications = new ArrayList<>();
    Map<InstanceStatus, Integer> counts = new EnumMap<>(InstanceStatus.class);
    for (List<Service> services : names.in(reading.view(), namespace).values()) {
      Set<String> known =
          vips.get(
              field + "/" + services.get(0).name(),
              reading.version(services),
              () ->
                  documents(reading, services).stream()
                      .flatMap(document -> vipsOf(document, field))
                      .collect(Collectors.toSet()));
      if (known.contains(wanted)) {
        List<JsonObject> found =
            documents(reading, services).stream()
                .filter(document -> vipsOf(document, field).anyMatch(wanted::equals))
                .toList();
        found.forEach(
            one -> counts.merge(InstanceStatus.orUnknown(one.getValue("status")), 1, Integer::sum));
        applications.add(format.application(Documents.appOf(services.get(0).fullName()), found));
      }
    }
    return format.applications(VIP_VERSION, code(counts), applications);
  }

  private static Stream<String> vipsOf(JsonObject document, String field) {
    return Stream.of(FoldedNames.fold(document.getString(field, "")).split(",")).map(String::strip);
  }

  /** Returns what a client's copy must count if it is right. */
  String countsOf(Reading reading) {
    Map<InstanceStatus, Integer> counts = new EnumMap<>(InstanceStatus.class);
    for (TreeCursor<Service> all = reading.view().servicesIn(namespace); all.next(); ) {
      Tally tally = reading.selection().count(all.value());
      for (Status status : Status.values()) {
        if (tally.with(status) > 0) {
          counts.merge(InstanceStatus.of(status), tally.with(status), Integer::sum);
        }
      }
    }
    return code(counts);
  }

  private static String code(Map<InstanceStatus, Integer> counts) {
    StringBuilder code = new StringBuilder();
    counts.forEach((status, count) -> code.append(status).append('_').append(count).append('_'));
    return code.toString();
  }
}
