package io.mooring.catalogue;

import java.util.HashSet;
import java.util.Set;

/**
 * An immutable set of namespaces with bounded memory usage.
 *
 * @param overflowed whether too many namespaces were added, in which case the set is treated as
 *     containing every namespace
 */
public record NamespaceSet(Set<Namespace> named, boolean overflowed) {

  public static final NamespaceSet EMPTY = new NamespaceSet(Set.of(), false);

  private static final int MAX_NAMED = 1_000;

  public boolean contains(Namespace namespace) {
    return overflowed || named.contains(namespace);
  }

  public boolean isEmpty() {
    return named.isEmpty();
  }

  NamespaceSet with(Namespace namespace) {
    if (contains(namespace)) {
      return this;
    }
    if (named.size() == MAX_NAMED) {
      return new NamespaceSet(named, true);
    }
    Set<Namespace> more = new HashSet<>(named);
    more.add(namespace);
    return new NamespaceSet(Set.copyOf(more), false);
  }
}
