package io.mooring.catalogue;

import io.mooring.api.registry.NamespaceKeys;

/**
 * A separate registry, typically for one team. It consists of services, their overrides, and
 * anything else that an API stores under its {@link #root}. Service names are unique within a
 * namespace, and each namespace has its own share of catalog memory.
 *
 * @param keys the directories that store its instances, as defined by the Java client
 */
public record Namespace(NamespaceKeys keys) {

  /** The parent directory of all namespaces except the default one. */
  public static final String DIRECTORY = NamespaceKeys.DIRECTORY;

  /** The namespace of a request that does not specify one. */
  public static final Namespace DEFAULT = new Namespace(NamespaceKeys.DEFAULT);

  /**
   * Returns the namespace with the given name.
   *
   * @throws IllegalArgumentException if the name is not a valid DNS label
   */
  public static Namespace of(String name) {
    return of(new NamespaceKeys(name));
  }

  /** Returns the namespace whose root contains the key. */
  public static Namespace ofKey(String key) {
    return of(NamespaceKeys.ofKey(key));
  }

  private static Namespace of(NamespaceKeys keys) {
    return keys.isDefault() ? DEFAULT : new Namespace(keys);
  }

  /** Returns whether the text is a valid namespace name. */
  public static boolean isValidName(String text) {
    return NamespaceKeys.isValidName(text);
  }

  public String name() {
    return keys.name();
  }

  public boolean isDefault() {
    return keys.isDefault();
  }

  /**
   * Returns the namespace's key prefix, without a trailing slash. It is empty for the default
   * namespace.
   */
  public String root() {
    return keys.root();
  }

  @Override
  public String toString() {
    return name();
  }
}
