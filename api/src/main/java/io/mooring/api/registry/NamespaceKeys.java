package io.mooring.api.registry;

import java.util.regex.Pattern;

/**
 * The key layout of one namespace's registry and configuration, shared by the client and the
 * members.
 *
 * <pre>
 *   ROOT/services/NAME/ID                      an instance that takes traffic
 *   ROOT/mooring/registry/standby/NAME/ID      any other instance
 *   ROOT/mooring/registry/control/NAME/ID      an override; see {@link OverrideValue}
 *   ROOT/mooring/registry/alive/NAME/ID/CHECK  exists while a TTL check is renewed in time
 *   ROOT/config/                               application properties
 * </pre>
 *
 * <p>{@code ROOT} is empty for the default namespace, and {@code /namespaces/NAME} for any other.
 */
public record NamespaceKeys(String name) {

  /** The prefix of all namespaces except the default one. */
  public static final String DIRECTORY = "/namespaces/";

  /** The prefix, relative to a namespace's root, of the keys that only Mooring reads. */
  public static final String RESERVED = "/mooring/registry/";

  /** A namespace name must be a DNS label. */
  private static final Pattern NAME = Pattern.compile("(?!-)[a-z0-9-]{1,63}(?<!-)");

  private static final String DEFAULT_NAME = "default";

  /** The namespace that is used when none is specified. */
  public static final NamespaceKeys DEFAULT = new NamespaceKeys(DEFAULT_NAME);

  /** Throws {@link IllegalArgumentException} for a malformed name. */
  public NamespaceKeys {
    if (!isValidName(name)) {
      throw new IllegalArgumentException(
          "a namespace must be 1 to 63 lowercase letters, digits or hyphens, and must not start or"
              + " end with a hyphen");
    }
  }

  /** Returns whether {@code text} is a valid namespace name. */
  public static boolean isValidName(String text) {
    return NAME.matcher(text).matches();
  }

  /** Returns the namespace that contains a key. */
  public static NamespaceKeys ofKey(String key) {
    int end = key.startsWith(DIRECTORY) ? key.indexOf('/', DIRECTORY.length()) : -1;
    String name = end < 0 ? "" : key.substring(DIRECTORY.length(), end);
    return isValidName(name) ? new NamespaceKeys(name) : DEFAULT;
  }

  public boolean isDefault() {
    return name.equals(DEFAULT_NAME);
  }

  /** Returns the prefix of this namespace's keys, without a trailing slash. */
  public String root() {
    return isDefault() ? "" : DIRECTORY + name;
  }

  public String serving() {
    return root() + "/services/";
  }

  public String standby() {
    return root() + RESERVED + "standby/";
  }

  public String overrides() {
    return root() + RESERVED + "control/";
  }

  public String alive() {
    return root() + RESERVED + "alive/";
  }

  public String nodes() {
    return root() + RESERVED + "nodes/";
  }

  public String config() {
    return root() + "/config/";
  }

  /** Returns the prefix of the marker keys for exactly-once writes. */
  public String clients() {
    return root() + "/mooring/clients/";
  }

  /** Returns the serving or the standby prefix, depending on whether the instance takes traffic. */
  public String instances(boolean serving) {
    return serving ? serving() : standby();
  }

  /** Returns the prefix of one service's keys under {@code directory}. */
  public static String prefix(String directory, String service) {
    return directory + service + "/";
  }

  /** Returns an instance's key under {@code directory}. */
  public static String key(String directory, String service, String id) {
    return prefix(directory, service) + id;
  }
}
