package io.mooring.catalogue;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/** Since when the instances that are not up have had their status, as far as a history tells. */
public final class StatusTimes {

  private final Map<InstanceName, Long> unixMs = new HashMap<>();

  /** Reads the part of a history that has no gaps. */
  public StatusTimes(History history) {
    for (long next = history.firstAfter(history.completeAfter()); next < history.end(); next++) {
      Change change = history.get(next);
      Instance before = change.before();
      Instance after = change.after();
      InstanceName name = new InstanceName(change.service(), change.instance().id());
      if (after == null || after.status() == Status.UP) {
        unixMs.remove(name);
      } else if (before == null || before.status() != after.status()) {
        unixMs.put(name, change.unixMs());
      }
    }
  }

  /** Returns when this member saw an instance get its status; empty if that was too long ago. */
  public OptionalLong unixMs(ServiceName service, Instance instance) {
    Long since = unixMs.get(new InstanceName(service, instance.id()));
    return since == null ? OptionalLong.empty() : OptionalLong.of(since);
  }
}
