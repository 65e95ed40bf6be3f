package io.mooring.api.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Lists the rules that a test proves, by their IDs (such as P1, S5 or B12) in
 * docs/reference/guarantees.md, docs/internals/invariants.md and testing/README.md. The build fails
 * if a rule has neither a test nor a documented reason for having none. The test must contain an
 * assertion that fails when the rule is violated.
 */
@Target({ElementType.METHOD, ElementType.TYPE})
@Retention(RetentionPolicy.RUNTIME)
public @interface Covers {
  /** The rule IDs. */
  String[] value();
}
