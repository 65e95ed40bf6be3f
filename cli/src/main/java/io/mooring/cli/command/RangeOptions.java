package io.mooring.cli.command;

import com.google.protobuf.ByteString;
import io.mooring.machine.mvcc.KeyRange;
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

  /** Returns the keys. */
  public KeyRange range() {
    if ((end == null ? 0 : 1) + (prefix ? 1 : 0) + (fromKey ? 1 : 0) > 1) {
      throw UsageException.syntax("give only one of RANGE_END, --prefix and --from-key");
    }
    ByteString first = ByteString.copyFromUtf8(key);
    if (prefix) {
      return KeyRange.ofPrefix(first);
    }
    return KeyRange.of(first, ByteString.copyFromUtf8(fromKey ? "\0" : end == null ? "" : end));
  }
}
