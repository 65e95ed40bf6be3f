package io.mooring.dialect.consul.kv;

import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A part of a list. All pages of a list show the store at one revision. Immutable.
 *
 * @param items may be empty, also if further pages follow
 * @param next reads the following page, each time it is called; null for the last
 */
public record Page<T>(List<T> items, @Nullable Supplier<Future<Page<T>>> next) {

  /** Returns the list whose pages have other items. */
  <U> Page<U> map(Function<List<T>, List<U>> convert) {
    return replace(convert.apply(items), following -> following.map(convert));
  }

  /** Returns a page with other items, whose successor is made from that of this one. */
  <U> Page<U> replace(List<U> otherItems, Function<Page<T>, Page<U>> convertNext) {
    Supplier<Future<Page<T>>> read = next; // a lambda that names the field would keep the items
    if (read == null) {
      return new Page<>(otherItems, null);
    }
    return new Page<>(otherItems, () -> read.get().map(convertNext));
  }
}
