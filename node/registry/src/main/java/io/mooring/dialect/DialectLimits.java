package io.mooring.dialect;

import io.mooring.base.Limits;

/** The {@link Limits} that a compatibility API enforces itself. */
public final class DialectLimits {

  public static final int INSTANCE_CHECKS = Limits.INSTANCE_CHECKS;

  private DialectLimits() {}
}
