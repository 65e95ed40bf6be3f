package io.mooring.api.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names the rules of docs/reference/guarantees.md, docs/internals/invariants.md and
 * testing/README.md (P1, S5, B12 and so on) that a test proves. The build fails if a rule has
 * neither a test nor a reason. The test must contain an assertion that fails when the rule is
 * broken.
 */
@Target({ElementType.METHOD, ElementType.TYPE})
@Retention(RetentionPolicy.RUNTIME)
public @interface Covers {
  /** The ids of the rules. */
  String[] value();
}
