package io.mooring.registry.api;

import io.mooring.catalogue.Change;
import io.mooring.catalogue.ChangeHistory;
import io.mooring.catalogue.InstanceName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Merges this member's change history with the departure log, which also contains departures that
 * this member missed.
 */
final class RecentChanges {

  private RecentChanges() {}

  /**
   * Returns the newest changes first.
   *
   * @param departures from the departure log, newest first
   * @param filter returns a change as the reader sees it, or null to omit it
   */
  static List<Change> merge(
      ChangeHistory history,
      List<Change> departures,
      Function<Change, @Nullable Change> filter,
      int limit) {
    List<Change> merged = new ArrayList<>();
    Map<InstanceName, List<Change>> logged = new HashMap<>();
    for (int i = 0; i < departures.size() && merged.size() < limit; i++) {
      Change visible = filter.apply(departures.get(i));
      if (visible != null) {
        merged.add(visible);
      }
    }
    for (Change departure : departures) {
      logged.computeIfAbsent(nameOf(departure), name -> new ArrayList<>(1)).add(departure);
    }
    int end = merged.size() + limit;
    for (long next = history.end() - 1; next >= history.start() && merged.size() < end; next--) {
      Change visible = filter.apply(history.get(next));
      if (visible != null && !isLogged(visible, logged)) {
        merged.add(visible);
      }
    }
    merged.sort(Comparator.comparingLong(Change::revision).reversed());
    return merged.subList(0, Math.min(limit, merged.size()));
  }

  /**
   * Returns whether a change from the history is a departure that the departure log already
   * contains. The two revisions may differ, because a departure detected by a reload carries the
   * reload's revision. A logged departure therefore matches if it removed the last version that
   * this member saw, or if it happened between that version and the reload.
   */
  private static boolean isLogged(Change change, Map<InstanceName, List<Change>> logged) {
    long modRevision = change.instance().modRevision();
    return change.cause() != null
        && logged.getOrDefault(nameOf(change), List.of()).stream()
            .anyMatch(other ->
                other.instance().modRevision() == modRevision
                    || (modRevision < other.revision() && other.revision() <= change.revision()));
  }

  private static InstanceName nameOf(Change change) {
    return new InstanceName(change.service(), change.instance().id());
  }
}
