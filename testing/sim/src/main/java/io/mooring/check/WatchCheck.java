package io.mooring.check;

import io.mooring.check.RecordedWatch.Response;
import java.util.List;

/**
 * Checks a watcher's events against the committed log. The events must be ordered, unique and
 * complete, all events of a revision must arrive in one response, and progress notifications must
 * be accurate. A stream that resumes at the last revision + 1 counts as a continuation of the
 * previous stream.
 */
public final class WatchCheck {

  private WatchCheck() {}

  /**
   * Checks one watcher's history.
   *
   * @param throughRevision the revision up to which the watcher must have received all events
   */
  public static void check(
      RecordedWatch watch, CommittedLog log, long throughRevision, Report report) {
    List<Change> expected =
        log.changes().stream()
            .filter(each -> each.revision() >= watch.startRevision())
            .filter(each -> each.key().startsWith(watch.prefix()))
            .toList();
    int position = 0;
    long progress = 0;
    for (Response response : watch.responses()) {
      for (Change change : response.changes()) {
        if (position == expected.size() || !expected.get(position).equals(change)) {
          report.addProblem("%s", describeMismatch(watch, expected, position, change));
          return;
        }
        report.check(
            change.revision() > progress, "P14 %s: %s after its progress", watch.name(), change);
        report.check(
            change.revision() <= response.headerRevision(),
            "P9 %s: header %s before %s",
            watch.name(),
            response.headerRevision(),
            change);
        position++;
      }
      if (response.changes().isEmpty()) {
        progress = Math.max(progress, response.headerRevision());
        report.check(
            position == expected.size() || expected.get(position).revision() > progress,
            "P14 %s: progress %s before its events",
            watch.name(),
            progress);
      } else {
        checkRevisionNotSplit(watch, expected, position, report);
      }
    }
    report.addChecked("watch events", position);
    report.check(
        position == expected.size() || expected.get(position).revision() > throughRevision,
        "P11 %s: nothing from revision %s on, the log goes to %s",
        watch.name(),
        position < expected.size() ? expected.get(position).revision() : 0,
        throughRevision);
  }

  private static void checkRevisionNotSplit(
      RecordedWatch watch, List<Change> expected, int position, Report report) {
    boolean split =
        position < expected.size()
            && expected.get(position).revision() == expected.get(position - 1).revision();
    report.check(
        !split,
        "P12 %s: revision %s was split",
        watch.name(),
        expected.get(position - 1).revision());
  }

  private static String describeMismatch(
      RecordedWatch watch, List<Change> expected, int position, Change got) {
    Change want = position < expected.size() ? expected.get(position) : null;
    int at = expected.indexOf(got);
    String violation =
        at < 0
            ? "P15 not in the log"
            : at > position ? "P11 skips events" : "P9 P10 again or going back";
    return "%s, %s: event %s is %s, the log has %s"
        .formatted(violation, watch.name(), position, got, want);
  }
}
