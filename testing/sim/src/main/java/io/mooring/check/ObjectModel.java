package io.mooring.check;

import org.jspecify.annotations.Nullable;

/**
 * The sequential specification of an object, against which {@link Linearizer} checks a history.
 *
 * @param <S> the object's state, which must be immutable and implement {@code equals} and {@code
 *     hashCode}
 */
interface ObjectModel<S> {

  S initial();

  /**
   * Returns the state after an operation, or null if the operation's response is impossible in
   * {@code state}.
   */
  @Nullable S step(S state, Operation operation);
}
