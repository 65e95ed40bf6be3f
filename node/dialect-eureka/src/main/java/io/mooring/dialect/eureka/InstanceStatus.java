package io.mooring.dialect.eureka;

import io.mooring.catalogue.Status;
import io.mooring.registry.web.Exchange;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The statuses of Eureka, in the alphabetical order that {@link StatusCounts} needs. */
enum InstanceStatus {
  DOWN(Status.DOWN),
  OUT_OF_SERVICE(Status.DRAINED),
  STARTING(Status.STARTING),
  UNKNOWN(Status.DOWN),
  UP(Status.UP);

  /** The override of an instance that has none, as Eureka writes it. */
  static final InstanceStatus NO_OVERRIDE = UNKNOWN;

  private final Status inCatalogue;

  InstanceStatus(Status inCatalogue) {
    this.inCatalogue = inCatalogue;
  }

  static InstanceStatus of(Status status) {
    return switch (status) {
      case UP -> UP;
      case STARTING -> STARTING;
      case DOWN -> DOWN;
      case DRAINED -> OUT_OF_SERVICE;
    };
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

  /** Like {@link #named}; any other word is {@link #UNKNOWN}, as in Eureka. */
  static InstanceStatus orUnknown(@Nullable Object text) {
    return Objects.requireNonNullElse(named(text), UNKNOWN);
  }

  /** Reads the status of a call, or throws an error that names its field. */
  static InstanceStatus required(String field, @Nullable String text) {
    InstanceStatus status = named(text);
    if (status == null) {
      throw Exchange.invalid(field + " must be one of " + List.of(values()));
    }
    return status;
  }

  /** Like {@link #required}; an absent one is {@link #UNKNOWN}. */
  static InstanceStatus optional(String field, @Nullable String text) {
    return text == null || text.isEmpty() ? UNKNOWN : required(field, text);
  }

  Status inCatalogue() {
    return inCatalogue;
  }

  /** Returns whether an instance that reports this status is able to take traffic. */
  boolean isReady() {
    return this == UP || this == OUT_OF_SERVICE;
  }
}
