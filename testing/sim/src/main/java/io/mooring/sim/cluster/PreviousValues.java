package io.mooring.sim.cluster;

import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.check.Change;
import io.mooring.check.CommittedLog;
import io.mooring.check.Report;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Collects the previous values in watch events and checks them against the committed log (P15). */
final class PreviousValues {

  private final List<ReportedPrevious> reported = new ArrayList<>();

  /** The previous version of a key, as an event reported it. */
  private record ReportedPrevious(long revision, String key, Change before) {}

  void record(Event event) {
    if (event.hasPrevKv()) {
      KeyValue kv = event.getPrevKv();
      Change before =
          new Change(
              kv.getModRevision(),
              kv.getKey().toStringUtf8(),
              kv.getValue().toStringUtf8(),
              kv.getCreateRevision(),
              kv.getVersion());
      reported.add(new ReportedPrevious(event.getKv().getModRevision(), before.key(), before));
    }
  }

  void check(CommittedLog log, Report report) {
    Map<String, Change> latest = new HashMap<>();
    Set<ReportedPrevious> expected = new HashSet<>();
    for (Change change : log.changes()) {
      Change before = latest.put(change.key(), change);
      if (before != null) {
        expected.add(new ReportedPrevious(change.revision(), change.key(), before));
      }
    }
    for (ReportedPrevious each : reported) {
      report.check(expected.contains(each), "P15 not the previous value: %s", each);
    }
    report.addChecked("previous values", reported.size());
  }
}
