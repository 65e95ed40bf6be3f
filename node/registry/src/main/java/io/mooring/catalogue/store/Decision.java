package io.mooring.catalogue.store;

import org.jspecify.annotations.Nullable;

/**
 * The outcome of one attempt of an {@linkplain Transactions#update update}, based on the keys that
 * it read.
 *
 * @param write the transaction to commit, or null if there is nothing to write
 * @param result the result of the update, unless a condition of the write fails
 */
public record Decision<T>(@Nullable TxnBuilder write, T result) {

  /** Completes the update without a write. */
  public static <T> Decision<T> done(T result) {
    return new Decision<>(null, result);
  }

  /**
   * Completes the update with a write, whose conditions must cover all keys that the decision
   * depends on.
   */
  public static <T> Decision<T> commit(TxnBuilder write, T result) {
    return new Decision<>(write, result);
  }
}
