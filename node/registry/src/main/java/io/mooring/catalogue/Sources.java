package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.config.catalogue.Source;
import io.mooring.machine.mvcc.KeyRange;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Matches keys against the followed prefixes, both at the top level and under each namespace's
 * root. The longest matching prefix wins. Immutable.
 */
final class Sources {

  private static final byte[] NAMESPACES = Namespace.DIRECTORY.getBytes(UTF_8);

  private final Source[] sources;
  private final byte[][] prefixes;
  private final List<KeyRange> ranges;

  Sources(List<Source> all) {
    List<Source> longestFirst =
        all.stream().sorted(Comparator.comparingInt(source -> -source.prefix().length())).toList();
    sources = longestFirst.toArray(Source[]::new);
    prefixes = longestFirst.stream().map(it -> it.prefix().getBytes(UTF_8)).toArray(byte[][]::new);
    List<String> followed =
        Stream.concat(all.stream().map(Source::prefix), Stream.of(Namespace.DIRECTORY))
            .distinct()
            .toList();
    ranges =
        followed.stream()
            .filter(prefix -> followed.stream().noneMatch(other -> isInside(prefix, other)))
            .map(prefix -> KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix)))
            .toList();
  }

  private static boolean isInside(String prefix, String outer) {
    return prefix.length() > outer.length() && prefix.startsWith(outer);
  }

  /**
   * Returns the source that a key belongs to, or null. The apply thread calls this for every
   * changed key.
   */
  @Nullable Source of(byte[] key) {
    Source topLevel = sourceAt(key, 0);
    int root = topLevel == null ? rootLength(key) : 0;
    return root == 0 ? topLevel : sourceAt(key, root);
  }

  /** Returns the namespace of a key, which must belong to a source. */
  Namespace namespaceOf(byte[] key) {
    return sourceAt(key, 0) != null ? Namespace.DEFAULT : Namespace.ofKey(new String(key, UTF_8));
  }

  private static int rootLength(byte[] key) {
    return hasPrefixAt(key, 0, NAMESPACES)
        ? Namespace.ofKey(new String(key, UTF_8)).root().length()
        : 0;
  }

  private @Nullable Source sourceAt(byte[] key, int offset) {
    for (int i = 0; i < prefixes.length; i++) {
      if (hasPrefixAt(key, offset, prefixes[i])) {
        return sources[i];
      }
    }
    return null;
  }

  /**
   * Uses a plain loop, because most keys differ within the first two bytes, before a vectorized
   * comparison would pay off.
   */
  private static boolean hasPrefixAt(byte[] key, int offset, byte[] prefix) {
    if (key.length - offset < prefix.length) {
      return false;
    }
    for (int i = 0; i < prefix.length; i++) {
      if (key[offset + i] != prefix[i]) {
        return false;
      }
    }
    return true;
  }

  /** Returns disjoint ranges that cover all followed keys. */
  List<KeyRange> ranges() {
    return ranges;
  }
}
