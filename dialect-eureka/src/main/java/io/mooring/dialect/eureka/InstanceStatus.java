package io.mooring.dialect.eureka;

import io.mooring.catalogue.Status;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The statuses of Eureka, in the alphabetical order that its hash code needs. */
enum InstanceStatus {
  DOWN(Status.DOWN),
  OUT_OF_SERVICE(Status.DRAINED),
  STARTING(Status.STARTING),
  /** As an override it stands for none. */
  UNKNOWN(Status.DOWN),
  UP(Status.UP);

  final Status inCatalogue;

  InstanceStatus(Status inCatalogue) {
    this.inCatalogue = inCatalogue;
  }

  static InstanceStatus of(Status status) {
    return status == Status.DRAINED ? OUT_OF_SERVICE : valueOf(status.name());
  }

  /** Returns the status with a name in any case, or null. */
  static @Nullable InstanceStatus named(@Nullable Object text) {
    for (InstanceStatus status : values()) {
      if (text instanceof String name && status.name().equalsIgnoreCase(name)) {
        return status;
      }
    }
    return null;
  }

  static InstanceStatus orUnknown(@Nullable Object text) {
    return Objects.requireNonNullElse(named(text), UNKNOWN);
  }

  /** Returns what callers see of an instance with this own status. */
  Status under(InstanceStatus override) {
    boolean ready = this == UP || this == OUT_OF_SERVICE;
    return ready && override != UNKNOWN ? override.inCatalogue : inCatalogue;
  }
}
