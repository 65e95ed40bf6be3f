package io.mooring.catalogue;

import io.mooring.base.Check;
import org.jspecify.annotations.Nullable;

/**
 * An instance has arrived, changed or left.
 *
 * @param before null if it has arrived
 * @param after null if it has left
 * @param unixMs when this member saw the change
 */
public record Change(
    ServiceName service,
    @Nullable Instance before,
    @Nullable Instance after,
    long revision,
    long unixMs) {

  /** Returns the instance as it is, or as it last was. */
  public Instance instance() {
    return after != null ? after : Check.present(before, "a change without an instance");
  }

  /** Estimates the heap that it keeps. */
  public int sizeBytes() {
    return 128
        + (before == null ? 0 : before.sizeBytes())
        + (after == null ? 0 : after.sizeBytes());
  }
}
