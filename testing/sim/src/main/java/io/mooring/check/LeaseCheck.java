package io.mooring.check;

import io.mooring.check.RecordedLease.Renewal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Checks that no lease expires early. A renewal takes effect after the client sends it, and a
 * delete happens before a watcher sees it. Therefore, if a watcher sees the delete less than one
 * TTL after the client sent the renewal, the lease expired early by any clock.
 */
public final class LeaseCheck {

  private LeaseCheck() {}

  /**
   * Checks the given leases.
   *
   * @param watchers watch histories that may contain the deletes of the leases' keys
   */
  public static void check(
      List<RecordedLease> leases, List<RecordedWatch> watchers, Report report) {
    Map<String, Long> goneNs = deleteSeenNsByKey(watchers);
    for (RecordedLease lease : leases) {
      Long gone = goneNs.get(lease.key());
      if (gone == null) {
        continue;
      }
      report.addChecked("expired leases", 1);
      for (Renewal renewal : lease.renewals()) {
        if (renewal.ttlSeconds() > 0) {
          check(lease, renewal, gone, report);
        }
      }
    }
  }

  private static void check(RecordedLease lease, Renewal renewal, long goneNs, Report report) {
    long livedNs = goneNs - renewal.callNs();
    report.check(
        livedNs >= 0,
        "P20 lease %x: renewed %d ms after its key was seen deleted",
        lease.leaseId(),
        TimeUnit.NANOSECONDS.toMillis(-livedNs));
    report.check(
        livedNs < 0 || livedNs >= TimeUnit.SECONDS.toNanos(renewal.ttlSeconds()),
        "P18 lease %x: expired %d ms after it was renewed for %d s",
        lease.leaseId(),
        TimeUnit.NANOSECONDS.toMillis(livedNs),
        renewal.ttlSeconds());
  }

  private static Map<String, Long> deleteSeenNsByKey(List<RecordedWatch> watchers) {
    Map<String, Long> seenNsByKey = new HashMap<>();
    for (RecordedWatch watch : watchers) {
      for (RecordedWatch.Response response : watch.responses()) {
        for (Change change : response.changes()) {
          if (change.value() == null) {
            seenNsByKey.merge(change.key(), response.seenNs(), Math::min);
          }
        }
      }
    }
    return seenNsByKey;
  }
}
