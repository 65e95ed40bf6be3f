package io.mooring.registry.api;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Namespace;
import io.mooring.registry.web.Arguments;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Collects one page of a list. The caller offers every item in order, and the page counts them all
 * but keeps only its own. A page starts after the position of the previous page's last item, so
 * items that are added or removed between requests don't shift the others.
 */
final class Page<T> {

  static final byte[] NO_BYTES = {};

  private static final int DEFAULT_ITEMS = 100;
  private static final int MAX_ITEMS = 1_000;

  /** A page of very large items ends early, at this size. */
  static final int MAX_BYTES = 1 << 20;

  private static final HexFormat HEX = HexFormat.of();

  private final int limit;
  private final List<T> items = new ArrayList<>();

  // Initially the position after which the page starts, and then the position of its last item.
  private byte[] group = NO_BYTES;
  private byte[] key = NO_BYTES;

  private long total;
  private long bytes;
  private boolean hasMore;

  /** Reads the {@code limit} and {@code page} arguments. */
  Page(Arguments arguments) {
    limit = limit(arguments);
    String token = arguments.optional("page");
    if (token != null) {
      int dot = token.indexOf('.');
      try {
        group = HEX.parseHex(token, 0, dot);
        key = HEX.parseHex(token, dot + 1, token.length());
      } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
        throw Arguments.invalid("\"page\" must be the nextPage of an earlier response");
      }
    }
  }

  static int limit(Arguments arguments) {
    return (int) arguments.number("limit", 1, MAX_ITEMS, DEFAULT_ITEMS);
  }

  /**
   * Counts the next item, and keeps it if it belongs on this page. Items must be sorted by group,
   * and then by key.
   */
  void offer(byte[] itemGroup, byte[] itemKey, T item, int itemBytes) {
    addToTotal(1);
    add(itemGroup, itemKey, item, itemBytes);
  }

  /** Adds to the total, for a caller that knows the number of items without visiting them. */
  void addToTotal(long itemCount) {
    total += itemCount;
  }

  /** Returns the lowest key of a group that can still be on the page, or null if none can. */
  byte @Nullable [] firstKeyIn(byte[] itemGroup) {
    int order = Arrays.compareUnsigned(itemGroup, group);
    if (hasMore || order < 0) {
      return null;
    }
    return order == 0 ? key : NO_BYTES;
  }

  /**
   * Like {@link #offer}, for an item that is already counted. Returns false if the page is full.
   */
  boolean add(byte[] itemGroup, byte[] itemKey, T item, int itemBytes) {
    if (items.isEmpty() && !isAfterStart(itemGroup, itemKey)) {
      return true;
    }
    if (items.size() == limit || bytes >= MAX_BYTES) {
      hasMore = true;
      return false;
    }
    items.add(item);
    bytes += itemBytes;
    group = itemGroup;
    key = itemKey;
    return true;
  }

  private boolean isAfterStart(byte[] itemGroup, byte[] itemKey) {
    int order = Arrays.compareUnsigned(itemGroup, group);
    return order > 0 || (order == 0 && Arrays.compareUnsigned(itemKey, key) > 0);
  }

  List<T> items() {
    return items;
  }

  /** Returns the response, with the items in the field {@code name}. */
  JsonObject toJson(
      CatalogueView view, Namespace namespace, String name, Function<T, JsonObject> json) {
    return CatalogueJson.header(view, namespace)
        .put("total", total)
        .put("nextPage", hasMore ? HEX.formatHex(group) + "." + HEX.formatHex(key) : null)
        .put(name, new JsonArray(items.stream().map(json).toList()));
  }
}
