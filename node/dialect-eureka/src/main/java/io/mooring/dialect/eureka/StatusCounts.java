package io.mooring.dialect.eureka;

import io.mooring.catalogue.InstanceCounts;
import io.mooring.catalogue.Status;
import java.util.EnumMap;
import java.util.Map;

/**
 * Counts instances by status to compute a list's {@code apps__hashcode}, such as {@code
 * DOWN_1_UP_7_}. After applying a delta, a client computes the same code for its own copy, and
 * fetches the full list if they differ. Not thread-safe.
 */
final class StatusCounts {

  private final Map<InstanceStatus, Integer> counts = new EnumMap<>(InstanceStatus.class);

  static StatusCounts of(InstanceCounts instanceCounts) {
    StatusCounts counts = new StatusCounts();
    for (Status status : Status.values()) {
      counts.add(InstanceStatus.of(status), instanceCounts.count(status));
    }
    return counts;
  }

  void add(InstanceStatus status, int instances) {
    if (instances > 0) {
      counts.merge(status, instances, Integer::sum);
    }
  }

  void addAll(StatusCounts other) {
    other.counts.forEach(this::add);
  }

  String toHashCode() {
    StringBuilder code = new StringBuilder();
    counts.forEach((status, count) -> code.append(status).append('_').append(count).append('_'));
    return code.toString();
  }
}
