package io.mooring.catalogue;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Determines from the change history when each instance that is not up entered its current status.
 */
public final class StatusTimes {

  private final Map<InstanceName, Long> sinceUnixMs = new HashMap<>();

  /** Scans the part of the history that has no gaps. */
  public StatusTimes(ChangeHistory history) {
    for (long next = history.firstAfter(history.completeAfter()); next < history.end(); next++) {
      Change change = history.get(next);
      Instance before = change.before();
      Instance after = change.after();
      InstanceName name = new InstanceName(change.service(), change.instance().id());
      if (after == null || after.status() == Status.UP) {
        sinceUnixMs.remove(name);
      } else if (before == null || before.status() != after.status()) {
        sinceUnixMs.put(name, change.unixMs());
      }
    }
  }

  /**
   * Returns when this member saw the instance enter its status, or empty if that predates the
   * history.
   */
  public OptionalLong sinceUnixMs(ServiceName service, Instance instance) {
    Long since = sinceUnixMs.get(new InstanceName(service, instance.id()));
    return since == null ? OptionalLong.empty() : OptionalLong.of(since);
  }
}
