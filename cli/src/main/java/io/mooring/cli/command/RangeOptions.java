package io.mooring.cli.command;

import io.mooring.client.Bytes;
import io.mooring.client.KeyRange;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A key or a range of keys, as etcdctl writes them. A mixin of picocli. */
public final class RangeOptions {

  @Parameters(index = "0", paramLabel = "KEY", description = "a key, or the first of a range")
  private String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "RANGE_END",
      description = "the key before which the range ends")
  private @Nullable String end;

  @Option(names = "--prefix", order = 1, description = "all keys that begin with KEY")
  private boolean prefix;

  @Option(names = "--from-key", order = 2, description = "all keys from KEY on")
  private boolean fromKey;

  /** Returns the keys, or throws a {@link UsageException}. */
  public KeyRange range() {
    if ((end == null ? 0 : 1) + (prefix ? 1 : 0) + (fromKey ? 1 : 0) > 1) {
      throw UsageException.syntax("give only one of RANGE_END, --prefix and --from-key");
    }
    Bytes first = Values.bytes("KEY", key);
    try {
      if (fromKey || isEmptyPrefix()) {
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
  public boolean isEmptyPrefix() {
    return prefix && key.isEmpty();
  }
}
