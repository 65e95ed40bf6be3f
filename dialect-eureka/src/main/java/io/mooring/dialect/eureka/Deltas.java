package io.mooring.dialect.eureka;

import io.mooring.catalogue.Change;
import io.mooring.catalogue.History;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.Encodings;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.dialect.RegistryAccess.Reading;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The changes of the last three minutes. Any thread.
 *
 * <p>A delta has no cursor, and its hash code only counts statuses: a client that has missed a
 * replaced instance would keep the dead address for good. So a delta carries a code that no list
 * can have whenever it may be incomplete, and for each client now and then. The client then fetches
 * the whole list.
 */
final class Deltas {

  static final String RESYNC = "RESYNC";

  private static final long WINDOW_MS = TimeUnit.MINUTES.toMillis(3);

  /** The window's start moves in steps, so that its encoding lasts. */
  private static final long STEP_MS = TimeUnit.SECONDS.toMillis(10);

  /** Clients fetch every 30 s, and one of so many fetches is a whole one. */
  private static final long FETCH_MS = TimeUnit.SECONDS.toMillis(30);

  private static final int FETCHES_PER_RESYNC = 20;

  /** When the history was first seen to begin after a revision. */
  private record Gap(long revision, long seenMs) {}

  private final Namespace namespace;
  private final Applications applications;
  private final Encodings<BodySegment> pieces = new Encodings<>();
  private final Encodings<HttpReply> replies = new Encodings<>();
  private final AtomicReference<Gap> gap = new AtomicReference<>(new Gap(-1, 0));

  Deltas(Namespace namespace, Applications applications) {
    this.namespace = namespace;
    this.applications = applications;
  }

  /** Returns a time since which a history has every change. */
  long observe(History history, long nowMs) {
    long after = history.completeAfter();
    long seenMs =
        gap.updateAndGet(old -> old.revision < after ? new Gap(after, nowMs) : old).seenMs;
    long first = history.firstAfter(after);
    return first == history.end() ? seenMs : Math.min(seenMs, history.get(first).unixMs());
  }

  static boolean isResyncTurn(String client, long nowMs) {
    return Math.floorMod(nowMs / FETCH_MS + client.hashCode(), FETCHES_PER_RESYNC) == 0;
  }

  /** Returns the delta, on a loop. All requests of a user for one view and window share it. */
  Future<HttpReply> delta(RegistryAccess registry, Reading reading, String client, Format format) {
    long nowMs = registry.unixMs();
    long fromMs = (nowMs - WINDOW_MS) / STEP_MS * STEP_MS;
    boolean whole =
        observe(reading.view().history(), nowMs) <= nowMs - WINDOW_MS
            && !isResyncTurn(client, nowMs);
    return replies.get(
        registry,
        format.key() + whole + reading.reader().user(),
        fromMs + "," + reading.version(),
        () -> encode(reading, fromMs, whole, format));
  }

  private HttpReply encode(Reading reading, long fromMs, boolean whole, Format format) {
    History history = reading.view().history();
    Map<String, List<Change>> byApp = new TreeMap<>();
    Set<String> partly = new HashSet<>();
    for (long number = history.end() - 1;
        number >= history.start() && history.get(number).unixMs() >= fromMs;
        number--) {
      Change change = history.get(number);
      Change seen = reading.selection().view(change, namespace, null);
      String app = Documents.appOf(change.service());
      if (seen != null) {
        byApp.computeIfAbsent(app, any -> new ArrayList<>()).add(seen);
      }
      if (!change.equals(seen)) {
        partly.add(app);
      }
    }
    List<BodySegment> changed = new ArrayList<>();
    byApp.forEach(
        (app, changes) -> {
          String version =
              changes.get(0).revision()
                  + ":"
                  + changes.size()
                  + ":"
                  + (partly.contains(app) ? reading.user() : "");
          changed.add(
              pieces.get(
                  format.key() + app, version, () -> format.application(app, latest(changes))));
        });
    return format.applications(
        reading.view().revision(), whole ? applications.countsOf(reading) : RESYNC, changed);
  }

  /** Returns each instance once. Those that left come first, for clients that go by the address. */
  private static List<JsonObject> latest(List<Change> newestFirst) {
    Set<String> ids = new HashSet<>();
    List<JsonObject> left = new ArrayList<>();
    List<JsonObject> present = new ArrayList<>();
    for (Change change : newestFirst) {
      if (ids.add(change.instance().id())) {
        Named named = new Named(change.service(), change.instance());
        if (change.after() == null) {
          left.add(Documents.of(named, "DELETED"));
        } else {
          present.add(Documents.of(named, change.before() == null ? Documents.ADDED : "MODIFIED"));
        }
      }
    }
    left.addAll(present);
    return left;
  }
}
