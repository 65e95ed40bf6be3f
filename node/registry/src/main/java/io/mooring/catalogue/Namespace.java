package io.mooring.catalogue;

import io.mooring.client.internal.NamespaceKeys;

/**
 * The registry of one team: its services, their control keys, and whatever else a protocol stores
 * below its {@link #root}. Names of services are unique within it, and it has its own share of the
 * catalogue.
 *
 * @param keys the directories in which its instances are stored, as the Java client knows them
 */
public record Namespace(NamespaceKeys keys) {

  /** The directory of all namespaces but the default one. */
  public static final String DIRECTORY = NamespaceKeys.DIRECTORY;

  /** The namespace of a request that names none. */
  public static final Namespace DEFAULT = new Namespace(NamespaceKeys.DEFAULT);

  /**
   * Returns the namespace with a name.
   *
   * @throws IllegalArgumentException unless the name is a label of DNS
   */
  public static Namespace of(String name) {
    return of(new NamespaceKeys(name));
  }

  /** Returns the namespace below whose root a key is. */
  public static Namespace ofKey(String key) {
    return of(NamespaceKeys.ofKey(key));
  }

  private static Namespace of(NamespaceKeys keys) {
    return keys.isDefault() ? DEFAULT : new Namespace(keys);
  }

  /** Returns whether a namespace may have this name. */
  public static boolean isName(String text) {
    return NamespaceKeys.isName(text);
  }

  public String name() {
    return keys.name();
  }

  public boolean isDefault() {
    return keys.isDefault();
  }

  /** Returns what its keys begin with, without a last slash; empty for the default namespace. */
  public String root() {
    return keys.root();
  }

  @Override
  public String toString() {
    return name();
  }
}
