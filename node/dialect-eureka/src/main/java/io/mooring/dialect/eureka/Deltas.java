package io.mooring.dialect.eureka;

import io.mooring.catalogue.Change;
import io.mooring.catalogue.History;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.Encodings;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.dialect.RegistryAccess.Permissions;
import io.mooring.dialect.RegistryAccess.Reading;
import io.mooring.dialect.RegistryAccess.Version;
import io.mooring.dialect.eureka.Documents.ActionType;
import io.mooring.dialect.eureka.Format.EncodedApplication;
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
 * Answers {@code apps/delta}: each instance that has changed in the last three minutes, once, in
 * its latest state. Shared by all loops.
 *
 * <p>A delta has no cursor, and its hash code only counts statuses: a client that has missed a
 * replaced instance would keep the dead address for good. So whenever {@link DeltaCoverage} doubts
 * that a delta is enough for a client, the delta has a code that no list can have. The client then
 * fetches the whole list.
 */
final class Deltas {

  /** Eureka's {@code retentionTimeInMSInDeltaQueue}. */
  static final long WINDOW_MS = TimeUnit.MINUTES.toMillis(3);

  private static final String RESYNC_CODE = "RESYNC";

  /** The window's start moves in steps, so that its encoding lasts. */
  private static final long STEP_MS = TimeUnit.SECONDS.toMillis(10);

  /** What the hash code of a delta makes its client do. */
  enum Advice {
    /** Compare the counts, and fetch the whole list only if they differ. */
    COMPARE,
    /** Fetch the whole list. */
    RESYNC
  }

  // The keys and versions of the caches.

  private record ReplyKey(Format format, Advice advice, String user) {}

  private record ReplyVersion(long windowStartMs, Version catalogue) {}

  private record ApplicationKey(Format format, String app) {}

  /**
   * Identifies the changes of an application: the window only gains newer ones and loses older.
   *
   * @param newestNumber that of the newest change in the history
   * @param permissions null if the caller sees all of them and all instances, like any other such
   *     caller
   */
  private record ApplicationVersion(
      long newestNumber, int changeCount, @Nullable Permissions permissions) {}

  private final Namespace namespace;
  private final FoldedNames names = new FoldedNames();
  private final Encodings<HttpReply> replies;
  private final Encodings<EncodedApplication> applications;

  Deltas(Namespace namespace, HttpMemory budget) {
    this.namespace = namespace;
    this.replies = new Encodings<>(budget, HttpReply::sizeBytes);
    this.applications = new Encodings<>(budget, EncodedApplication::sizeBytes);
  }

  /** Returns the delta, on a loop. All requests of a user for one view and window share it. */
  Future<HttpReply> delta(DialectLoop loop, ListRequest request, Advice advice, long nowMs) {
    long windowStartMs = (nowMs - WINDOW_MS) / STEP_MS * STEP_MS;
    Reading reading = request.reading();
    return replies.get(
        loop,
        new ReplyKey(request.format(), advice, reading.userName()),
        new ReplyVersion(windowStartMs, reading.versionOfAll()),
        () -> encode(request, advice, windowStartMs));
  }

  private HttpReply encode(ListRequest request, Advice advice, long windowStartMs) {
    Reading reading = request.reading();
    List<EncodedApplication> encoded = new ArrayList<>();
    changesByApplication(reading, windowStartMs)
        .forEach(
            (app, changes) -> {
              if (!changes.newestFirst.isEmpty()) {
                encoded.add(encode(request, app, changes));
              }
            });
    String hashCode =
        switch (advice) {
          case COMPARE -> StatusCounts.of(reading.count(namespace)).toHashCode();
          case RESYNC -> RESYNC_CODE;
        };
    // Python's client skips a delta with the version and the code of the last one.
    return request.format().listReply(reading.view().revision(), hashCode, encoded);
  }

  private Map<String, Changes> changesByApplication(Reading reading, long windowStartMs) {
    History history = reading.view().history();
    Map<String, Changes> byApplication = new TreeMap<>();
    for (long number = history.end() - 1; number >= history.start(); number--) {
      Change change = history.get(number);
      if (change.unixMs() < windowStartMs) {
        break;
      }
      if (change.service().namespace().equals(namespace)) {
        byApplication
            .computeIfAbsent(Documents.appOf(change.service()), app -> new Changes())
            .addOlder(number, change, reading.visible(change, namespace));
      }
    }
    return byApplication;
  }

  private EncodedApplication encode(ListRequest request, String app, Changes changes) {
    Reading reading = request.reading();
    String service = changes.newestFirst.get(0).service().name();
    List<Service> services = names.named(reading.view(), namespace, service);
    boolean sameForAllCallers =
        changes.allVisible && reading.versionOf(services).permissions() == null;
    ApplicationVersion version =
        new ApplicationVersion(
            changes.newestNumber,
            changes.all.size(),
            sameForAllCallers ? null : reading.permissions());
    return applications.get(
        new ApplicationKey(request.format(), app),
        version,
        () -> {
          List<Entry> entries = changes.latestStates();
          if (Weights.wereSwitchedBy(changes.all, services)) {
            addUnchanged(entries, reading.instances(services));
          }
          Weights weights = Weights.of(services);
          return request.encode(app, entries.stream().map(entry -> entry.document(weights)));
        });
  }

  private static void addUnchanged(List<Entry> entries, List<Named> all) {
    Set<String> changedIds = new HashSet<>();
    entries.forEach(entry -> changedIds.add(entry.named.instance().id()));
    for (Named named : all) {
      if (!changedIds.contains(named.instance().id())) {
        entries.add(new Entry(named, ActionType.MODIFIED));
      }
    }
  }

  /** An instance in a delta. */
  private record Entry(Named named, ActionType action) {

    JsonObject document(Weights weights) {
      return weights.applyTo(Documents.of(named, action), named.instance());
    }
  }

  /** The changes of one application within the window. */
  private static final class Changes {

    /** Those that the caller sees. */
    final List<Change> newestFirst = new ArrayList<>();

    /** Also those that the caller does not see, in the same order. */
    final List<Change> all = new ArrayList<>();

    long newestNumber;
    boolean allVisible = true;

    void addOlder(long number, Change change, @Nullable Change visible) {
      newestNumber = Math.max(newestNumber, number);
      all.add(change);
      allVisible &= change.equals(visible);
      if (visible != null) {
        newestFirst.add(visible);
      }
    }

    /**
     * Returns each instance once. Those that left come first: JavaScript's client tells instances
     * apart by their addresses, and would otherwise remove a successor at the same one.
     */
    List<Entry> latestStates() {
      Set<String> ids = new HashSet<>();
      List<Entry> entries = new ArrayList<>();
      for (Change change : newestFirst) {
        if (ids.add(change.instance().id())) {
          entries.add(
              new Entry(new Named(change.service(), change.instance()), ActionType.of(change)));
        }
      }
      entries.sort(Comparator.comparing(entry -> entry.action != ActionType.DELETED));
      return entries;
    }
  }
}
