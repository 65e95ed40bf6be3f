package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.config.catalogue.Source;
import io.mooring.machine.mvcc.KeyRange;
import java.util.List;
import java.util.Locale;

/**
 * The namespace-qualified name of a service.
 *
 * @param containsNodes whether this is the pseudo-service whose instances are the namespace's
 *     {@link Nodes}
 */
public record ServiceName(Namespace namespace, String name, boolean containsNodes) {

  /**
   * Delimits the namespace in a {@link #key}. Names cannot contain control characters, so all keys
   * of the default namespace sort after this delimiter.
   */
  private static final String NAMESPACE_DELIMITER = "\1";

  public ServiceName(Namespace namespace, String name) {
    this(namespace, name, false);
  }

  /**
   * Returns the name of the pseudo-service that contains a namespace's nodes. It never equals the
   * name of a real service.
   */
  public static ServiceName nodesOf(Namespace namespace) {
    return new ServiceName(namespace, "nodes", true);
  }

  /** Returns a name in the default namespace. */
  public static ServiceName of(String name) {
    return new ServiceName(Namespace.DEFAULT, name);
  }

  /** Returns this name's key in a view's service tree. The keys of one namespace are contiguous. */
  public byte[] key() {
    return (namespace.isDefault()
            ? name
            : NAMESPACE_DELIMITER + namespace.name() + NAMESPACE_DELIMITER + name)
        .getBytes(UTF_8);
  }

  /** Returns this name in lower case. */
  public ServiceName toLowerCase() {
    return new ServiceName(namespace, name.toLowerCase(Locale.ROOT), containsNodes);
  }

  /** Returns a tree key under which names that differ only in case are contiguous. */
  byte[] spellingKey() {
    return new ServiceName(namespace, toLowerCase().name + '\0' + name).key();
  }

  /** Returns the range that covers the {@link #spellingKey}s of all case variants of this name. */
  KeyRange spellingKeys() {
    return KeyRange.ofPrefix(
        ByteString.copyFrom(new ServiceName(namespace, toLowerCase().name + '\0').key()));
  }

  /** Returns the range that covers the {@link #key}s of all services in a namespace. */
  static KeyRange keysOf(Namespace namespace) {
    return namespace.isDefault()
        ? new KeyRange(new byte[] {' '}, null, false)
        : KeyRange.ofPrefix(ByteString.copyFrom(new ServiceName(namespace, "").key()));
  }

  /** Returns whether the text is valid as a service name or instance ID in a key. */
  public static boolean isValidSegment(String text) {
    boolean hasSurrogate = false;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '/' || Character.isISOControl(c)) {
        return false;
      }
      hasSurrogate |= Character.isSurrogate(c);
    }
    return !text.isEmpty() && (!hasSurrogate || UTF_8.newEncoder().canEncode(text));
  }

  /**
   * Returns the prefixes under which a source may store this service's keys. The first prefix
   * covers all of the keys. A narrower prefix may follow, for users who may not read the first.
   */
  public List<String> prefixesIn(Source source) {
    return KeyNames.prefixesOf(source, name).stream().map(namespace.root()::concat).toList();
  }

  /**
   * Returns the narrowest of {@link #prefixesIn}, which distinguishes this service's watchers from
   * others.
   */
  public String prefixIn(Source source) {
    List<String> prefixes = prefixesIn(source);
    return prefixes.getLast();
  }
}
