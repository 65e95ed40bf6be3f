package io.mooring.catalogue;

import io.mooring.api.registry.InstanceRecord;

/**
 * The status of an instance, with the same names as in the Java client. Only {@link #UP} instances
 * receive traffic.
 */
public enum Status {
  UP,
  STARTING,
  DOWN,
  DRAINED;

  static Status of(InstanceRecord.Status stored) {
    return switch (stored) {
      case UP -> UP;
      case STARTING -> STARTING;
      case DOWN -> DOWN;
      case DRAINED -> DRAINED;
    };
  }

  InstanceRecord.Status toStored() {
    return InstanceRecord.Status.valueOf(name());
  }
}
