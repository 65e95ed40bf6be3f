package io.mooring.catalogue.store;

import org.jspecify.annotations.Nullable;

/**
 * What one attempt of an {@linkplain Transactions#update update} makes of the keys that it has
 * read.
 *
 * @param write null if nothing is to be written
 * @param result that of the update, unless a condition of the write fails
 */
public record Decision<T>(@Nullable Transaction write, T result) {

  /** Ends the update without a write. */
  public static <T> Decision<T> done(T result) {
    return new Decision<>(null, result);
  }

  /** Ends the update with a write, whose conditions must cover the keys that decided on it. */
  public static <T> Decision<T> commit(Transaction write, T result) {
    return new Decision<>(write, result);
  }
}
