package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.machine.mvcc.KeyRange;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The followed prefixes. Of two that a key has, the longer one counts. Immutable. */
final class Sources {

  private final Source[] sources;
  private final byte[][] prefixes;
  private final List<KeyRange> ranges;

  Sources(List<Source> all) {
    List<Source> longestFirst =
        all.stream().sorted(Comparator.comparingInt(source -> -source.prefix().length())).toList();
    sources = longestFirst.toArray(Source[]::new);
    prefixes = longestFirst.stream().map(it -> it.prefix().getBytes(UTF_8)).toArray(byte[][]::new);
    ranges =
        all.stream()
            .map(Source::prefix)
            .filter(prefix -> all.stream().noneMatch(other -> isInside(prefix, other.prefix())))
            .map(prefix -> KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix)))
            .toList();
  }

  private static boolean isInside(String prefix, String outer) {
    return prefix.length() > outer.length() && prefix.startsWith(outer);
  }

  /** Returns the source of a key, or null. The apply thread asks this of every changed key. */
  @Nullable Source of(byte[] key) {
    for (int i = 0; i < prefixes.length; i++) {
      if (startsWith(key, prefixes[i])) {
        return sources[i];
      }
    }
    return null;
  }

  /** Most keys differ in the first two bytes, before a vectorized comparison has begun. */
  private static boolean startsWith(byte[] key, byte[] prefix) {
    if (key.length < prefix.length) {
      return false;
    }
    for (int i = 0; i < prefix.length; i++) {
      if (key[i] != prefix[i]) {
        return false;
      }
    }
    return true;
  }

  /** Returns disjoint ranges with all followed keys. */
  List<KeyRange> ranges() {
    return ranges;
  }
}
