package io.mooring.cli.command;

import io.mooring.catalogue.Namespace;
import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A picocli mixin that selects a key or a range of keys, using etcdctl's syntax. */
public final class RangeOptions {

  @Parameters(index = "0", paramLabel = "KEY", description = "Key, or the start of a range")
  private String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "RANGE_END",
      description = "End of the range (exclusive)")
  private @Nullable String end;

  @Mixin private Flags flags = new Flags();

  @Mixin private NamespaceOption namespace = new NamespaceOption();

  /** Returns the selected range, or throws {@link UsageException}. */
  public KeyRange range() {
    return namespace.range(flags.range(key, end));
  }

  /** Returns the namespace that was selected with the option, or else the default one. */
  public Namespace namespace() {
    return namespace.get();
  }

  /** Returns whether the arguments select a single key rather than a range. */
  public boolean isSingleKey() {
    return range().end().size() == 0;
  }

  /**
   * Suggests {@code --prefix} if a single key was not found but there are keys under it. For {@code
   * /config/shop}, the suggested prefix is {@code /config/shop/}, so that a delete based on the
   * hint does not affect {@code /config/shop2}.
   *
   * @param read builds a range read with the command's options, such as its revision
   */
  public void suggestPrefix(
      BlockingClient client, Function<KeyRange, Get> read, Invocation invocation) {
    if (!isSingleKey()) {
      return;
    }
    String slash = key.endsWith("/") ? "" : "/";
    KeyRange prefixRange = KeyRange.prefix(range().start().concat(Bytes.of(slash)));
    long count;
    try {
      count = client.execute(read.apply(prefixRange).countOnly()).count();
    } catch (MooringException e) {
      return; // the hint is optional, and the user may not have permission to read the range
    }
    if (count > 0) {
      invocation
          .err()
          .printf(
              "mooring: %s under that path; to include %s, use: --prefix %s%n",
              count == 1 ? "1 key exists" : count + " keys exist",
              count == 1 ? "it" : "them",
              Hints.quote(key + slash));
    }
  }

  /** Returns whether the prefix is empty, which selects all keys. */
  public boolean isEmptyPrefix() {
    return flags.isEmptyPrefix(key);
  }

  /** A mixin with only the range flags, for commands that take other arguments before the key. */
  public static final class Flags {

    @Option(names = "--prefix", order = 1, description = "Select all keys that start with KEY")
    private boolean prefix;

    @Option(
        names = "--from-key",
        order = 2,
        description = "Select all keys greater than or equal to KEY")
    private boolean fromKey;

    /** Returns the selected range, or throws {@link UsageException}. */
    public KeyRange range(String key, @Nullable String end) {
      if ((end == null ? 0 : 1) + (prefix ? 1 : 0) + (fromKey ? 1 : 0) > 1) {
        throw UsageException.syntax("RANGE_END, --prefix and --from-key are mutually exclusive");
      }
      Bytes first = OptionValues.bytes("KEY", key);
      try {
        // In etcd's API, a range that ends with a single zero byte has no upper bound.
        if (fromKey || isEmptyPrefix(key) || "\0".equals(end)) {
          return KeyRange.from(first);
        }
        if (end != null && !end.isEmpty()) {
          Bytes start = key.isEmpty() ? KeyRange.all().start() : first;
          return KeyRange.between(start, OptionValues.bytes("RANGE_END", end));
        }
        return prefix ? KeyRange.prefix(first) : KeyRange.key(first);
      } catch (IllegalArgumentException e) {
        throw UsageException.invalid(String.valueOf(e.getMessage()));
      }
    }

    /** Returns whether the prefix is empty, which selects all keys. */
    public boolean isEmptyPrefix(String key) {
      return prefix && key.isEmpty();
    }
  }
}
