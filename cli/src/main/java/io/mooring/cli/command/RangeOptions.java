package io.mooring.cli.command;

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

/** A key or a range of keys, as etcdctl writes them. A mixin of picocli. */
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

  /** Returns the keys, or throws a {@link UsageException}. */
  public KeyRange range() {
    return namespace.range(flags.range(key, end));
  }

  /** Whether the arguments name one key, and no range. */
  public boolean isSingleKey() {
    return range().end().size() == 0;
  }

  /**
   * Suggests {@code --prefix} if a single key, which was not found, has keys below it. Those of
   * {@code /config/shop} begin with {@code /config/shop/}, so that a delete that follows the hint
   * spares {@code /config/shop2}.
   *
   * @param read reads a range as the command does, such as at its revision
   */
  public void suggestPrefix(
      BlockingClient client, Function<KeyRange, Get> read, Invocation invocation) {
    if (!isSingleKey()) {
      return;
    }
    String slash = key.endsWith("/") ? "" : "/";
    KeyRange below = KeyRange.prefix(range().start().concat(Bytes.of(slash)));
    long count;
    try {
      count = client.execute(read.apply(below).countOnly()).count();
    } catch (MooringException e) {
      return; // the command has its result, and the user may not be allowed to read the range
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

  /** Whether the prefix is empty, and so stands for all keys. */
  public boolean isEmptyPrefix() {
    return flags.isEmptyPrefix(key);
  }

  /** The options alone, for a command that has other arguments before the key. A mixin. */
  public static final class Flags {

    @Option(names = "--prefix", order = 1, description = "Select all keys that start with KEY")
    private boolean prefix;

    @Option(
        names = "--from-key",
        order = 2,
        description = "Select all keys greater than or equal to KEY")
    private boolean fromKey;

    /** Returns the keys, or throws a {@link UsageException}. */
    public KeyRange range(String key, @Nullable String end) {
      if ((end == null ? 0 : 1) + (prefix ? 1 : 0) + (fromKey ? 1 : 0) > 1) {
        throw UsageException.syntax("RANGE_END, --prefix and --from-key are mutually exclusive");
      }
      Bytes first = Values.bytes("KEY", key);
      try {
        if (fromKey || isEmptyPrefix(key)) {
          return KeyRange.from(first);
        }
        if (end != null && !end.isEmpty()) {
          Bytes start = key.isEmpty() ? KeyRange.all().start() : first;
          return KeyRange.between(start, Values.bytes("RANGE_END", end));
        }
        return prefix ? KeyRange.prefix(first) : KeyRange.key(first);
      } catch (IllegalArgumentException e) {
        throw UsageException.invalid(String.valueOf(e.getMessage()));
      }
    }

    /** Whether the prefix is empty, and so stands for all keys. */
    public boolean isEmptyPrefix(String key) {
      return prefix && key.isEmpty();
    }
  }
}
