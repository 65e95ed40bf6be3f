package io.mooring.dialect;

import io.mooring.base.Limits;

/** Those of the {@link Limits} that a dialect enforces itself. */
public final class DialectLimits {

  public static final int INSTANCE_CHECKS = Limits.INSTANCE_CHECKS;

  private DialectLimits() {}
}
