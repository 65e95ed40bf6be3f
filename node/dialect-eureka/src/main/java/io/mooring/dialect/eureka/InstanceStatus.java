package io.mooring.dialect.eureka;

import io.mooring.catalogue.Status;
import io.mooring.registry.web.Exchange;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Eureka's instance statuses. {@link StatusCounts} relies on their alphabetical order. */
enum InstanceStatus {
  DOWN(Status.DOWN),
  OUT_OF_SERVICE(Status.DRAINED),
  STARTING(Status.STARTING),
  UNKNOWN(Status.DOWN),
  UP(Status.UP);

  /** Eureka's value for an instance that has no override. */
  static final InstanceStatus NO_OVERRIDE = UNKNOWN;

  private final Status catalogStatus;

  InstanceStatus(Status catalogStatus) {
    this.catalogStatus = catalogStatus;
  }

  static InstanceStatus of(Status status) {
    return switch (status) {
      case UP -> UP;
      case STARTING -> STARTING;
      case DOWN -> DOWN;
      case DRAINED -> OUT_OF_SERVICE;
    };
  }

  /** Returns the status with the given name, ignoring case, or null if there is none. */
  static @Nullable InstanceStatus named(@Nullable Object text) {
    for (InstanceStatus status : values()) {
      if (text instanceof String name && status.name().equalsIgnoreCase(name)) {
        return status;
      }
    }
    return null;
  }

  /** Like {@link #named}, but maps anything unrecognized to {@link #UNKNOWN}, as Eureka does. */
  static InstanceStatus orUnknown(@Nullable Object text) {
    return Objects.requireNonNullElse(named(text), UNKNOWN);
  }

  /** Parses a status from a request, or throws an error that names the field. */
  static InstanceStatus parseRequired(String field, @Nullable String text) {
    InstanceStatus status = named(text);
    if (status == null) {
      throw Exchange.invalid(field + " must be one of " + List.of(values()));
    }
    return status;
  }

  /** Like {@link #parseRequired}, but returns {@link #UNKNOWN} if the status is absent. */
  static InstanceStatus parseOptional(String field, @Nullable String text) {
    return text == null || text.isEmpty() ? UNKNOWN : parseRequired(field, text);
  }

  Status catalogStatus() {
    return catalogStatus;
  }

  /** Returns whether an instance that reports this status is capable of serving traffic. */
  boolean isReady() {
    return this == UP || this == OUT_OF_SERVICE;
  }
}
