package io.mooring.check;

import org.jspecify.annotations.Nullable;

/**
 * The specification of an object, one operation at a time. {@link Linearizer} checks a history
 * against it.
 *
 * @param <S> the object's state; immutable, with equals and hashCode
 */
interface ObjectModel<S> {

  /** Returns the state before any operation. */
  S initial();

  /**
   * Returns the state after an operation, or null if the operation's answer is impossible in this
   * state.
   */
  @Nullable S step(S state, Operation operation);
}
