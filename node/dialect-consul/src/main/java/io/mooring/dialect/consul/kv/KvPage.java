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
 * @param next reads the next page, without caching it; null for the last page
 */
public record KvPage<T>(List<T> items, @Nullable Supplier<Future<KvPage<T>>> next) {

  /** Converts the items of this page and, lazily, of all following pages. */
  <U> KvPage<U> map(Function<List<T>, List<U>> convert) {
    return withItems(convert.apply(items), following -> following.map(convert));
  }

  /**
   * Returns a page with different items, whose next page is derived from this one's by {@code
   * convertNext}.
   */
  <U> KvPage<U> withItems(List<U> otherItems, Function<KvPage<T>, KvPage<U>> convertNext) {
    Supplier<Future<KvPage<T>>> read =
        next; // a lambda that used the field would capture this page and retain its items
    if (read == null) {
      return new KvPage<>(otherItems, null);
    }
    return new KvPage<>(otherItems, () -> read.get().map(convertNext));
  }
}
