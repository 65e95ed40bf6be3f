package io.mooring.client.internal;

import java.util.regex.Pattern;

/**
 * The keys of one registry and its configuration, for the client and for the members.
 *
 * <pre>
 *   ROOT/services/NAME/ID                       an instance that takes traffic
 *   ROOT/mooring/registry/standby/NAME/ID       any other instance
 *   ROOT/mooring/registry/control/NAME/ID       see {@link ControlValue}
 *   ROOT/mooring/registry/alive/NAME/ID/CHECK   exists while a TTL check is renewed in time
 *   ROOT/config/                                the properties of applications
 * </pre>
 *
 * {@code ROOT} is empty for the default namespace, and {@code /namespaces/NAME} for any other.
 */
public record NamespaceKeys(String name) {

  /** The directory of all namespaces but the default one. */
  public static final String DIRECTORY = "/namespaces/";

  /** What only Mooring reads, below a root. */
  public static final String RESERVED = "/mooring/registry/";

  /** A name is a label of DNS. */
  private static final Pattern NAME = Pattern.compile("(?!-)[a-z0-9-]{1,63}(?<!-)");

  private static final String DEFAULT_NAME = "default";

  /** The namespace of everything that names none. */
  public static final NamespaceKeys DEFAULT = new NamespaceKeys(DEFAULT_NAME);

  /** Throws {@link IllegalArgumentException} for a malformed name. */
  public NamespaceKeys {
    if (!isName(name)) {
      throw new IllegalArgumentException(
          "a namespace must be 1 to 63 lowercase letters, digits or hyphens, and must not start or"
              + " end with a hyphen");
    }
  }

  /** Returns whether a namespace may have this name. */
  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  /** Returns the namespace below whose root a key is. */
  public static NamespaceKeys ofKey(String key) {
    int end = key.startsWith(DIRECTORY) ? key.indexOf('/', DIRECTORY.length()) : -1;
    String name = end < 0 ? "" : key.substring(DIRECTORY.length(), end);
    return isName(name) ? new NamespaceKeys(name) : DEFAULT;
  }

  public boolean isDefault() {
    return name.equals(DEFAULT_NAME);
  }

  /** Returns what its keys begin with, without a last slash. */
  public String root() {
    return isDefault() ? "" : DIRECTORY + name;
  }

  public String serving() {
    return root() + "/services/";
  }

  public String standby() {
    return root() + RESERVED + "standby/";
  }

  public String control() {
    return root() + RESERVED + "control/";
  }

  public String alive() {
    return root() + RESERVED + "alive/";
  }

  public String config() {
    return root() + "/config/";
  }

  /** Returns the directory of the keys that exactly-once writes need. */
  public String clients() {
    return root() + "/mooring/clients/";
  }

  /** Returns the directory of an instance that takes traffic, or of one that does not. */
  public String instances(boolean serving) {
    return serving ? serving() : standby();
  }

  /** Returns the prefix of one service's keys in a directory. */
  public static String prefix(String directory, String service) {
    return directory + service + "/";
  }

  /** Returns the key of an instance in a directory. */
  public static String key(String directory, String service, String id) {
    return prefix(directory, service) + id;
  }
}
