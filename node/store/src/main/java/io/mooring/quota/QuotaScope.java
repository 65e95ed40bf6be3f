package io.mooring.quota;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.machine.mvcc.KeyRange;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a quota applies to: a namespace or a key prefix. The scope determines the key that
 * stores the quota:
 *
 * <pre>
 *   /mooring/quotas/namespaces/NAME
 *   /mooring/quotas/prefixes/PREFIX
 * </pre>
 *
 * <p>Other keys under {@code /mooring/quotas/} have no special meaning.
 */
public record QuotaScope(boolean isNamespace, String name) {

  private static final String NAMESPACE_QUOTAS = "/mooring/quotas/namespaces/";
  private static final String PREFIX_QUOTAS = "/mooring/quotas/prefixes/";
  private static final ByteString NAMESPACE_QUOTA_KEYS = ByteString.copyFromUtf8(NAMESPACE_QUOTAS);
  private static final ByteString PREFIX_QUOTA_KEYS = ByteString.copyFromUtf8(PREFIX_QUOTAS);

  /** The keys that store quotas. */
  static final List<KeyRange> QUOTA_KEYS =
      List.of(KeyRange.ofPrefix(NAMESPACE_QUOTA_KEYS), KeyRange.ofPrefix(PREFIX_QUOTA_KEYS));

  private static final String NAMESPACES = "/namespaces/";

  /** The keys of all namespaces except the default one. */
  static final KeyRange NAMESPACE_KEYS = KeyRange.ofPrefix(ByteString.copyFromUtf8(NAMESPACES));

  private static final int MAX_NAME_BYTES = 63;
  private static final int MAX_PREFIX_BYTES = 256;
  private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

  static final QuotaScope DEFAULT = new QuotaScope(true, "default");

  /** Returns a namespace's scope, or throws {@link IllegalArgumentException}. */
  public static QuotaScope ofNamespace(String name) {
    byte[] bytes = name.getBytes(UTF_8);
    if (!isNamespaceName(bytes, 0, bytes.length)) {
      throw new IllegalArgumentException(
          "a namespace must be 1 to 63 lowercase letters, digits or hyphens, and must not start or"
              + " end with a hyphen");
    }
    return new QuotaScope(true, name);
  }

  /**
   * Returns a prefix's scope, or throws {@link IllegalArgumentException}. A namespace's own prefix
   * selects that namespace.
   */
  public static QuotaScope ofPrefix(ByteString prefix) {
    String text = prefix.toStringUtf8();
    if (prefix.isEmpty()
        || prefix.size() > MAX_PREFIX_BYTES
        || !prefix.isValidUtf8()
        || CONTROL.matcher(text).find()) {
      throw new IllegalArgumentException(
          "a prefix must be 1 to "
              + MAX_PREFIX_BYTES
              + " bytes of UTF-8 without control characters");
    }
    QuotaScope namespace = namespaceOf(prefix.toByteArray());
    return namespace.prefix().equals(text) ? namespace : new QuotaScope(false, text);
  }

  /** Returns whether a key is reserved for storing a quota. */
  public static boolean isQuotaKey(ByteString key) {
    return hasPrefix(key, NAMESPACE_QUOTA_KEYS) || hasPrefix(key, PREFIX_QUOTA_KEYS);
  }

  static boolean isQuotaKey(byte[] key) {
    return startsWith(key, QUOTA_KEYS.get(0).from()) || startsWith(key, QUOTA_KEYS.get(1).from());
  }

  /** Unlike {@link ByteString#startsWith}, allocates nothing. This runs for every put. */
  private static boolean hasPrefix(ByteString key, ByteString prefix) {
    int matched = 0;
    int length = Math.min(key.size(), prefix.size());
    while (matched < length && key.byteAt(matched) == prefix.byteAt(matched)) {
      matched++;
    }
    return matched == prefix.size();
  }

  static boolean startsWith(byte[] key, byte[] prefix) {
    return key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
  }

  /** Returns the scope of a {@linkplain #isQuotaKey quota key}, or throws if it is invalid. */
  static QuotaScope ofQuotaKey(ByteString key) {
    if (hasPrefix(key, NAMESPACE_QUOTA_KEYS)) {
      return ofNamespace(key.substring(NAMESPACE_QUOTA_KEYS.size()).toStringUtf8());
    }
    QuotaScope scope = ofPrefix(key.substring(PREFIX_QUOTA_KEYS.size()));
    if (scope.isNamespace) {
      throw new IllegalArgumentException("the quota of " + scope + " belongs in " + scope.key());
    }
    return scope;
  }

  /** Returns the namespace that contains a key, by the same rule as the registry. */
  public static QuotaScope namespaceOf(byte[] key) {
    if (!startsWith(key, NAMESPACE_KEYS.from())) {
      return DEFAULT;
    }
    int start = NAMESPACES.length();
    int end = start;
    while (end < key.length && end - start <= MAX_NAME_BYTES && key[end] != '/') {
      end++;
    }
    return end < key.length && isNamespaceName(key, start, end)
        ? new QuotaScope(true, new String(key, start, end - start, UTF_8))
        : DEFAULT;
  }

  /** Returns the namespace that contains a whole range, or null if the range spans several. */
  static @Nullable QuotaScope namespaceContaining(KeyRange range) {
    QuotaScope namespace = namespaceOf(range.from());
    boolean contained =
        namespace.equals(DEFAULT)
            ? !range.overlaps(NAMESPACE_KEYS)
            : KeyRange.compareEnds(range.to(), namespace.ranges().getFirst().to()) <= 0;
    return contained ? namespace : null;
  }

  private static boolean isNamespaceName(byte[] bytes, int start, int end) {
    for (int i = start; i < end; i++) {
      byte b = bytes[i];
      boolean innerHyphen = b == '-' && i > start && i < end - 1;
      if (!(innerHyphen || (b >= 'a' && b <= 'z') || (b >= '0' && b <= '9'))) {
        return false;
      }
    }
    return end > start && end - start <= MAX_NAME_BYTES;
  }

  /** Returns the namespace that contains this scope's keys, or null if they span several. */
  public @Nullable QuotaScope namespace() {
    return isNamespace ? this : namespaceContaining(ranges().getFirst());
  }

  /** Returns the key that stores this scope's quota. */
  public String key() {
    return (isNamespace ? NAMESPACE_QUOTAS : PREFIX_QUOTAS) + name;
  }

  /** Returns the prefix of this scope's keys, which is empty for the default namespace. */
  public String prefix() {
    if (!isNamespace) {
      return name;
    }
    return equals(DEFAULT) ? "" : NAMESPACES + name + "/";
  }

  /** Returns a namespace's prefix without the final slash. */
  String root() {
    return equals(DEFAULT) ? "" : NAMESPACES + name;
  }

  /** Returns this scope's keys. */
  public List<KeyRange> ranges() {
    return equals(DEFAULT)
        ? List.of(
            new KeyRange(new byte[1], NAMESPACE_KEYS.from(), false),
            new KeyRange("/namespaces0".getBytes(UTF_8), null, false))
        : List.of(KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix())));
  }

  /** Returns the quota's name in errors, metrics and tables, such as {@code namespace pay}. */
  @Override
  public String toString() {
    return (isNamespace ? "namespace " : "prefix ") + name;
  }
}
