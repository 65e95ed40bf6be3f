package io.mooring.dialect.eureka;

import io.mooring.catalogue.Change;
import io.mooring.catalogue.History;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.Encodings;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.dialect.RegistryAccess.Permissions;
import io.mooring.dialect.RegistryAccess.Reading;
import io.mooring.dialect.RegistryAccess.Version;
import io.mooring.dialect.eureka.Documents.ActionType;
import io.mooring.dialect.eureka.Format.EncodedApplication;
import io.mooring.registry.web.HttpReply;
import io.mooring.registry.web.MemoryBudget;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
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
   * @param permissions null if the caller sees all of them, like any other such caller
   */
  private record ApplicationVersion(
      long newestRevision, int changeCount, @Nullable Permissions permissions) {}

  private final Namespace namespace;
  private final Encodings<HttpReply> replies;
  private final Encodings<EncodedApplication> applications;

  Deltas(Namespace namespace, MemoryBudget budget) {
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
    Map<String, List<Change>> visibleByApp = new TreeMap<>();
    Set<String> partlyHiddenApps = new HashSet<>();
    for (Change change : newestFirst(reading.view().history(), windowStartMs)) {
      String app = Documents.appOf(change.service());
      Change visible = reading.visible(change, namespace);
      if (visible != null) {
        visibleByApp.computeIfAbsent(app, any -> new ArrayList<>()).add(visible);
      }
      if (!change.equals(visible)) {
        partlyHiddenApps.add(app);
      }
    }

    List<EncodedApplication> encoded = new ArrayList<>();
    visibleByApp.forEach(
        (app, changes) -> {
          Permissions permissions = partlyHiddenApps.contains(app) ? reading.permissions() : null;
          encoded.add(
              applications.get(
                  new ApplicationKey(request.format(), app),
                  new ApplicationVersion(changes.get(0).revision(), changes.size(), permissions),
                  () -> request.encode(app, latestStates(changes))));
        });

    String hashCode =
        switch (advice) {
          case COMPARE -> StatusCounts.of(reading.count(namespace)).toHashCode();
          case RESYNC -> RESYNC_CODE;
        };
    // Python's client skips a delta with the version and the code of the last one.
    return request.format().listReply(reading.view().revision(), hashCode, encoded);
  }

  private static List<Change> newestFirst(History history, long fromMs) {
    List<Change> changes = new ArrayList<>();
    for (long number = history.end() - 1; number >= history.start(); number--) {
      Change change = history.get(number);
      if (change.unixMs() < fromMs) {
        break;
      }
      changes.add(change);
    }
    return changes;
  }

  /**
   * Returns each instance once. Those that left come first: JavaScript's client tells instances
   * apart by their addresses, and would otherwise remove a successor at the same one.
   */
  private static Stream<JsonObject> latestStates(List<Change> newestFirst) {
    Set<String> ids = new HashSet<>();
    List<Change> departures = new ArrayList<>();
    List<Change> others = new ArrayList<>();
    for (Change change : newestFirst) {
      if (!ids.add(change.instance().id())) {
        continue;
      }
      if (change.after() == null) {
        departures.add(change);
      } else {
        others.add(change);
      }
    }
    List<Change> ordered = new ArrayList<>(departures);
    ordered.addAll(others);
    return ordered.stream().map(Deltas::document);
  }

  private static JsonObject document(Change change) {
    return Documents.of(new Named(change.service(), change.instance()), ActionType.of(change));
  }
}
