package io.mooring.dialect.consul.kv;

import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One page of a list. All pages of a list are read at the same revision. Immutable.
 *
 * @param items may be empty even if more pages follow
 * @param next reads the next page again on every call; null for the last page
 */
public record Page<T>(List<T> items, @Nullable Supplier<Future<Page<T>>> next) {

  /** Converts the items of this page and, lazily, of all following pages. */
  <U> Page<U> map(Function<List<T>, List<U>> convert) {
    return replace(convert.apply(items), following -> following.map(convert));
  }

  /**
   * Returns a page with different items, whose next page is derived from this one's by {@code
   * convertNext}.
   */
  <U> Page<U> replace(List<U> otherItems, Function<Page<T>, Page<U>> convertNext) {
    Supplier<Future<Page<T>>> read =
        next; // a lambda that used the field would capture this page and retain its items
    if (read == null) {
      return new Page<>(otherItems, null);
    }
    return new Page<>(otherItems, () -> read.get().map(convertNext));
  }
}
