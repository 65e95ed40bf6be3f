package io.mooring.dialect.eureka;

import io.mooring.catalogue.Change;
import io.mooring.catalogue.ChangeHistory;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceCounts;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.Status;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.EncodingCache;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.dialect.RegistryAccess.Permissions;
import io.mooring.dialect.RegistryAccess.Version;
import io.mooring.dialect.eureka.InstanceDocuments.ActionType;
import io.mooring.dialect.eureka.ResponseFormat.EncodedApplication;
import io.mooring.registry.web.HttpMemory;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Builds the response to {@code apps/delta}, which lists the latest state of each instance that
 * changed in the last three minutes. Shared by all event loops.
 *
 * <p>Eureka's deltas have no cursor, and their hash code only counts statuses, so a client that
 * missed the replacement of one instance by another would keep the dead address indefinitely.
 * Therefore, whenever {@link DeltaCoverage} cannot be sure that a delta is sufficient for a client,
 * the delta carries a hash code that no list can have, which makes the client fetch the full list.
 *
 * <p>A delta must turn any list from within the window into the current one. If an application has
 * switched between its local instances and all of them, its delta therefore names every instance,
 * and while it stays local, those in other regions are reported as deleted.
 */
final class Deltas {

  /** Eureka's {@code retentionTimeInMSInDeltaQueue}. */
  static final long WINDOW_MS = TimeUnit.MINUTES.toMillis(3);

  private static final String RESYNC_HASH_CODE = "RESYNC";

  /** The window's start advances in steps of this length, so that cached encodings stay valid. */
  private static final long WINDOW_STEP_MS = TimeUnit.SECONDS.toMillis(10);

  /** What a delta's hash code tells the client to do. */
  enum Advice {
    /** Compare the status counts, and fetch the full list only if they differ. */
    COMPARE,
    /** Fetch the full list. */
    RESYNC
  }

  // Cache keys and versions.

  private record ReplyKey(ResponseFormat format, Advice advice, String user, String region) {}

  private record ReplyVersion(long windowStartMs, Version catalogue) {}

  private record ApplicationKey(ResponseFormat format, String app, String region) {}

  /**
   * Identifies an application's changes within the window. The newest change and the count are
   * sufficient, because the window only gains newer changes and drops older ones.
   *
   * @param newestPosition the history position of the newest change
   * @param permissions null if the caller may see all the changes and instances, so that all such
   *     callers share an encoding
   */
  private record ApplicationVersion(
      long newestPosition,
      int changeCount,
      @Nullable Permissions permissions,
      Set<String> withheldVips) {}

  private final Namespace namespace;
  private final Vips vips;
  private final FoldedNames names = new FoldedNames();
  private final EncodingCache<HttpReply> replies;
  private final EncodingCache<EncodedApplication> applications;

  Deltas(Namespace namespace, Vips vips, HttpMemory budget) {
    this.vips = vips;
    this.namespace = namespace;
    this.replies = new EncodingCache<>(budget, HttpReply::sizeBytes);
    this.applications = new EncodingCache<>(budget, EncodedApplication::sizeBytes);
  }

  /**
   * Returns the delta. Must be called on {@code loop}. All of a user's requests for the same view
   * and window share one response.
   */
  Future<HttpReply> delta(DialectLoop loop, ListRequest request, Advice advice, long nowMs) {
    long windowStartMs = (nowMs - WINDOW_MS) / WINDOW_STEP_MS * WINDOW_STEP_MS;
    CatalogReading reading = request.reading();
    return replies.get(
        loop,
        new ReplyKey(request.format(), advice, reading.userName(), request.region()),
        new ReplyVersion(windowStartMs, reading.versionOfAll()),
        () -> encode(request, advice, windowStartMs));
  }

  private HttpReply encode(ListRequest request, Advice advice, long windowStartMs) {
    CatalogReading reading = request.reading();
    List<EncodedApplication> encoded = new ArrayList<>();
    changesByApplication(reading, windowStartMs)
        .forEach((app, changes) -> {
          if (!changes.visibleNewestFirst.isEmpty()) {
            encoded.add(encode(request, app, changes));
          }
        });
    String hashCode =
        switch (advice) {
          case COMPARE -> StatusCounts.of(countListed(request)).toHashCode();
          case RESYNC -> RESYNC_HASH_CODE;
        };
    // Use the revision as the version, because the Python client skips a delta whose version and
    // hash code match the previous one's.
    return request.format().listReply(reading.view().revision(), hashCode, encoded);
  }

  /** Counts the instances in the caller's full list. */
  private InstanceCounts countListed(ListRequest request) {
    CatalogReading reading = request.reading();
    if (request.region().isEmpty()) {
      return reading.count(namespace);
    }
    // Grouping all services into applications would cost more than counting them.
    List<InstanceCounts> listed = new ArrayList<>();
    for (Service service : reading.view().servicesOf(namespace)) {
      InstanceCounts local = request.countLocal(service);
      boolean staysLocal =
          local.count(Status.UP) > 0
              || request.staysLocal(names.named(reading.view(), namespace, service.name()));
      listed.add(staysLocal ? local : reading.filter().count(service));
    }
    return InstanceCounts.sum(listed);
  }

  private Map<String, Changes> changesByApplication(CatalogReading reading, long windowStartMs) {
    ChangeHistory history = reading.view().history();
    Map<String, Changes> byApplication = new TreeMap<>();
    for (long position = history.end() - 1; position >= history.start(); position--) {
      Change change = history.get(position);
      if (change.unixMs() < windowStartMs) {
        break;
      }
      if (change.service().namespace().equals(namespace)) {
        byApplication
            .computeIfAbsent(InstanceDocuments.appOf(change.service()), app -> new Changes())
            .addOlder(position, change, reading.visibleChange(change, namespace));
      }
    }
    return byApplication;
  }

  private EncodedApplication encode(ListRequest request, String app, Changes changes) {
    CatalogReading reading = request.reading();
    String service = changes.visibleNewestFirst.get(0).service().name();
    List<Service> services = names.named(reading.view(), namespace, service);
    boolean sameForAllCallers =
        changes.allVisible && reading.versionOf(services).permissions() == null;
    Set<String> withheld = vips.withheldFrom(reading, services);
    ApplicationVersion version =
        new ApplicationVersion(
            changes.newestPosition,
            changes.all.size(),
            sameForAllCallers ? null : reading.permissions(),
            withheld);
    return applications.get(
        new ApplicationKey(request.format(), app, request.region()),
        version,
        () -> {
          List<Entry> entries = changes.latestStates();
          if (WeightMode.wasSwitchedBy(changes.all, services)
              || changes.switchRegions(request, services)) {
            addUnchanged(entries, reading.instances(services));
          }
          if (request.staysLocal(services)) {
            entries.replaceAll(entry ->
                request.isLocal(entry.named.instance())
                    ? entry
                    : new Entry(entry.named, ActionType.DELETED));
          }
          // The JavaScript client identifies instances by address, so a deletion that came last
          // would remove a replacement at the same address.
          entries.sort(Comparator.comparing(entry -> entry.action != ActionType.DELETED));
          WeightMode weights = WeightMode.of(services);
          return request.encode(
              app, entries.stream().map(entry -> Vips.without(entry.document(weights), withheld)));
        });
  }

  private static void addUnchanged(List<Entry> entries, List<NamedInstance> all) {
    Set<String> changedIds = new HashSet<>();
    entries.forEach(entry -> changedIds.add(entry.named.instance().id()));
    for (NamedInstance named : all) {
      if (!changedIds.contains(named.instance().id())) {
        entries.add(new Entry(named, ActionType.MODIFIED));
      }
    }
  }

  /** An instance in a delta. */
  private record Entry(NamedInstance named, ActionType action) {

    JsonObject document(WeightMode weights) {
      return weights.applyTo(InstanceDocuments.of(named, action), named.instance());
    }
  }

  /** One application's changes within the window. */
  private static final class Changes {

    /** The changes that the caller may see. */
    final List<Change> visibleNewestFirst = new ArrayList<>();

    /** All changes, including those hidden from the caller, newest first. */
    final List<Change> all = new ArrayList<>();

    long newestPosition;
    boolean allVisible = true;

    void addOlder(long position, Change change, @Nullable Change visible) {
      newestPosition = Math.max(newestPosition, position);
      all.add(change);
      allVisible &= change.equals(visible);
      if (visible != null) {
        visibleNewestFirst.add(visible);
      }
    }

    /** Returns whether {@link ListRequest#staysLocal} has changed within the window. */
    boolean switchRegions(ListRequest request, List<Service> services) {
      if (request.region().isEmpty()) {
        return false;
      }
      int localUp = request.countLocalUp(services);
      boolean staysLocal = localUp > 0;
      for (Change change : visibleNewestFirst) {
        localUp += isLocalAndUp(change.before(), request) ? 1 : 0;
        localUp -= isLocalAndUp(change.after(), request) ? 1 : 0;
        if ((localUp > 0) != staysLocal) {
          return true;
        }
      }
      return false;
    }

    private static boolean isLocalAndUp(@Nullable Instance instance, ListRequest request) {
      return instance != null && instance.status() == Status.UP && request.isLocal(instance);
    }

    /** Returns the latest state of each instance. */
    List<Entry> latestStates() {
      Set<String> ids = new HashSet<>();
      List<Entry> entries = new ArrayList<>();
      for (Change change : visibleNewestFirst) {
        if (ids.add(change.instance().id())) {
          entries.add(
              new Entry(
                  new NamedInstance(change.service(), change.instance()), ActionType.of(change)));
        }
      }
      return entries;
    }
  }
}
