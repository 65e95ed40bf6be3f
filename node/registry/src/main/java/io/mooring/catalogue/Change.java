package io.mooring.catalogue;

import io.mooring.apply.DeleteCause;
import io.mooring.base.Check;
import org.jspecify.annotations.Nullable;

/**
 * The arrival, modification or departure of an instance.
 *
 * @param before null for an arrival
 * @param after null for a departure
 * @param unixMs when this member observed the change
 * @param cause why the instance was removed from the catalog; null for any other change
 */
public record Change(
    ServiceName service,
    @Nullable Instance before,
    @Nullable Instance after,
    long revision,
    long unixMs,
    @Nullable DeleteCause cause) {

  /** Returns the instance's new state, or its last state for a departure. */
  public Instance instance() {
    return after != null
        ? after
        : Check.present(before, "change has neither an old nor a new instance");
  }

  /** Returns a copy of a departure that contains only the {@link Instance#summary}. */
  Change summary() {
    return new Change(service, instance().summary(), null, revision, unixMs, cause);
  }

  /** Estimates the retained heap size. */
  public int sizeBytes() {
    return 128
        + (before == null ? 0 : before.sizeBytes())
        + (after == null ? 0 : after.sizeBytes());
  }
}
